/** Iterates over the keys of a streamed snapshot. */
import { setImmediate } from "node:timers/promises";
import {
  Keyspace,
  ValueType,
  type EntryRef,
  type SnapshotRecord,
  type ColdPlace,
  type ColdValues,
} from "@ferrite/storage";
import type { Exporter, StreamPart, ValueTypeSpec } from "../../engine/commands/value-type-spec.ts";
import { dumpSketch } from "../../engine/commands/sketch/value-type.ts";
import { VALUE_TYPES } from "../../engine/commands/value-types.ts";
import {
  ANY_REDIS,
  canRead,
  OLDEST_SERVERS,
  type RdbTarget,
} from "../../engine/rdb/file-writer.ts";
import { ValueOutput } from "../../engine/rdb/value-output.ts";
import { ShardState } from "../../engine/shards/shard-state.ts";
import type { StateHeader } from "../../engine/state-machine/snapshot-format.ts";
import { BackupError } from "./errors.ts";
import {
  keyAt,
  readSegments,
  refuseLost,
  withoutSegments,
  holdsValue,
  isIntact,
  type OnLost,
  type ReadSegment,
  type SegmentContents,
} from "./segment-reading.ts";
import { keyspaceStart, stateHeader } from "./state-head.ts";

interface Incomplete {
  partsLeft: number;
  /** By `nameOf`. Null if a part is lost. */
  parts: Map<string, Buffer> | null;
}

/**
 * Supplies cold values to a keyspace whose segments pass by once, in order. The pages of a collection are kept in memory
 * until the last of them has arrived.
 */
export class GatheredValues implements ColdValues {
  /** By segment ID, pairs of a key's entry and its page, or 0 for its whole value. */
  readonly #awaited = new Map<number, number[]>();
  /** Only for keys with several parts. */
  readonly #incomplete = new Map<EntryRef, Incomplete>();
  #segment: SegmentContents | null = null;
  /** The parts of the current key that were in earlier segments. */
  #earlier: ReadonlyMap<string, Buffer> | undefined;

  /** Nothing is written to this keyspace. */
  sealed(): void {}

  read(place: ColdPlace): Buffer {
    const { segment, bytes } = this.#segment!;
    if (place.segmentId !== segment.id) return this.#earlier!.get(nameOf(place))!;
    return bytes.subarray(place.offsetBytes, place.offsetBytes + place.lengthBytes);
  }

  /** Returns false if the value needs no segment. Otherwise `complete` yields the key later. */
  postpone({ cold }: Keyspace, ref: EntryRef): boolean {
    let count = 0;
    cold.forEachPlace(ref, ({ segmentId }, pageId) => {
      this.#awaited.getOrInsertComputed(segmentId, () => []).push(ref, pageId);
      count++;
    });
    if (count > 1) this.#incomplete.set(ref, { partsLeft: count, parts: new Map() });
    return count > 0;
  }

  /** Yields the keys that the next segment completes. Each is readable until the next is yielded. */
  *complete(keyspace: Keyspace, contents: SegmentContents, onLost: OnLost): Generator<EntryRef> {
    const { cold } = keyspace;
    const { segment, bytes } = (this.#segment = contents);
    const isPerfect = isIntact(segment, bytes);
    const awaited = this.#awaited.get(segment.id) ?? [];
    this.#awaited.delete(segment.id);
    for (let at = 0; at < awaited.length; at += 2) {
      const [ref, pageId] = [awaited[at], awaited[at + 1]];
      const key = this.#incomplete.get(ref);
      if (key?.parts === null) continue;
      const place = pageId === 0 ? cold.placeOf(ref)! : cold.pages.placeOf(pageId)!;
      if (!isPerfect && !holdsValue(bytes, place)) {
        if (key !== undefined) key.parts = null;
        onLost(keyAt(keyspace, ref));
      } else if (key !== undefined && --key.partsLeft > 0) {
        // A view would keep the whole segment in memory.
        key.parts.set(nameOf(place), Buffer.from(this.read(place)));
      } else {
        this.#earlier = key?.parts;
        this.#incomplete.delete(ref);
        yield ref;
      }
    }
  }
}

function nameOf({ segmentId, offsetBytes }: ColdPlace): string {
  return `${segmentId} ${offsetBytes}`;
}

const KEYS_PER_TICK = 2048;
const BATCH_BYTES = 64 * 1024;
/** Scanning many keys at once spares the arithmetic on the cursor. */
const SCANNED_KEYS = 256;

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
  readonly omittedParts: readonly StreamPart[];
  /** In Unix ms. May be in the past. */
  readonly expireAtMs: number | null;
}

