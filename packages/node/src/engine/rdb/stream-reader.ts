/**
 * Streams as Redis writes them: nodes, each a listpack under the id from which its entries count, then groups.
 *
 *   a node: entries | deleted ones | fields | their names ... | 0 | entries ...
 *   an entry: flags | ms and sequence above those of the node | (fields) | names and values, or values alone | strings in it
 */
import { RdbValueError } from "./errors.ts";
import { listpackCells, textOf, type ListpackCell } from "./packed-rows.ts";
import type { ValueInput } from "./value-input.ts";
import type { StreamFacts, StreamId, ValueVisitor } from "./value-visitor.ts";

const ID_BYTES = 16;
const FLAG_DELETED = 1;
const FLAG_SAME_FIELDS = 2;
/** Fields of an entry, and entries of a node: no client can send a request of more words. */
const COUNT_MAX: number = 1024 * 1024;

/** The version of the layout, by the type of a value. */
export const STREAM_VERSIONS: ReadonlyMap<number, number> = new Map([
  [15, 1],
  [19, 2],
  [21, 3],
]);
/** Which version of the layout first has a part. */
const WITH_FIRST_ID = 2;
const WITH_ACTIVE_TIME = 3;

export type EntryVisitor = Pick<ValueVisitor, "entry">;
export type GroupVisitor = Pick<ValueVisitor, "group" | "pending" | "consumer" | "consumerPending">;

export function readStream(input: ValueInput, visitor: ValueVisitor, version: number): void {
  visitor.stream();
  let entries = 0;
  for (let left = input.count(); left > 0; left -= 1) entries += readNode(input, visitor);
  visitor.streamFacts(readFacts(input, version, entries));
  readGroups(input, visitor, version);
}

/** What stands behind the nodes, in which there were so many entries. */
export function readFacts(input: ValueInput, version: number, entries: number): StreamFacts {
  const length = input.length();
  if (length !== entries) throw new RdbValueError("a stream counts wrongly");
  const lastId = readId(input);
  if (version < WITH_FIRST_ID) return { length, lastId, maxDeletedId: null, entriesAdded: null };
  readId(input);
  return { length, lastId, maxDeletedId: readId(input), entriesAdded: input.wideLength() };
}

export function readGroups(input: ValueInput, visitor: GroupVisitor, version: number): void {
  for (let left = input.count(); left > 0; left -= 1) readGroup(input, visitor, version);
}

/** Returns the number of entries that are not deleted. Holds one entry at a time: a compressed node can be much longer. */
export function readNode(input: ValueInput, visitor: EntryVisitor): number {
  const base = input.string();
  if (base.length !== ID_BYTES) throw new RdbValueError("an id has not 16 bytes");
  const cells = listpackCells(input.string());
  const next = (): ListpackCell => {
    const cell = cells.next();
    if (cell.done === true) throw new RdbValueError("a part of a stream is cut");
    return cell.value;
  };
  const text = (): Buffer => textOf(next());
  const count = (): number => {
    const number = Number(integerOf(next()));
    if (number < 0 || number > COUNT_MAX) throw new RdbValueError("a stream counts wrongly");
    return number;
  };
  const living = count();
  const deleted = count();
  const names = Array.from({ length: count() }, text);
  next();
  let seen = 0;
  for (let left = living + deleted; left > 0; left -= 1) {
    const flags = count();
    const id = idAbove(base, integerOf(next()), integerOf(next()));
    const fields: Buffer[] = [];
    if ((flags & FLAG_SAME_FIELDS) !== 0) {
      for (const name of names) fields.push(name, text());
    } else {
      for (let pairs = count(); pairs > 0; pairs -= 1) fields.push(text(), text());
    }
    next();
    if ((flags & FLAG_DELETED) !== 0) continue;
    visitor.entry(id, fields);
    seen += 1;
  }
  if (seen !== living || cells.next().done !== true)
    throw new RdbValueError("a stream counts wrongly");
  return seen;
}

function readGroup(input: ValueInput, visitor: GroupVisitor, version: number): void {
  const name = input.string();
  const lastId = readId(input);
  const entriesRead = version >= WITH_FIRST_ID ? input.wideLength() : null;
  visitor.group({ name, lastId, entriesRead });
  for (let left = input.count(); left > 0; left -= 1) {
    const id = input.take(ID_BYTES);
    const deliveredAtMs = Number(input.take(8).readBigInt64LE(0));
    visitor.pending({ id, deliveredAtMs, deliveries: input.length() });
  }
  for (let left = input.count(); left > 0; left -= 1) {
    const consumer = input.string();
    const seenAtMs = Number(input.take(8).readBigInt64LE(0));
    if (version >= WITH_ACTIVE_TIME) input.take(8);
    visitor.consumer({ name: consumer, seenAtMs });
    for (let owned = input.count(); owned > 0; owned -= 1) {
      visitor.consumerPending(input.take(ID_BYTES));
    }
  }
}

function readId(input: ValueInput): StreamId {
  return idOf(input.wideLength(), input.wideLength());
}

function idOf(ms: bigint, sequence: bigint): StreamId {
  const id = Buffer.allocUnsafe(ID_BYTES);
  id.writeBigUInt64BE(BigInt.asUintN(64, ms), 0);
  id.writeBigUInt64BE(BigInt.asUintN(64, sequence), 8);
  return id;
}

function idAbove(base: StreamId, ms: number | bigint, sequence: number | bigint): StreamId {
  const id = Buffer.allocUnsafe(ID_BYTES);
  writeSum(id, base, 0, ms);
  writeSum(id, base, 8, sequence);
  return id;
}

/** Of the 64 bits at `at`. Sums wrap round, as those of Redis do. */
function writeSum(id: StreamId, base: StreamId, at: number, added: number | bigint): void {
  if (typeof added === "bigint") {
    id.writeBigUInt64BE(BigInt.asUintN(64, base.readBigUInt64BE(at) + added), at);
    return;
  }
  const low = base.readUInt32BE(at + 4) + added;
  id.writeUInt32BE((base.readUInt32BE(at) + Math.floor(low / 2 ** 32)) >>> 0, at);
  id.writeUInt32BE(low >>> 0, at + 4);
}

function integerOf(cell: ListpackCell): number | bigint {
  if (typeof cell !== "object") return cell;
  const text = cell.toString("latin1");
  if (!/^-?\d{1,20}$/u.test(text)) throw new RdbValueError("a number of a stream is none");
  return BigInt(text);
}
