/**
 * Reads streams in Redis's format: nodes, each a base ID and a listpack, and then consumer groups.
 *
 *   node:  live count | deleted count | field count | field names ... | 0 | entries ...
 *   entry: flags | ms and sequence relative to the base | (field count) | names and values, or only values | cell count
 */
import { RdbValueError, ValueInput } from "./value-input.ts";
import { ListpackCursor, EntryFields } from "./packed-rows.ts";
import type { StreamFacts, StreamId, ValueVisitor, StreamGroup } from "./value-visitor.ts";
import { ValueOutput } from "./value-output.ts";

export interface StreamEntry {
  readonly id: StreamId;
  readonly fields: readonly Buffer[];
}

export interface CutStream {
  /** The type and value of an empty stream with the original groups and highest deleted ID. */
  readonly rest: Buffer;
  /** Read lazily. */
  readonly entries: Iterable<StreamEntry>;
  readonly facts: StreamFacts;
  readonly groups: readonly StreamGroup[];
}

/** 0-0, which precedes every entry. */
const NO_ID = Buffer.alloc(16);

const ignore = (): void => undefined;

/**
 * Splits a stream into its entries and the rest, so that RESTORE can create the rest and XADD can add the entries in
 * batches.
 * `encoded` is the type and value. Returns null for a stream that XADD or XSETID would refuse, which no server writes.
 * @throws RdbValueError if it is not a valid stream
 */
export function cutStream(encoded: Buffer): CutStream | null {
  const version = STREAM_VERSIONS.get(encoded[0]);
  if (version === undefined) throw new RdbValueError("it is no stream");
  const bytes = encoded.subarray(1);
  const input = new ValueInput(bytes, Infinity);
  let count = 0;
  const topId: StreamId = Buffer.from(NO_ID);
  let refusedCount = 0;
  const entry = (id: StreamId, fields: EntryFields): void => {
    if (id.compare(topId) <= 0 || fields.count === 0) refusedCount += 1;
    topId.set(id);
  };
  for (let left = input.count(); left > 0; left -= 1) count += readNode(input, { entry });
  const facts = readFacts(input, version, count);
  const added = BigInt.asIntN(64, facts.entriesAdded ?? BigInt(count));
  if (refusedCount > 0 || facts.lastId.compare(topId) < 0 || added < count) return null;
  const groupBytes = bytes.subarray(input.at);
  const groups: StreamGroup[] = [];
  const group = (read: StreamGroup): void => void groups.push(read);
  readGroups(
    input,
    { group, pending: ignore, consumer: ignore, consumerPending: ignore, released: ignore },
    version,
  );
  const rest = Buffer.concat([emptyStream(encoded[0], facts.maxDeletedId), groupBytes]);
  return { rest, entries: entriesOfStream(encoded), facts, groups };
}

/** An empty stream, without its groups. */
function emptyStream(type: number, maxDeletedId: StreamId | null): Buffer {
  const output = new ValueOutput();
  output.byte(type);
  // Node count, entry count and last ID.
  for (const number of [0, 0, 0, 0]) output.length(number);
  if (maxDeletedId === null) return output.bytes;
  // First ID, highest deleted ID and count of entries ever added.
  const deleted = [maxDeletedId.readBigUInt64BE(0), maxDeletedId.readBigUInt64BE(8)];
  for (const number of [0, 0, ...deleted, 0]) output.length(number);
  return output.bytes;
}

export interface RememberedId {
  /** A view of the input, unless it is compressed there. */
  readonly id: Buffer;
  readonly entryId: StreamId;
}

/** `encoded` is the type and value of a stream. A corrupt one has none, and is left for RESTORE to refuse. */
export function idempotentIdsOf(encoded: Buffer): readonly RememberedId[] {
  const version = STREAM_VERSIONS.get(encoded[0]) ?? 0;
  if (version < WITH_PRODUCERS) return [];
  const input = new ValueInput(encoded.subarray(1), Infinity);
  const ids: RememberedId[] = [];
  const idempotentId = (id: Buffer, entryId: StreamId): void => void ids.push({ id, entryId });
  const others = { group: ignore, pending: ignore, consumer: ignore, consumerPending: ignore };
  try {
    let count = 0;
    for (let left = input.count(); left > 0; left -= 1) count += readNode(input, { entry: ignore });
    readFacts(input, version, count);
    readGroups(input, { ...others, released: ignore, idempotentId }, version);
  } catch (error) {
    if (error instanceof RdbValueError) return [];
    throw error;
  }
  return ids;
}