export interface KeyVisitor {
  /** Called before the first key. */
  onHeader?(header: StateHeader): void;
  /** Receives the resident strings. A record is valid only during the call. */
  onString(record: Readonly<SnapshotRecord>): void;
  /** Receives all other keys. */
  onKey(key: StateKey): void;
}

export interface KeyReading {
  /** Default: any version of Redis. */
  readonly target?: RdbTarget;
  /** Visits only the keys of types that the target cannot read in any form, which needs no encoding and no segments. */
  readonly onlyUnreadableTypes?: boolean;
  /** Called periodically while a large value is encoded, with the number of finished elements and the noun for its type. */
  readonly onProgress?: (elements: number, noun: string) => void;
  /** Needed if the snapshot has cold values. It is called after the last piece, for every segment in order. */
  readonly readSegment?: ReadSegment;
  /** Called instead of visiting a key whose cold value is corrupt. Default: throw. */
  readonly onLost?: OnLost;
}

/**
 * Visits resident strings as they are read. Collections are buffered until the end, because their parts can be anywhere
 * in the snapshot. Cold values come last, each after the last segment that has a part of it. For a shard, visits only the keys in its
 * own slots. Yields after each piece and each `BATCH_BYTES` of other values, so that the caller can pass them on.
 * @throws BackupError, or KeyspaceError if the snapshot is truncated or corrupt
 */
export async function* readStateKeys(
  pieces: AsyncIterable<Buffer>,
  visitor: KeyVisitor,
  reading: KeyReading = {},
): AsyncGenerator<void> {
  const { target = ANY_REDIS, onlyUnreadableTypes = false } = reading;
  let timeMs = 0;
  const gathered = new GatheredValues();
  const keyspace = new Keyspace({ hashSeed: 0, coldValues: gathered });
  const slots = new ShardState();
  const takeString = (record: Readonly<SnapshotRecord>): void => {
    const { buffer, keyStart, keyEnd } = record;
    if (!onlyUnreadableTypes && !slots.hides(buffer, keyStart, keyEnd)) visitor.onString(record);
  };
  const reader = keyspace.restore({ takeString, onInvalid: reading.onLost });
  const onHeader = (header: StateHeader): void => {
    const { hashSeed = 0, shard, cold } = header;
    timeMs = header.timeMs;
    slots.restore(shard ?? null);
    visitor.onHeader?.(header);
    keyspace.hashSeed = hashSeed;
    keyspace.cold.segments.restore(cold ?? null);
  };
  for await (const piece of withoutHeader(pieces, onHeader)) {
    reader.write(piece);
    yield;
  }
  reader.end();
  const encoder = new ValueEncoder(keyspace, { ...reading, target, timeMs });
  const isDue = (ref: EntryRef): boolean =>
    onlyUnreadableTypes
      ? !hasForm(VALUE_TYPES[keyspace.type(ref)], target)
      : !gathered.postpone(keyspace, ref);
  yield* encoder.visit(visibleEntries(keyspace, slots), visitor, isDue);
  if (onlyUnreadableTypes) return;
  const segments = Array.from(keyspace.cold.segments.sealed.values(), ({ segment }) => segment);
  const { readSegment = withoutSegments, onLost = refuseLost } = reading;
  for await (const contents of readSegments(segments, readSegment)) {
    yield* encoder.visit(gathered.complete(keyspace, contents, onLost), visitor);
  }
}

