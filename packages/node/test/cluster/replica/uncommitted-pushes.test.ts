import { EntryKind } from "@ferrite/raft";
import { expect, it } from "vitest";
import { nameIn } from "../../../src/engine/commands/arguments/database.ts";
import { UncommittedPushes } from "../../../src/cluster/replica/blocking/blocked-writes.ts";
import { encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import { BatchBuilder, BatchKind, uuidBytes } from "../../../src/engine/state-machine/batch.ts";
import { inDatabase } from "../../../src/engine/state-machine/command-record.ts";

it("the scan for uncommitted pushes lists the keys that other nodes' LPUSH, RPUSH and ZADD commands write to, in every database", () => {
  const builder = new BatchBuilder(BatchKind.Commands);
  for (const [database, ...words] of [
    [0, "RPUSH", "q", "a"],
    [1, "lpush", "q", "a"],
    [15, "SET", "k", "v"],
    [15, "ZADD", "z", "1", "a"],
  ] as const) {
    const record = inDatabase(database, encodeRequest(words.map((word) => Buffer.from(word))));
    builder.add(record, 0, record.length, 0);
  }
  const nodeBytes = uuidBytes("00112233-4455-4677-8899-aabbccddeeff");
  const data = builder.seal({ nodeBytes, incarnation: 1, sequence: 1, aclRevision: 0 });
  const found: string[] = [];
  const entries = [{ index: 1, term: 1, kind: EntryKind.Normal, data }];
  new UncommittedPushes().visit(entries, "", (key) => found.push(key));
  expect(found).toEqual([nameIn(0, "q"), nameIn(1, "q"), nameIn(15, "z")]);
  new UncommittedPushes().visit(entries, nodeBytes.toString("latin1"), (key) => found.push(key));
  expect(found).toHaveLength(3);
});