/** `encoded` is the type and value of a valid stream. */
export function* entriesOfStream(encoded: Buffer): Generator<StreamEntry> {
  const input = new ValueInput(encoded.subarray(1), Infinity);
  for (let left = input.count(); left > 0; left -= 1) {
    const entries: StreamEntry[] = [];
    readNode(input, {
      entry: (id, fields) => void entries.push({ id: Buffer.from(id), fields: fields.toBuffers() }),
    });
    yield* entries;
  }
}

const ID_BYTES = 16;
const FLAG_DELETED = 1;
const FLAG_SAME_FIELDS = 2;
/** Limits an entry's fields and a node's entries. No client request can have more words. */
const COUNT_MAX = 1024 * 1024;

export const STREAM_5_0 = 15;
export const STREAM_7_0 = 19;
export const STREAM_7_2 = 21;
export const STREAM_8_6 = 26;
export const STREAM_8_8 = 27;

/** The layout version of each RDB type. */
export const STREAM_VERSIONS: ReadonlyMap<number, number> = new Map([
  [STREAM_5_0, 1],
  [STREAM_7_0, 2],
  [STREAM_7_2, 3],
  [STREAM_8_6, 4],
  [STREAM_8_8, 5],
]);
/** The layout versions that introduced these parts. */
const WITH_FIRST_ID = 2;
const WITH_ACTIVE_TIME = 3;
const WITH_PRODUCERS = 4;
const WITH_RELEASED_ENTRIES = 5;

export type EntryVisitor = Pick<ValueVisitor, "entry">;
export type GroupVisitor = Pick<
  ValueVisitor,
  | "group"
  | "pending"
  | "consumer"
  | "consumerPending"
  | "released"
  | "idempotencyLimits"
  | "producer"
  | "idempotentId"
  | "idempotencyCounters"
>;

export function readStream(input: ValueInput, visitor: ValueVisitor, version: number): void {
  visitor.stream();
  let entries = 0;
  for (let left = input.count(); left > 0; left -= 1) entries += readNode(input, visitor);
  visitor.streamFacts(readFacts(input, version, entries));
  readGroups(input, visitor, version);
}

/** Reads the metadata after the nodes, which held `entries` entries. */
function readFacts(input: ValueInput, version: number, entries: number): StreamFacts {
  const length = input.length();
  if (length !== entries) throw new RdbValueError("a stream counts wrongly");
  const lastId = readId(input);
  if (version < WITH_FIRST_ID) return { length, lastId, maxDeletedId: null, entriesAdded: null };
  readId(input);
  return { length, lastId, maxDeletedId: readId(input), entriesAdded: input.wideLength() };
}

function readGroups(input: ValueInput, visitor: GroupVisitor, version: number): void {
  for (let left = input.count(); left > 0; left -= 1) readGroup(input, visitor, version);
  if (version >= WITH_PRODUCERS) readProducers(input, visitor);
}

/** Reads the state of idempotent writes: two settings, the IDs of each producer, and two counters. */
function readProducers(input: ValueInput, visitor: GroupVisitor): void {
  const limits = [input.length(), input.length()] as const;
  visitor.idempotencyLimits?.(...limits);
  for (let producers = input.count(); producers > 0; producers -= 1) {
    const name = input.string();
    visitor.producer?.(name);
    for (let left = input.count(); left > 0; left -= 1) {
      const record = [input.string(), readId(input)] as const;
      visitor.idempotentId?.(...record);
    }
  }
  const counters = [input.length(), input.length()] as const;
  visitor.idempotencyCounters?.(...counters);
}

