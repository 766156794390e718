/** The expected replies are those of Valkey 9.1. */
import { expect, it } from "vitest";
import { encodeWords } from "../../../../../test/compat/requests.ts";
import { LEVEL_0_2 } from "../../../src/engine/feature-level.ts";
import { Evaluator } from "./evaluator.ts";

function prepared(featureLevel = LEVEL_0_2): (line: string) => string {
  const node = new Evaluator({ nowMs: () => 1000 });
  node.featureLevel = featureLevel;
  const run = (line: string): string =>
    node
      .run(encodeWords(line.split(" ")))
      .toString()
      .replaceAll("\r\n", " ")
      .trim();
  run("SET a 1");
  run("ZADD z 1 m");
  return run;
}

it("DELIFEQ deletes a key only if it has the given value", () => {
  const replies = ["DELIFEQ a 2", "DELIFEQ a 1", "DELIFEQ a 1", "DELIFEQ z 1"].map(prepared());
  expect(replies).toEqual([":0", ":1", ":0", expect.stringMatching(/^-WRONGTYPE/)]);
});

it("Valkey's ZSCAN NOSCORES, SCRIPT SHOW and CLIENT CAPA are supported", () => {
  const run = prepared();
  expect(run("ZSCAN z 0 NOSCORES")).toBe("*2 $1 0 *1 $1 m");
  expect(run(`SCRIPT SHOW ${run("SCRIPT LOAD return").slice(4)}`)).toBe("$6 return");
  expect(run("SCRIPT SHOW abc")).toBe("-NOSCRIPT No matching script.");
  expect(run("CLIENT CAPA redirect other")).toBe("+OK");
});

it.each(["SET a 2 IFEQ 1", "BITOP ONE b a", "ZSCAN z 0 NOSCORES"])(
  "%s is refused while the cluster is at a feature level older than release 0.2.0",
  (line) => {
    expect(prepared(LEVEL_0_2 - 1)(line)).toBe("-ERR syntax error");
  },
);
