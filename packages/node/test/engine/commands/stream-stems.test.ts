/** Values of a stream that begin alike: kept with a stem, or below that feature level as they are. */
import { expect, it } from "vitest";
import { LEVEL_0_1 } from "../../../src/engine/feature-level.ts";
import { Asked } from "./asked.ts";

const ENTRIES = 1000;

/** In `added` by XADD, and in `restored`. The second half comes at `laterLevel`. */
function filled(featureLevel: number, laterLevel = featureLevel): Asked {
  const asked = new Asked({ nowMs: () => 1_800_000_000_000 });
  for (let at = 1; at <= ENTRIES; at++) {
    asked.evaluator.featureLevel = at < ENTRIES / 2 ? featureLevel : laterLevel;
    const by = at % 9 === 0 ? "nobody" : `worker-${at % 7}`;
    asked.ask(`XADD added ${at}-0 order order:${100_000 + at} count ${at} by ${by}`);
  }
  asked.ask("XDEL added 1-0 101-0");
  asked.send([
    "RESTORE",
    "restored",
    "0",
    Buffer.from(asked.ask("DUMP added") as string, "latin1"),
  ]);
  asked.evaluator.keyspace.checkInvariants();
  return asked;
}

it.each(["added", "restored"])("Stems save a third and nobody sees them: %s", (key) => {
  const plain = filled(LEVEL_0_1 - 1);
  const stemmed = filled(LEVEL_0_1);
  const upgraded = filled(LEVEL_0_1 - 1, LEVEL_0_1);
  for (const line of [`XRANGE ${key} - +`, `XREVRANGE ${key} + -`, `DUMP ${key}`]) {
    expect([stemmed.ask(line), upgraded.ask(line)]).toEqual([plain.ask(line), plain.ask(line)]);
  }
  const bytes = (asked: Asked): number => asked.ask(`MEMORY USAGE ${key}`) as number;
  expect(bytes(stemmed)).toBeLessThan((bytes(plain) * 2) / 3);
});

// Members of two versions compare these hashes: another layout needs another feature level.
it.each([
  { level: 5, hash: "0307bb4f2408df6df7f6651aa1cca03a" },
  { level: 6, hash: "c57d392738a14a02b97a49745d5775ab" },
])("At feature level $level the rows are what they were when it came", ({ level, hash }) => {
  expect(filled(level).evaluator.keyspace.stateHash()).toBe(hash);
});
