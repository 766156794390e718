/** Tests which reads of a pipeline share one reading of the clock. The fake clock advances by one millisecond each time it is read. */
import { expect, it } from "vitest";
import { startTestServer } from "./support/test-server.ts";

const READ = "PTTL k";

/** Returns a function that sends commands and returns the remaining TTL that each READ reported. */
async function reader(
  requestsPerTurnMs: number,
): Promise<(...commands: string[]) => Promise<number[]>> {
  const test = await startTestServer({ limits: { requestsPerTurnMs } });
  const client = await test.connect();
  await client.ask("SET", "k", "v", "PX", "1000");
  // The leader must confirm a session's first read, which therefore takes a different code path. This GET gets that read out of the
  // way.
  await client.ask("GET", "k");
  test.replica.logicalNowMs = () => ++test.replica.nowMs;
  return async (...commands) => {
    client.send(...commands);
    let replies = "";
    for (let left = commands.length; left > 0; left--) replies += await client.reply();
    return [...replies.matchAll(/:(\d+)/g)].map(([, leftMs]) => Number(leftMs));
  };
}

it("reads that arrive together share one clock reading, and later reads get a later time", async () => {
  const ask = await reader(Infinity);
  expect(await ask(READ, READ, READ)).toEqual([999, 999, 999]);
  expect(await ask(READ, READ)).toEqual([998, 998]);
});

it.each(["PING", "NO-SUCH-COMMAND", "WATCH k"])(
  "two reads do not share a clock reading if %s is between them",
  async (between) => {
    const ask = await reader(Infinity);
    const [before, after] = await ask(READ, between, READ);
    expect(after).toBeLessThan(before);
  },
);

it("a clock reading is not reused after a read that used up the tick's time budget", async () => {
  const ask = await reader(0);
  const [before, after] = await ask(READ, READ);
  expect(after).toBeLessThan(before);
});
