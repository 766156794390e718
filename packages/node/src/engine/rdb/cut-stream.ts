/**
 * Splits a stream into its entries and the rest, so that RESTORE can create the rest and XADD can add the entries in
 * batches.
 */
import type { EntryFields } from "./entry-fields.ts";
import { RdbValueError } from "./errors.ts";
import { readFacts, readGroups, readNode, STREAM_VERSIONS } from "./stream-reader.ts";
import { ValueInput } from "./value-input.ts";
import { ValueOutput } from "./value-output.ts";
import type { StreamFacts, StreamGroup, StreamId } from "./value-visitor.ts";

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
  return { rest, entries: entriesOf(bytes), facts, groups };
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

function* entriesOf(bytes: Buffer): Generator<StreamEntry> {
  const input = new ValueInput(bytes, Infinity);
  for (let left = input.count(); left > 0; left -= 1) {
    const entries: StreamEntry[] = [];
    readNode(input, {
      entry: (id, fields) => void entries.push({ id: Buffer.from(id), fields: fields.toBuffers() }),
    });
    yield* entries;
  }
}
