/** Which reads of a pipeline share one look at the clock. Here it goes on by a millisecond with each look. */
import { expect, it } from "vitest";
import { startTestServer } from "./support/test-server.ts";

const READ = "PTTL k";

/** What follows gives the times that are left, one for each READ. */
async function reader(
  requestsPerTurnMs: number,
): Promise<(...commands: string[]) => Promise<number[]>> {
  const test = await startTestServer({ limits: { requestsPerTurnMs } });
  const client = await test.connect();
  await client.ask("SET", "k", "v", "PX", "1000");
  // The first read of a session takes another path, because it is confirmed.
  await client.ask("GET", "k");
  test.replica.logicalNowMs = () => ++test.replica.nowMs;
  return async (...commands) => {
    client.send(...commands);
    let replies = "";
    for (let left = commands.length; left > 0; left--) replies += await client.reply();
    return [...replies.matchAll(/:(\d+)/g)].map(([, leftMs]) => Number(leftMs));
  };
}

it("reads that came together share a time, and those that come later have a later one", async () => {
  const ask = await reader(Infinity);
  expect(await ask(READ, READ, READ)).toEqual([999, 999, 999]);
  expect(await ask(READ, READ)).toEqual([998, 998]);
});

it.each(["PING", "NO-SUCH-COMMAND", "WATCH k"])("none is shared across %s", async (between) => {
  const ask = await reader(Infinity);
  const [before, behind] = await ask(READ, between, READ);
  expect(behind).toBeLessThan(before);
});

it("none is shared behind a read that has taken the whole turn", async () => {
  const ask = await reader(0);
  const [before, behind] = await ask(READ, READ);
  expect(behind).toBeLessThan(before);
});