/** Returns the number of entries that are not deleted. Holds one entry at a time: a compressed node can be much longer. */
function readNode(input: ValueInput, visitor: EntryVisitor): number {
  const base = input.string();
  if (base.length !== ID_BYTES) throw new RdbValueError("an id has not 16 bytes");
  const cells = new ListpackCursor(input.string());
  const living = nextCount(cells);
  const deleted = nextCount(cells);
  const nameCount = nextCount(cells);
  const fields = new EntryFields();
  for (let left = nameCount; left > 0; left -= 1) fields.addNodeName(next(cells));
  next(cells);
  const id = Buffer.allocUnsafe(ID_BYTES);
  const idWords = new DataView(id.buffer, id.byteOffset, ID_BYTES);
  const baseWords = new DataView(base.buffer, base.byteOffset, ID_BYTES);
  let seen = 0;
  for (let left = living + deleted; left > 0; left -= 1) {
    const flags = nextCount(cells);
    writeSum(idWords, baseWords, 0, nextInteger(cells));
    writeSum(idWords, baseWords, 8, nextInteger(cells));
    fields.clear();
    if ((flags & FLAG_SAME_FIELDS) !== 0) {
      for (let place = 0; place < nameCount; place += 1) {
        fields.useNodeName(place);
        fields.add(next(cells));
      }
    } else {
      for (let strings = 2 * nextCount(cells); strings > 0; strings -= 1) fields.add(next(cells));
    }
    next(cells);
    if ((flags & FLAG_DELETED) !== 0) continue;
    visitor.entry(id, fields);
    seen += 1;
  }
  if (seen !== living || cells.next()) throw new RdbValueError("a stream counts wrongly");
  return seen;
}

function readGroup(input: ValueInput, visitor: GroupVisitor, version: number): void {
  const name = input.string();
  const lastId = readId(input);
  const entriesRead = version >= WITH_FIRST_ID ? input.wideLength() : null;
  visitor.group({ name, lastId, entriesRead });
  for (let left = input.count(); left > 0; left -= 1) {
    const id = input.take(ID_BYTES);
    const deliveredAtMs = input.int64();
    visitor.pending({ id, deliveredAtMs, deliveries: input.wideLength() });
  }
  for (let left = input.count(); left > 0; left -= 1) {
    const consumer = input.string();
    const seenAtMs = input.int64();
    const activeAtMs = version >= WITH_ACTIVE_TIME ? input.int64() : null;
    visitor.consumer({ name: consumer, seenAtMs, activeAtMs });
    for (let owned = input.count(); owned > 0; owned -= 1) {
      visitor.consumerPending(input.take(ID_BYTES));
    }
  }
  if (version < WITH_RELEASED_ENTRIES) return;
  for (let left = input.count(); left > 0; left -= 1) visitor.released(input.take(ID_BYTES));
}

function readId(input: ValueInput): StreamId {
  const id = Buffer.allocUnsafe(ID_BYTES);
  id.writeBigUInt64BE(input.wideLength(), 0);
  id.writeBigUInt64BE(input.wideLength(), 8);
  return id;
}

/** Adds to the 64 bits at `at`, wrapping around as Redis does. */
function writeSum(id: DataView, base: DataView, at: number, added: number | bigint): void {
  if (typeof added === "bigint") {
    id.setBigUint64(at, base.getBigUint64(at) + added);
    return;
  }
  const low = base.getUint32(at + 4) + added;
  id.setUint32(at, base.getUint32(at) + Math.floor(low / 2 ** 32));
  id.setUint32(at + 4, low);
}

function next(cells: ListpackCursor): ListpackCursor {
  if (!cells.next()) throw new RdbValueError("a part of a stream is cut");
  return cells;
}

function nextCount(cells: ListpackCursor): number {
  const count = Number(nextInteger(cells));
  if (count < 0 || count > COUNT_MAX) throw new RdbValueError("a stream counts wrongly");
  return count;
}

function nextInteger(cells: ListpackCursor): number | bigint {
  return next(cells).integer ?? integerOf(cells.buffer.toString("latin1", cells.start, cells.end));
}

function integerOf(text: string): bigint {
  if (!/^-?\d{1,20}$/u.test(text)) throw new RdbValueError("a number of a stream is none");
  return BigInt(text);
}
