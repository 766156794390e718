/** Names what is lost with an unreadable cold value or page, and removes it from a keyspace. */
import {
  ValueType,
  type ColdPlace,
  type EntryRef,
  type Keyspace,
  type LeafRun,
  type StreamId,
} from "@ferrite/storage";
import { withDatabase } from "../../engine/commands/arguments/database.ts";
import { VALUE_TYPES } from "../../engine/commands/value-types.ts";
import { BackupError } from "./errors.ts";

/** A key whose cold value, or a page of it, does not match its checksum. */
export interface LostKey {
  readonly database: number;
  readonly name: Buffer;
  /** The elements that are lost, such as "elements 20 to 39". Absent if the whole value is. */
  readonly range?: string;
}

export type OnLost = (key: LostKey) => void;

/** For a caller that cannot report a lost key. @throws BackupError DAMAGED */
export function refuseLost(): never {
  throw new BackupError("DAMAGED", "a cold value is lost: its checksum is not the one in its stub");
}

export function keyAt(keyspace: Keyspace, ref: EntryRef): LostKey {
  const start = keyspace.keyStart(ref);
  const name = keyspace.keyBuffer(ref).subarray(start, start + keyspace.keyLength(ref));
  return { database: keyspace.databaseOf(ref), name: Buffer.from(name) };
}

/** A cold value, or a cold page of a collection. */
export interface ColdPart {
  readonly ref: EntryRef;
  readonly place: ColdPlace;
  /** 0 and null for a whole value. */
  readonly pageId: number;
  readonly leaf: LeafRun | null;
}

/** What the keys have in these segments, by segment ID. Flushed keys and deleted collections are omitted. */
export function partsBySegment(
  keyspace: Keyspace,
  segmentIds: Iterable<number>,
): ReadonlyMap<number, readonly ColdPart[]> {
  const parts = new Map(Array.from(segmentIds, (id) => [id, [] as ColdPart[]]));
  keyspace.scanAll(0n, Infinity, 0, (ref) => {
    const add = (place: ColdPlace, pageId: number, leaf: LeafRun | null): void =>
      void parts.get(place.segmentId)?.push({ ref, place, pageId, leaf });
    const place = keyspace.cold.placeOf(ref);
    if (place === null) keyspace.cold.pages.forEachLeaf(ref, add);
    else add(place, 0, null);
  });
  return parts;
}

/** What is lost if the value is, or only these leaves of it. */
export function lossOf(keyspace: Keyspace, ref: EntryRef, run: LeafRun | null): LostKey {
  const key = keyAt(keyspace, ref);
  const range = run === null ? null : rangeOf(keyspace, ref, run);
  return range === null ? key : { ...key, range };
}

/** Null if the leaves are all that the value has. The elements of sets and hashes are in no order that users know. */
function rangeOf(keyspace: Keyspace, ref: EntryRef, run: LeafRun): string | null {
  const { rank, count } = run;
  const type = keyspace.type(ref);
  if (type === ValueType.Stream) {
    keyspace.streams.open(ref);
    const { entries, from, to } = keyspace.streams.rows.contentsOf(run);
    return `${counted(entries, "entry", "entries")} from ${idText(from)} to ${idText(to)}`;
  }
  if (type === ValueType.SortedSet) return `at most ${counted(count, "member", "members")}`;
  // A value that is still being moved from another shard counts as a string.
  if (type === ValueType.String || count === VALUE_TYPES[type].length(keyspace, ref)) return null;
  if (type === ValueType.Hash) return counted(count, "field", "fields");
  if (type === ValueType.Set) return counted(count, "member", "members");
  return count === 1 ? `element ${rank}` : `elements ${rank} to ${rank + count - 1}`;
}

/** Removes the key's lost value or pages, and reports what that has cost. Returns false if the key is gone. */
export function dropLost(
  keyspace: Keyspace,
  ref: EntryRef,
  isLost: (place: ColdPlace, pageId: number) => boolean,
  onLost: OnLost,
): boolean {
  const { cold, sortedSets } = keyspace;
  const place = cold.placeOf(ref);
  if (place !== null && isLost(place, 0)) {
    const key = keyAt(keyspace, ref);
    withDatabase(keyspace, key.database, () => keyspace.remove(key.name, 0, key.name.length, 0));
    onLost(key);
    return false;
  }
  const runs = cold.pages.runsOf(ref, isLost);
  if (runs.length === 0) return true;
  const key = keyAt(keyspace, ref);
  const losses = runs.map((run) => lossOf(keyspace, ref, run));
  // A sorted set has each member in two trees, so its loss is known only after the repair.
  const members = keyspace.type(ref) === ValueType.SortedSet ? sortedSets.length(ref) : null;
  const remains = cold.pages.drop(ref, runs);
  if (!remains) onLost(key);
  else if (members === null) for (const loss of losses) onLost(loss);
  else if (sortedSets.length(ref) < members)
    onLost({ ...key, range: counted(members - sortedSets.length(ref), "member", "members") });
  return remains;
}

export function counted(count: number, one: string, several: string): string {
  return `${count} ${count === 1 ? one : several}`;
}

function idText({ buffer }: StreamId): string {
  return `${buffer.readBigUInt64BE(0)}-${buffer.readBigUInt64BE(8)}`;
}
