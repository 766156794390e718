/**
 * A batch of keys on its way to another shard. Each record replaces or deletes one key:
 *
 *   u32 key length | u32 value length | f64 expiry in Unix ms, or 0 | u8 value type | key | value
 *
 * The type 255 deletes the key. Strings and probabilistic structures are their own bytes, and other values are as DUMP writes them,
 * without its footer. A stream begins with the stored records of its idempotent IDs. Numbers are little-endian.
 *
 * From feature level 11 on, the type 254 has the next chunk of a large value (`Keyspace.largeValues`). The expiry counts with the last one.
 * From level 13 on, the type 253 has no value, and follows the record of a blessed key.
 */
import {
  ValueType,
  type ByteRange,
  type EntryRef,
  type Keyspace,
  type SketchType,
} from "@ferrite/storage";
import { isReadableAt } from "../../commands/dump/payload-version.ts";
import { BuiltValue } from "../../commands/dump/built-value.ts";
import { wholeOf } from "../../commands/arguments/argument-range.ts";
import { VALUE_TYPES } from "../../commands/value-types.ts";
import { Crc64 } from "../../rdb/crc64.ts";
import { RdbValueError, ValueInput } from "../../rdb/value-input.ts";
import { ANY_REDIS } from "../../rdb/file-writer.ts";
import { ValueOutput } from "../../rdb/value-output.ts";
import { readValue } from "../../rdb/value-reader.ts";

const HEADER_BYTES = 17;
const DELETED = 255;
export const CHUNK = 254;
export const BLESSED = 253;

/** The record of a key as it is now. */
export function movedKey(keyspace: Keyspace, key: Buffer, nowMs: number): Buffer {
  const ref = keyspace.find(key, 0, key.length, nowMs);
  if (ref === 0) return recordOf(key, DELETED, 0, []);
  const type = keyspace.type(ref);
  const { rdb, length } = VALUE_TYPES[type];
  const expired = keyspace.deadlines.expiredIn(ref, nowMs);
  if (expired > 0 && expired === length(keyspace, ref)) return recordOf(key, DELETED, 0, []);
  let value: Buffer;
  if (type === ValueType.String || rdb === null) {
    const start = keyspace.valueStart(ref);
    value = keyspace.valueBuffer(ref).subarray(start, start + keyspace.valueLength(ref));
  } else {
    const output = new ValueOutput();
    if (type === ValueType.Stream) writeIdempotentIds(keyspace, ref, output);
    rdb.dump(keyspace, ref, output, { nowMs, target: ANY_REDIS, idempotentIdsAtMs: null });
    value = output.bytes;
  }
  return valueRecord(keyspace, key, ref, type, [value]);
}

/** The record of a value or a chunk, with the key's expiry and mark. */
export function valueRecord(
  keyspace: Keyspace,
  key: Buffer,
  ref: EntryRef,
  type: number,
  valueParts: readonly Buffer[],
): Buffer {
  const record = recordOf(key, type, keyspace.expireAtMs(ref), valueParts);
  const isBlessed = keyspace.blessed.has(ref);
  return isBlessed ? Buffer.concat([record, recordOf(key, BLESSED, 0, [])]) : record;
}

export function recordOf(
  key: Buffer,
  type: number,
  expireAtMs: number,
  valueParts: readonly Buffer[],
): Buffer {
  const record = Buffer.concat([Buffer.alloc(HEADER_BYTES), key, ...valueParts]);
  record.writeUInt32LE(key.length, 0);
  record.writeUInt32LE(record.length - HEADER_BYTES - key.length, 4);
  record.writeDoubleLE(expireAtMs, 8);
  record[16] = type;
  return record;
}

function writeIdempotentIds({ streams }: Keyspace, ref: EntryRef, output: ValueOutput): void {
  streams.open(ref);
  const parts = streams.idempotentIds.records().flat();
  output.length(parts.length / 2);
  for (const part of parts) {
    output.length(part.length);
    output.raw(part);
  }
}

/** The checksum of all batches so far. */
export function chainedChecksum(previous: string, batch: Uint8Array): string {
  const checksum = new Crc64();
  checksum.update(Buffer.from(previous, "hex"), 0, previous.length / 2);
  checksum.update(batch, 0, batch.length);
  return checksum.digest().toString("hex");
}

export interface MovedKey {
  readonly key: ByteRange;
  /** Null deletes the key. */
  readonly type: ValueType | typeof CHUNK | typeof BLESSED | null;
  readonly value: Buffer;
  readonly expireAtMs: number;
}

/** @throws RdbValueError */
export function* readMovedKeys(buffer: Buffer, mayHaveChunks: boolean): Generator<MovedKey> {
  for (let at = 0; at < buffer.length;) {
    const start = at + HEADER_BYTES;
    if (start > buffer.length) throw new RdbValueError("a record is cut off");
    const end = start + buffer.readUInt32LE(at);
    const next = end + buffer.readUInt32LE(at + 4);
    const expireAtMs = buffer.readDoubleLE(at + 8);
    const type = buffer[at + 16];
    const isKnown =
      type === DELETED ||
      type in VALUE_TYPES ||
      ((type === CHUNK || type === BLESSED) && mayHaveChunks);
    if (next > buffer.length || !isKnown || !(expireAtMs >= 0)) {
      throw new RdbValueError("a record is malformed");
    }
    const key = { buffer, start, end };
    yield {
      key,
      type: type === DELETED ? null : (type as ValueType | typeof CHUNK | typeof BLESSED),
      value: buffer.subarray(end, next),
      expireAtMs,
    };
    at = next;
  }
}

/**
 * Stores a value under a key that has none.
 * @throws RdbValueError, and then the key still has none
 */
export function storeMovedKey(
  keyspace: Keyspace,
  { key, value, expireAtMs }: MovedKey,
  how: { readonly type: ValueType; readonly nowMs: number; readonly featureLevel: number },
): void {
  const { type, nowMs, featureLevel } = how;
  keyspace.exchange(0, key, () => {
    if (type === ValueType.String) {
      keyspace.setString(key, wholeOf(value), { expireAtMs: 0, nowMs });
    } else if (VALUE_TYPES[type].rdb === null) {
      const made = keyspace.sketches.make(key, type as SketchType, value.length, nowMs);
      value.copy(keyspace.valueBuffer(made), keyspace.valueStart(made));
    } else {
      const built = new BuiltValue({ keyspace, nowMs, featureLevel, budget: undefined }, key);
      const input = new ValueInput(value, value.length);
      const length = type === ValueType.Stream ? input.count() : 0;
      const idempotentIds = Array.from({ length }, () => [input.string(), input.string()] as const);
      try {
        const encoded = value.subarray(input.at);
        const [form] = input.take(1);
        if (!isReadableAt(featureLevel, encoded))
          throw new RdbValueError("its type needs a later feature level");
        readValue(form, input, built);
        if (!built.end()) throw new RdbValueError("a collection is empty");
      } catch (error) {
        built.abandon();
        throw error;
      }
      if (idempotentIds.length > 0) {
        keyspace.streams.idempotentIds.restore(idempotentIds);
        keyspace.streams.close();
      }
    }
    return true;
  });
  const ref = expireAtMs === 0 ? 0 : keyspace.find(key.buffer, key.start, key.end, nowMs);
  if (ref !== 0) keyspace.setExpireAt(ref, expireAtMs);
}
