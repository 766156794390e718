/** Stream values that share a prefix store that prefix only once. The shared prefix is called a stem. */
import { expect, it } from "vitest";
import { KeyspaceClient } from "./keyspace-client.ts";
import { SPILLS_ALL } from "./spill-all.ts";

const ENTRIES = 1000;

function fieldsAt(at: number): string {
  const by = at % 9 === 0 ? "nobody" : `worker-${at % 7}`;
  return `order order:${100_000 + at} count ${at} by ${by}`;
}

/** Fills the stream `added` with XADD, and copies it to the stream `restored` with DUMP and RESTORE. */
function filled(): KeyspaceClient {
  const client = new KeyspaceClient({ nowMs: () => 1_800_000_000_000 });
  for (let at = 1; at <= ENTRIES; at++) {
    client.ask(`XADD added ${at}-0 ${fieldsAt(at)}`);
  }
  client.ask("XDEL added 1-0 101-0");
  client.send([
    "RESTORE",
    "restored",
    "0",
    Buffer.from(client.ask("DUMP added") as string, "latin1"),
  ]);
  client.evaluator.keyspace.checkInvariants();
  return client;
}

it.each(["added", "restored"])(
  "XRANGE and XREVRANGE return complete values, although shared prefixes are stored only once (stream: %s)",
  (key) => {
    const client = filled();
    const entries = client.ask(`XRANGE ${key} - +`) as [string, string[]][];
    expect(entries).toHaveLength(ENTRIES - 2);
    for (const [id, fields] of entries) {
      const at = Number.parseInt(id);
      expect(fields.join(" ")).toBe(fieldsAt(at));
    }
    expect(client.ask(`XREVRANGE ${key} + -`)).toEqual(entries.toReversed());
  },
);

// Nodes that run different versions compare their state hashes, so a change of the layout needs a new feature level.
it.skipIf(SPILLS_ALL)(
  "A stream whose values share prefixes has the same storage layout, and so the same state hash, as in release 0.1.0",
  () => {
    expect(filled().evaluator.keyspace.stateHash()).toBe("c57d392738a14a02b97a49745d5775ab");
  },
);
