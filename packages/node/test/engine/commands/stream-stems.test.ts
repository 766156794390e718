/** Stream values that share a prefix store it once, as a stem. */
import { expect, it } from "vitest";
import { Asked } from "./asked.ts";
import { SPILLS_ALL } from "./spill-all.ts";

const ENTRIES = 1000;

function fieldsAt(at: number): string {
  const by = at % 9 === 0 ? "nobody" : `worker-${at % 7}`;
  return `order order:${100_000 + at} count ${at} by ${by}`;
}

/** Fills `added` by XADD, and `restored` by RESTORE. */
function filled(): Asked {
  const asked = new Asked({ nowMs: () => 1_800_000_000_000 });
  for (let at = 1; at <= ENTRIES; at++) {
    asked.ask(`XADD added ${at}-0 ${fieldsAt(at)}`);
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

it.each(["added", "restored"])("Stems are invisible to clients: %s", (key) => {
  const asked = filled();
  const entries = asked.ask(`XRANGE ${key} - +`) as [string, string[]][];
  expect(entries).toHaveLength(ENTRIES - 2);
  for (const [id, fields] of entries) {
    const at = Number.parseInt(id);
    expect(fields.join(" ")).toBe(fieldsAt(at));
  }
  expect(asked.ask(`XREVRANGE ${key} + -`)).toEqual(entries.toReversed());
});

// Members of two versions compare this hash: another layout needs another feature level.
it.skipIf(SPILLS_ALL)("The rows are laid out as in release 0.1.0", () => {
  expect(filled().evaluator.keyspace.stateHash()).toBe("c57d392738a14a02b97a49745d5775ab");
});
