import { expect, it } from "vitest";
import { encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import { Evaluator } from "./evaluator.ts";

const VALUE = Buffer.from("\x00\x03foo\n\x00sI9\xdbM\xc1\xba\x97", "latin1");

it("RESTORE sets a key's idle time or access frequency", () => {
  const evaluator = new Evaluator({ nowMs: () => 1_800_000_000_000 });
  const ask = (...words: readonly (string | Buffer)[]): string =>
    evaluator.run(encodeRequest(words.map((word) => Buffer.from(word)))).toString("latin1");
  expect(ask("RESTORE", "idle", "5000", VALUE, "IDLETIME", "1000")).toBe("+OK\r\n");
  expect(ask("OBJECT", "IDLETIME", "idle")).toBe(":1000\r\n");
  evaluator.keyspace.countsUses = true;
  expect(ask("RESTORE", "used", "0", VALUE, "FREQ", "100")).toBe("+OK\r\n");
  expect(evaluator.keyspace.frequency(keyOf(evaluator, "used"), 1_800_000_000_000)).toBe(100);
});

function keyOf({ keyspace }: Evaluator, name: string): number {
  const key = Buffer.from(name);
  return keyspace.find(key, 0, key.length, 1_800_000_000_000);
}
