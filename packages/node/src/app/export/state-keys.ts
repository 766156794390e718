/** Iterates over the keys of a streamed snapshot. */
import { setImmediate } from "node:timers/promises";
import { Keyspace, ValueType, type EntryRef, type SnapshotRecord } from "@ferrite/storage";
import type { Exporter, StreamPart, ValueTypeSpec } from "../../engine/commands/value-type-spec.ts";
import { typeName, VALUE_TYPES } from "../../engine/commands/value-types.ts";
import { ANY_REDIS, canRead, OLDEST_SERVERS, type RdbTarget } from "../../engine/rdb/target.ts";
import { ValueOutput } from "../../engine/rdb/value-output.ts";
import { ShardState } from "../../engine/shards/shard-state.ts";
import type { StateHeader } from "../../engine/state-machine/state-header.ts";
import { BackupError } from "./errors.ts";
import { GatheredValues } from "./gathered-values.ts";
import {
  keyAt,
  readSegments,
  refuseLost,
  withoutSegments,
  type OnLost,
  type ReadSegment,
} from "./segment-reading.ts";
import { keyspaceStart, stateHeader } from "./state-head.ts";

const KEYS_PER_TICK = 8192;

/** A key that the target cannot read has neither `value` nor `encoded`. */
export interface StateKey {
  readonly database: number;
  readonly name: Buffer;
  /** The reply of TYPE. */
  readonly type: string;
  /** Set for strings. */
  readonly value: Buffer | null;
  /** Set for the other types: the RDB type byte and value. */
  readonly encoded: Buffer | null;
  /** The oldest version of the target's server that reads `value` or `encoded`. Null if the key has neither. */
  readonly since: number | null;
  /** The parts that `encoded` lacks. */
  readonly omittedParts?: readonly StreamPart[];
  /** In Unix ms. May be in the past. */
  readonly expireAtMs: number | null;
}

export interface KeyReading {
  /** Default: any version of Redis. */
  readonly target?: RdbTarget;
  /** Yields only the keys of types that the target cannot read in any form, which needs no encoding and no segments. */
  readonly onlyUnreadableTypes?: boolean;
  /** Called periodically while a large value is encoded, with the number of finished elements and the noun for its type. */
  readonly onProgress?: (elements: number, noun: string) => void;
  /** Called before the first key. */
  readonly onHeader?: (header: StateHeader) => void;
  /** Needed if the snapshot has cold values. It is called after the last piece, for every segment in order. */
  readonly readSegment?: ReadSegment;
  /** Called instead of yielding a key whose cold value is corrupt. Default: throw. */
  readonly onLost?: OnLost;
}

/**
 * Yields resident strings as they are read. Collections are buffered until the end, because their parts can be anywhere
 * in the snapshot. Cold values come last, each after the last segment that has a part of it. For a shard, yields only the keys in its
 * own slots. @throws BackupError, or KeyspaceError if the snapshot is truncated or corrupt
 */
export async function* readStateKeys(
  pieces: AsyncIterable<Buffer>,
  reading: KeyReading = {},
): AsyncGenerator<StateKey> {
  const { target = ANY_REDIS, onlyUnreadableTypes = false } = reading;
  let timeMs = 0;
  let strings: StateKey[] = [];
  const gathered = new GatheredValues();
  const keyspace = new Keyspace({ hashSeed: 0, coldValues: gathered });
  const slots = new ShardState();
  const takeString = (record: Readonly<SnapshotRecord>): void => {
    const { buffer, keyStart, keyEnd, valueEnd, expireAtMs, database } = record;
    if (onlyUnreadableTypes || slots.hides(buffer, keyStart, keyEnd)) return;
    strings.push({
      database,
      // Copied, because the reader reuses its buffer.
      name: Buffer.from(buffer.subarray(keyStart, keyEnd)),
      type: typeName(ValueType.String),
      value: Buffer.from(buffer.subarray(keyEnd, valueEnd)),
      encoded: null,
      since: OLDEST_SERVERS[target.server],
      expireAtMs: expireAtMs === 0 ? null : expireAtMs,
    });
  };
  const reader = keyspace.restore({ takeString, onInvalid: reading.onLost });
  const onHeader = (header: StateHeader): void => {
    const { hashSeed = 0, shard, cold } = header;
    timeMs = header.timeMs;
    slots.restore(shard ?? null);
    reading.onHeader?.(header);
    keyspace.hashSeed = hashSeed;
    keyspace.cold.segments.restore(cold ?? null);
  };
  for await (const piece of withoutHeader(pieces, onHeader)) {
    reader.write(piece);
    yield* strings;
    strings = [];
  }
  reader.end();
  const encoder = new ValueEncoder(keyspace, { ...reading, target, timeMs });
  let visited = 0;
  for (const ref of visibleEntries(keyspace, slots)) {
    const isDue = onlyUnreadableTypes
      ? !hasForm(VALUE_TYPES[keyspace.type(ref)], target)
      : !gathered.postpone(keyspace, ref);
    if (isDue) yield await encoder.keyOf(ref);
    // Cold keys produce no output here, so nothing else would let a node's event loop run.
    if (++visited % KEYS_PER_TICK === 0) await setImmediate();
  }
  if (onlyUnreadableTypes) return;
  const segments = Array.from(keyspace.cold.segments.sealed.values(), ({ segment }) => segment);
  const { readSegment = withoutSegments, onLost = refuseLost } = reading;
  for await (const contents of readSegments(segments, readSegment)) {
    for (const ref of gathered.complete(keyspace, contents, onLost)) yield await encoder.keyOf(ref);
  }
}

