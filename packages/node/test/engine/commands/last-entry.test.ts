import { expect, it } from "vitest";
import { KeyspaceClient } from "./keyspace-client.ts";

it("XREAD with the ID `+` returns the last entry, but a script may use `+` only from feature level 10 on", () => {
  const client = new KeyspaceClient();
  client.ask("XADD s 1-1 a 1");
  expect(client.ask("XREAD STREAMS s +")).toEqual([["s", [["1-1", ["a", "1"]]]]]);
  const script =
    "local read = redis.pcall('XREAD', 'STREAMS', 's', ARGV[1]); return read.err or #read";
  expect(client.send(["EVAL", script, "0", "0"])).toBe(1);
  expect(client.send(["EVAL", script, "0", "+"])).toBe(1);
  client.evaluator.featureLevel = 9;
  expect(client.send(["EVAL", script, "0", "+"])).toMatch(/^ERR Invalid stream ID/);
});
