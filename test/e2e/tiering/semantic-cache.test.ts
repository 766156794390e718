/** Tests the semantic cache with more entries than fit into memory, so that tiering moves most of them to disk. */
import { expect, it, onTestFinished } from "vitest";
import { blockingReads, range, startTiered, tieringInfo, valueOf } from "./tiered-data.ts";

const TOKEN = "token-of-the-environment-0123";
const DIMENSIONS = 64;
const ENTRIES = 2500;

type Fields = Readonly<Record<string, unknown>>;

function embeddingOf(at: number): number[] {
  return Array.from(Buffer.from(valueOf(at, 1), "hex").subarray(0, DIMENSIONS), (n) => n - 127.5);
}

it("the semantic cache finds entries that are on disk by embedding and by question text, also after a restart, and can invalidate them", async () => {
  const cluster = await startTiered({}, { nodes: 1, environment: { FERRITE_AUTH_TOKEN: TOKEN } });
  onTestFinished(() => cluster.close());
  const post = async (path: string, body: Fields): Promise<Fields> => {
    const reply = await fetch(`http://127.0.0.1:${cluster.nodes[0].httpPort}${path}`, {
      method: "POST",
      headers: { authorization: `Bearer ${TOKEN}`, "content-type": "application/json" },
      body: JSON.stringify({ model_id: "m", ...body }),
    });
    return (await reply.json()) as Fields;
  };
  const insert = async (at: number, more: Fields = {}): Promise<unknown> => {
    const entry = { embedding: embeddingOf(at), query_text: `question ${at}` };
    const reply = await post("/insert", { ...entry, response: valueOf(at), ...more });
    expect(reply).toMatchObject({ status: "ok" });
    return reply["id"];
  };
  await insert(0, { model_id: "idle" });
  const ids: unknown[] = [];
  for (let at = 0; at < ENTRIES; at += 50) {
    ids.push(...(await Promise.all(range(at, at + 50).map((one) => insert(one)))));
  }
  expect(await tieringInfo(cluster, 0, "cold_keys")).toBeGreaterThan(ENTRIES / 2);

  const expectFound = async (first: number): Promise<void> => {
    for (let at = first; at < ENTRIES; at += 100) {
      const near = await post("/query", { embedding: embeddingOf(at), threshold: 0.95 });
      expect(near).toMatchObject({ id: ids[at], response: valueOf(at) });
      const asked = {
        embedding: embeddingOf(ENTRIES),
        query_text: `question ${at + 1}`,
        threshold: 0.95,
      };
      expect(await post("/query", asked)).toMatchObject({ id: ids[at + 1], exact_match: true });
    }
  };
  await expectFound(0);
  const memory = (await cluster.call(0, "INFO", "memory")) as string;
  expect(Number(/used_memory_search_indexes:(\d+)/.exec(memory)![1])).toBeGreaterThan(
    ENTRIES * DIMENSIONS,
  );
  // An insert compares its dimension with that of the namespace's newest entry. In the "idle" namespace, this entry is on disk by
  // now, and reading it must not block.
  await insert(1, { model_id: "idle" });
  expect(await blockingReads(cluster)).toBe(0);

  await cluster.end(0, "SIGKILL");
  cluster.spawn(0);
  await cluster.ready(0);
  await expectFound(10);
  expect(
    await post("/admin/invalidate", { embedding: embeddingOf(20), threshold: 0.95 }),
  ).toMatchObject({ invalidated_count: 1 });
  expect(await blockingReads(cluster)).toBe(0);
});
