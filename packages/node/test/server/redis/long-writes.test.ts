/** Tests for which writes the server warns the replica that applying them may take long. */
import { expect, it } from "vitest";
import { CommandCounts } from "../../../src/server/monitoring/statistics.ts";
import { startTestServer } from "./support/test-server.ts";

const LONG = ["SUNIONSTORE", "all", "a", "b"];

it.each([
  ["a brief command", [["SET", "a", "1"]], 0],
  ["a command that Redis flags as fast", [["XADD", "s", "*", "a", "1"]], 0],
  ["a brief command of nearly 128 KiB", [["SET", "a", "1".repeat(131_000)]], 0],
  ["a brief command of more than 128 KiB", [["SET", "a", "1".repeat(131_072)]], 1],
  ["a command that iterates over collections", [LONG], 1],
  ["a transaction of brief commands", [["MULTI"], ["INCR", "a"], ["EXEC"]], 0],
  ["a transaction with a slow command", [["MULTI"], ["INCR", "n"], LONG, ["EXEC"]], 1],
])("the replica is warned of a long write only if needed: %s", async (_what, requests, count) => {
  const server = await startTestServer();
  const client = await server.connect();
  for (const words of requests) expect(await client.ask(...words)).not.toMatch(/^-/);
  expect(server.replica.longWrites).toBe(count);
});

it("does not warn the replica again if a command repeats within 100 ms", () => {
  const counts = new CommandCounts("eval");
  expect([0, 99, 198, 298].map((nowMs) => counts.cameAt(nowMs))).toEqual([
    false,
    true,
    true,
    false,
  ]);
});
