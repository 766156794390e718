import { expect, it } from "vitest";
import { Asked } from "./asked.ts";

it("XREAD reads the last entry for `+`, in scripts only from feature level 10", () => {
  const asked = new Asked();
  asked.ask("XADD s 1-1 a 1");
  expect(asked.ask("XREAD STREAMS s +")).toEqual([["s", [["1-1", ["a", "1"]]]]]);
  const script =
    "local read = redis.pcall('XREAD', 'STREAMS', 's', ARGV[1]); return read.err or #read";
  expect(asked.send(["EVAL", script, "0", "0"])).toBe(1);
  expect(asked.send(["EVAL", script, "0", "+"])).toBe(1);
  asked.evaluator.featureLevel = 9;
  expect(asked.send(["EVAL", script, "0", "+"])).toMatch(/^ERR Invalid stream ID/);
});
