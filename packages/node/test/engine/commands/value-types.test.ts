/** Tests the operations that every value type must support. A new type does not compile until it has a sample here. */
import { ValueType } from "@ferrite/storage";
import { describe, expect, it } from "vitest";
import { valueDigest } from "../../../src/server/commands/debug/content-digest.ts";
import { VALUE_TYPES } from "../../../src/engine/commands/value-types.ts";
import { isKnownValueType } from "../../../src/engine/rdb/value-reader.ts";
import { sha1 } from "../../../src/platform/os/sha1.ts";
import { KeyspaceClient } from "./keyspace-client.ts";

/** Enough elements for a collection to be split into B+ tree pages. */
const MANY = Array.from({ length: 3000 }, (_, index) => `${index} m${index}`).join(" ");

const SAMPLES: Readonly<Record<ValueType, string>> = {
  [ValueType.String]: "SET k v",
  [ValueType.List]: `RPUSH k ${MANY}`,
  [ValueType.Set]: `SADD k ${MANY}`,
  [ValueType.SortedSet]: `ZADD k ${MANY}`,
  [ValueType.Hash]: `HSET k ${MANY}`,
  [ValueType.Stream]: "XADD k 1-1 f v",
  [ValueType.Bloom]: "BF.ADD k a",
  [ValueType.Cuckoo]: "CF.ADD k a",
  [ValueType.CountMin]: "CMS.INITBYDIM k 10 2",
  [ValueType.TopK]: "TOPK.RESERVE k 3",
  [ValueType.TDigest]: "TDIGEST.CREATE k",
  [ValueType.VectorSet]: "VADD k VALUES 2 1 2 a",
  [ValueType.Json]: "JSON.SET k $ [1,2.0,{}]",
};

function digestOf({ evaluator: { keyspace } }: KeyspaceClient, key: string): string {
  return valueDigest(keyspace, keyspace.find(Buffer.from(key), 0, key.length, 0), 0, sha1);
}

describe.each(Object.entries(ValueType))("the value type %s", (_name, type) => {
  const { name } = VALUE_TYPES[type];

  it("can be copied so that the copy outlives the original, and deleting both leaks no memory page", () => {
    const client = new KeyspaceClient();
    const { keyspace } = client.evaluator;
    client.ask(SAMPLES[type]);
    expect(String(client.ask("TYPE k"))).toContain(name);
    const digest = digestOf(client, "k");
    client.ask("COPY k copy");
    client.ask("DEL k");
    keyspace.makeRoom();
    keyspace.checkInvariants();
    expect(digestOf(client, "copy")).toBe(digest);
    client.ask("DEL copy");
    keyspace.makeRoom();
    expect(keyspace.size).toBe(0);
    // This throws if a B+ tree page is still allocated but belongs to no collection.
    keyspace.checkInvariants();
  });
});

const DUMPABLE = Object.entries(ValueType).filter(([, type]) => VALUE_TYPES[type].rdb !== null);

it.each(DUMPABLE)(
  "a value of type %s is dumped in one of the RDB types declared for it, and RESTORE recreates the same value",
  (_name, type) => {
    const client = new KeyspaceClient();
    client.ask(SAMPLES[type]);
    const payload = Buffer.from(client.ask("DUMP k") as string, "latin1");
    const forms = Object.keys(VALUE_TYPES[type].rdb!.forms).map(Number);
    expect(forms).toContain(payload[0]);
    expect(forms.filter((form) => !isKnownValueType(form))).toEqual([]);
    client.send(["RESTORE", "restored", "0", payload]);
    expect(digestOf(client, "restored")).toBe(digestOf(client, "k"));
  },
);
