/**
 * DEBUG DIGEST and DEBUG DIGEST-VALUE. They equal the digests of Redis for the same data, in any storage order, so a
 * Redis server and a cluster can be compared.
 */
import { DATABASES, type EntryRef, type KeyspaceApi } from "@ferrite/storage";
import { withDatabase } from "../../../engine/commands/arguments/database.ts";
import { Digest, type Sha1 } from "../../../engine/commands/digest.ts";
import { VALUE_TYPES } from "../../../engine/commands/value-types.ts";

export function keyspaceDigest(keyspace: KeyspaceApi, nowMs: number, sha1: Sha1): string {
  const all = new Digest(sha1);
  for (let database = 0; database < DATABASES; database++) {
    withDatabase(keyspace, database, () => addDatabase(all, keyspace, nowMs));
  }
  return all.bytes.toString("hex");
}

function addDatabase(all: Digest, keyspace: KeyspaceApi, nowMs: number): void {
  let isEmpty = true;
  keyspace.forEach(nowMs, (ref) => {
    if (isEmpty) all.append(numberBytes(keyspace.database));
    isEmpty = false;
    const one = all.part();
    const start = keyspace.keyStart(ref);
    one.append(keyspace.keyBuffer(ref).subarray(start, start + keyspace.keyLength(ref)));
    addEntry(one, keyspace, ref, nowMs);
    all.add(one.bytes);
  });
}

/** `ref` is 0 for a missing key. */
export function valueDigest(
  keyspace: KeyspaceApi,
  ref: EntryRef,
  nowMs: number,
  sha1: Sha1,
): string {
  const digest = new Digest(sha1);
  if (ref !== 0) addEntry(digest, keyspace, ref, nowMs);
  return digest.bytes.toString("hex");
}

function addEntry(digest: Digest, keyspace: KeyspaceApi, ref: EntryRef, nowMs: number): void {
  const type = VALUE_TYPES[keyspace.type(ref)];
  digest.append(numberBytes(type.redisType));
  type.digest(keyspace, ref, digest, nowMs);
  if (keyspace.expireAtMs(ref) > 0) digest.add(Buffer.from("!!expire!!"));
}

function numberBytes(number: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(number);
  return bytes;
}
