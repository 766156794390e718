/** What an invalidation answers, `{"invalidated_count":1,"uuids":["..."]}`, written a part at a time: there can be a million ids. */
const PART_IDS = 5_000;

export async function invalidatedJson(ids: readonly string[]): Promise<Buffer> {
  const parts = [Buffer.from(`{"invalidated_count":${ids.length},"uuids":[`)];
  for (let at = 0; at < ids.length; at += PART_IDS) {
    const text = JSON.stringify(ids.slice(at, at + PART_IDS)).slice(1, -1);
    parts.push(Buffer.from(at === 0 ? text : `,${text}`));
    await new Promise((resolve) => setImmediate(resolve));
  }
  parts.push(Buffer.from("]}"));
  return Buffer.concat(parts);
}
