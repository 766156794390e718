/**
 * DEBUG DIGEST and DIGEST-VALUE: the numbers that Redis finds for the same keys and values, whatever the order in which it holds
 * them. So the contents of a Redis and of a cluster can be compared.
 */
import { DATABASES, StreamId, ValueType, type EntryRef, type KeyspaceApi } from "@ferrite/storage";
import { formatDouble } from "../../resp/double.ts";
import { withDatabase } from "../arguments/database.ts";
import type { Sha1 } from "../views/sha1.ts";

const DIGEST_BYTES = 20;
/** Redis' numbers of the types. */
const TYPES: readonly (readonly [ValueType, number])[] = [
  [ValueType.String, 0],
  [ValueType.List, 1],
  [ValueType.Set, 2],
  [ValueType.SortedSet, 3],
  [ValueType.Hash, 4],
  [ValueType.Stream, 6],
];
const MODULE = 5;

class Digest {
  readonly bytes: Buffer = Buffer.alloc(DIGEST_BYTES);
  readonly #sha1: Sha1;

  constructor(sha1: Sha1) {
    this.#sha1 = sha1;
  }

  /** An empty digest, for a part that is added to this one as a whole. */
  part(): Digest {
    return new Digest(this.#sha1);
  }

  /** In any order. */
  add(part: Uint8Array): void {
    const hash = this.#sha1(part);
    for (let index = 0; index < DIGEST_BYTES; index++) this.bytes[index] ^= hash[index];
  }

  /** In this order. */
  append(part: Uint8Array | string): void {
    this.add(typeof part === "string" ? Buffer.from(part) : part);
    this.bytes.set(this.#sha1(this.bytes));
  }
}

/** Of all keys. */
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

/** Of one value; `ref` 0: there is none. */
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
  const type = keyspace.type(ref);
  digest.append(numberBytes(TYPES.find(([one]) => one === type)?.[1] ?? MODULE));
  if (type === ValueType.VectorSet) {
    addVectorSet(digest, keyspace, ref);
  } else if (type === ValueType.String || type > ValueType.Stream) {
    const start = keyspace.valueStart(ref);
    digest.append(keyspace.valueBuffer(ref).subarray(start, start + keyspace.valueLength(ref)));
  } else if (type === ValueType.List) {
    const { lists } = keyspace;
    lists.read(ref, 0, lists.length(ref), {
      bulkRange: (buffer, start, end) => digest.append(buffer.subarray(start, end)),
    });
  } else if (type === ValueType.Set) {
    const set = keyspace.sets.open(ref);
    while (set.next()) digest.add(set.buffer.subarray(set.start, set.end));
  } else if (type === ValueType.SortedSet) {
    addSortedSet(digest, keyspace, ref);
  } else if (type === ValueType.Hash) {
    addHash(digest, keyspace, ref, nowMs);
  } else {
    addStream(digest, keyspace, ref);
  }
  if (keyspace.expireAtMs(ref) > 0) digest.add(Buffer.from("!!expire!!"));
}

function addSortedSet(digest: Digest, { sortedSets }: KeyspaceApi, ref: EntryRef): void {
  const members = sortedSets.walk(ref, 0, sortedSets.length(ref), false);
  while (members.next()) {
    const pair = digest.part();
    pair.append(members.buffer.subarray(members.start, members.end));
    pair.append(formatDouble(members.score));
    digest.add(pair.bytes);
  }
}

function addHash(digest: Digest, { hashes }: KeyspaceApi, ref: EntryRef, nowMs: number): void {
  hashes.open(ref, nowMs);
  hashes.begin();
  while (hashes.next()) {
    const pair = digest.part();
    pair.append(hashes.buffer.subarray(hashes.fieldStart, hashes.fieldEnd));
    pair.append(hashes.buffer.subarray(hashes.valueStart, hashes.valueEnd));
    digest.add(pair.bytes);
  }
}

function addStream(digest: Digest, { streams }: KeyspaceApi, ref: EntryRef): void {
  streams.open(ref);
  const { head, range } = streams;
  range.openForwards(new StreamId());
  for (let left = head.length; left > 0; left--) {
    range.next();
    const { entry } = range;
    const [time, sequence] = [0, 8].map((at) => entry.id.buffer.readBigUInt64BE(at));
    digest.append(`${time}.${sequence}`);
    for (let field = 0; field < entry.fieldCount; field++) {
      entry.nextField();
      digest.append(entry.buffer.subarray(entry.fieldStart, entry.fieldEnd));
      digest.append(entry.valueBuffer.subarray(entry.valueStart, entry.valueEnd));
    }
  }
}

function addVectorSet(digest: Digest, { vectorSets }: KeyspaceApi, ref: EntryRef): void {
  vectorSets.open(ref);
  const all = digest.part();
  const facts = digest.part();
  facts.append(String(vectorSets.count));
  facts.append(String(vectorSets.dimensions));
  all.add(facts.bytes);
  vectorSets.begin();
  while (vectorSets.next()) {
    const { buffer, vectorStart, vectorEnd, nameStart, nameEnd } = vectorSets;
    const { attributeStart, attributeEnd } = vectorSets;
    const one = digest.part();
    one.append(buffer.subarray(vectorStart, vectorEnd));
    one.append(buffer.subarray(nameStart, nameEnd));
    if (attributeStart < attributeEnd) one.append(buffer.subarray(attributeStart, attributeEnd));
    all.add(one.bytes);
  }
  digest.add(all.bytes);
}

function numberBytes(number: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(number);
  return bytes;
}