function* visibleEntries(keyspace: Keyspace, slots: ShardState): Generator<EntryRef> {
  let cursor = 0n;
  do {
    const refs: EntryRef[] = [];
    cursor = keyspace.scanAll(cursor, SCANNED_KEYS, 0, (ref) => refs.push(ref));
    for (const ref of refs) {
      const start = keyspace.keyStart(ref);
      if (!slots.hides(keyspace.keyBuffer(ref), start, start + keyspace.keyLength(ref))) yield ref;
    }
  } while (cursor !== 0n);
}

function hasForm(type: ValueTypeSpec, target: RdbTarget): boolean {
  if (target.isFerrite === true) return true;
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

  async *visit(
    refs: Iterable<EntryRef>,
    visitor: KeyVisitor,
    isDue?: (ref: EntryRef) => boolean,
  ): AsyncGenerator<void> {
    let count = 0;
    let batchBytes = 0;
    for (const ref of refs) {
      // Lets a node's event loop run, even if no key produces output.
      if (++count % KEYS_PER_TICK === 0) await setImmediate();
      if (isDue?.(ref) === false) continue;
      const pending = this.#keyOf(ref);
      const key = pending instanceof Promise ? await pending : pending;
      visitor.onKey(key);
      batchBytes += key.name.length + ((key.value ?? key.encoded)?.length ?? 0);
      if (batchBytes < BATCH_BYTES) continue;
      batchBytes = 0;
      yield;
    }
    yield;
  }

  /** Only a type that is encoded in steps needs a promise. */
  #keyOf(ref: EntryRef): StateKey | Promise<StateKey> {
    const keyspace = this.#keyspace;
    const { target, timeMs } = this.#encoding;
    const expireAtMs = keyspace.expireAtMs(ref);
    const type = VALUE_TYPES[keyspace.type(ref)];
    const { database, name } = keyAt(keyspace, ref);
    const key: { -readonly [Field in keyof StateKey]: StateKey[Field] } = {
      database,
      name,
      type: type.name,
      value: null,
      encoded: null,
      since: null,
      omittedParts: [],
      expireAtMs: expireAtMs === 0 ? null : expireAtMs,
    };
    if (keyspace.type(ref) === ValueType.String && keyspace.cold.isCold(ref)) {
      const at = keyspace.valueStart(ref);
      key.value = keyspace.valueBuffer(ref).subarray(at, at + keyspace.valueLength(ref));
      key.since = OLDEST_SERVERS[target.server];
      return key;
    }
    if (!hasForm(type, target)) return key;
    const { rdb } = type;
    const output = new ValueOutput();
    if (rdb === null) {
      dumpSketch(keyspace, ref, output);
      return Object.assign(key, { encoded: output.bytes, since: target.version });
    }
    const omittedParts: StreamPart[] = [];
    const finished = (): StateKey => {
      const encoded = output.bytes;
      const readers = rdb.forms[encoded[0]];
      if (!canRead(target, readers)) return key;
      return Object.assign(key, { encoded, since: readers[target.server]!, omittedParts });
    };
    if (rdb.newExporter !== null && target.isFerrite !== true)
      return this.#export(type, ref, output).then(finished);
    const onOmitted = (part: StreamPart): void => void omittedParts.push(part);
    // Passing 0 as the current time includes expired fields, just as expired keys are included.
    rdb.dump(keyspace, ref, output, { nowMs: 0, target, idempotentIdsAtMs: timeMs, onOmitted });
    return finished();
  }

  async #export(type: ValueTypeSpec, ref: EntryRef, output: ValueOutput): Promise<void> {
    const exporter = this.#exporters.getOrInsertComputed(type, () => type.rdb!.newExporter!());
    for (const elements of exporter(this.#keyspace, ref, output)) {
      this.#encoding.onProgress?.(elements, type.nouns[0]);
      // Lets the process handle an interrupt.
      await setImmediate();
    }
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
