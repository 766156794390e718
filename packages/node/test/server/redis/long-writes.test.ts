/** Tests which writes make the server warn its Raft replica that they may take long to apply. */
import { expect, it } from "vitest";
import { CommandCounts } from "../../../src/server/monitoring/statistics.ts";
import { startTestServer } from "./support/test-server.ts";

const LONG = ["SUNIONSTORE", "all", "a", "b"];

it.each([
  ["a simple command", [["SET", "a", "1"]], 0],
  ["a command that Redis flags as fast", [["XADD", "s", "*", "a", "1"]], 0],
  ["a simple command of nearly 128 KiB", [["SET", "a", "1".repeat(131_000)]], 0],
  ["a simple command of more than 128 KiB", [["SET", "a", "1".repeat(131_072)]], 1],
  ["a command that iterates over collections", [LONG], 1],
  ["a transaction of simple commands", [["MULTI"], ["INCR", "a"], ["EXEC"]], 0],
  ["a transaction with a slow command", [["MULTI"], ["INCR", "n"], LONG, ["EXEC"]], 1],
])(
  "the replica is warned only about writes that may take long to apply; case: %s",
  async (_what, requests, count) => {
    const server = await startTestServer();
    const client = await server.connect();
    for (const words of requests) expect(await client.ask(...words)).not.toMatch(/^-/);
    expect(server.replica.longWrites).toBe(count);
  },
);

it("the replica is not warned again if the same command repeats within 100 ms", () => {
  const counts = new CommandCounts("eval");
  expect([0, 99, 198, 298].map((nowMs) => counts.cameAt(nowMs))).toEqual([
    false,
    true,
    true,
    false,
  ]);
});