function* visibleEntries(keyspace: Keyspace, slots: ShardState): Generator<EntryRef> {
  let cursor = 0n;
  do {
    const refs: EntryRef[] = [];
    cursor = keyspace.scanAll(cursor, 1, 0, (ref) => refs.push(ref));
    for (const ref of refs) {
      const start = keyspace.keyStart(ref);
      if (!slots.hides(keyspace.keyBuffer(ref), start, start + keyspace.keyLength(ref))) yield ref;
    }
  } while (cursor !== 0n);
}

function hasForm(type: ValueTypeSpec, target: RdbTarget): boolean {
  if (target.lacksJson === true && type === VALUE_TYPES[ValueType.Json]) return false;
  return Object.values(type.rdb?.forms ?? {}).some((readers) => canRead(target, readers));
}

interface Encoding extends Pick<KeyReading, "onProgress"> {
  readonly target: RdbTarget;
  /** The time of the snapshot. */
  readonly timeMs: number;
}

class ValueEncoder {
  readonly #keyspace: Keyspace;
  readonly #encoding: Encoding;
  readonly #exporters = new Map<ValueTypeSpec, Exporter>();

  constructor(keyspace: Keyspace, encoding: Encoding) {
    this.#keyspace = keyspace;
    this.#encoding = encoding;
  }

  async keyOf(ref: EntryRef): Promise<StateKey> {
    const keyspace = this.#keyspace;
    const { target } = this.#encoding;
    const expireAtMs = keyspace.expireAtMs(ref);
    const type = VALUE_TYPES[keyspace.type(ref)];
    const key = {
      ...keyAt(keyspace, ref),
      type: type.name,
      expireAtMs: expireAtMs === 0 ? null : expireAtMs,
    };
    if (keyspace.type(ref) === ValueType.String && keyspace.cold.isCold(ref)) {
      const at = keyspace.valueStart(ref);
      const value = keyspace.valueBuffer(ref).subarray(at, at + keyspace.valueLength(ref));
      return { ...key, value, encoded: null, since: OLDEST_SERVERS[target.server] };
    }
    const unreadable = { ...key, value: null, encoded: null, since: null };
    if (!hasForm(type, target)) return unreadable;
    const omittedParts: StreamPart[] = [];
    const encoded = await this.#encode(type, ref, (part) => omittedParts.push(part));
    const readers = type.rdb!.forms[encoded[0]];
    if (!canRead(target, readers)) return unreadable;
    return { ...key, value: null, encoded, since: readers[target.server]!, omittedParts };
  }

  async #encode(
    type: ValueTypeSpec,
    ref: EntryRef,
    onOmitted: (part: StreamPart) => void,
  ): Promise<Buffer> {
    const rdb = type.rdb!;
    const { target, timeMs, onProgress } = this.#encoding;
    const output = new ValueOutput();
    if (rdb.newExporter === null) {
      // Passing 0 as the current time includes expired fields, just as expired keys are included.
      rdb.dump(this.#keyspace, ref, output, {
        nowMs: 0,
        target,
        idempotentIdsAtMs: timeMs,
        onOmitted,
      });
      return output.bytes;
    }
    const exporter = this.#exporters.get(type) ?? rdb.newExporter();
    this.#exporters.set(type, exporter);
    for (const elements of exporter(this.#keyspace, ref, output)) {
      onProgress?.(elements, type.nouns[0]);
      // Lets the process handle an interrupt.
      await setImmediate();
    }
    return output.bytes;
  }
}

/** Passes the state header to `onHeader` and yields the keyspace bytes after it. */
async function* withoutHeader(
  pieces: AsyncIterable<Buffer>,
  onHeader: (header: StateHeader) => void,
): AsyncGenerator<Buffer> {
  let headPieces: Buffer[] | null = [];
  let headBytes = 0;
  let start: number | null = null;
  for await (const piece of pieces) {
    if (headPieces === null) {
      yield piece;
      continue;
    }
    headPieces.push(piece);
    headBytes += piece.length;
    start ??= keyspaceStart(Buffer.concat(headPieces));
    if (start === null || headBytes < start) continue;
    const head = Buffer.concat(headPieces);
    onHeader(stateHeader(head, start));
    yield head.subarray(start);
    headPieces = null;
  }
  if (headPieces !== null)
    throw new BackupError("DAMAGED", "the snapshot is truncated inside its header");
}
