/**
 * Brings the cold values and pages that are read often back into memory. Each node reports its popular ones to the leader,
 * which names them in `Spill` entries. They take the memory that the evictor keeps free, and the evictor then moves others out.
 *
 *   report  | span in ms u32 | page u48 | database u8 | length u16 | key | ...
 */
import type { Index } from "@ferrite/raft";
import { DATABASES, type ColdPlace } from "@ferrite/storage";
import { withDatabase } from "../../../engine/commands/arguments/database.ts";
import type { ColdLoad } from "../../../engine/commands/views/cold-keys.ts";
import { keyBatches, type Candidate } from "./candidates.ts";
import { ReadCounts, type PopularValue } from "./read-counts.ts";
import type { EvictionContext } from "./spiller.ts";
import { ReplicaPart } from "../context/context.ts";

const REPORT_HEADER_BYTES = 13;
const REPORT_BYTES_MAX = 256 * 1024;
/** The limits on the reported values that the leader keeps, and on their keys. A value that is dropped is reported again. */
export const QUEUED_MAX = 16_384;
const QUEUED_KEY_BYTES_MAX = 1024 * 1024;
/** The limits of one entry. Apply waits while it reads the values, and so do later writes. A single value may be longer. */
const GROUP_VALUES_MAX = 128;
const GROUP_BYTES_MAX = 1024 * 1024;
const GROUP_INTERVAL_MS = 50;
/** A value displaces only those that have been unused for this many times the span of its reads. */
const IDLE_FACTOR = 2;
/** After values in use have been displaced, no value displaces another for a time that doubles within these bounds. */
const PAUSE_MS_MIN = 1000;
export const PAUSE_MS_MAX = 64_000;
/** Under an LFU policy, the staleness of a key that has not been read since its creation, or whose reads have decayed. */
const UNUSED_LFU_RANK = 250;

/** The bytes that may return. Each figure includes the previous one. */
export interface PromotionBudget {
  /** No other value has to move for these. */
  readonly freeBytes: number;
  /** No write has to wait for these. */
  readonly displacingBytes: number;
  /** The limit for a single value. */
  readonly valueBytes: number;
  /** Other values must move to disk first. */
  readonly isBusy: boolean;
}

interface Group {
  readonly values: readonly PopularValue[];
  readonly bytes: number;
  readonly load: ColdLoad;
  /** The index of its last entry, once that is appended. */
  index: Index | null;
}

export class Promoter extends ReplicaPart<EvictionContext> {
  readonly #counts = new ReadCounts();
  #queue: PopularValue[] = [];
  #queuedKeyBytes = 0;
  #group: Group | null = null;
  #nextGroupAtMs = 0;
  #pauseMs = PAUSE_MS_MIN;
  #pausedUntilMs = -Infinity;
  /** The time since which the values that moved to disk last had been unused. Others in memory are probably as old. */
  #unusedSinceMs = -Infinity;
  /** The idle time that the last group expects of the values that it displaces; 0 once they have moved. */
  #expectedIdleMs = 0;

  get isIdle(): boolean {
    return this.#queue.length === 0 && this.#group === null;
  }

  leaderChanged(): void {
    this.#group?.load.release();
    this.#group = null;
    this.#queue = [];
    this.#queuedKeyBytes = 0;
  }

  /** Called at every tick, on all nodes. */
  report(): void {
    const replica = this.replica;
    const counts = this.#counts;
    const { keyspace, members, settings } = replica.machine;
    counts.nowMs = replica.monotonicMs();
    // `debug-spill-bytes` is meant to keep every value on disk.
    const isOn = !members.awaitsRaise && settings.current.debugSpillBytes === 0;
    keyspace.cold.returns.counter = isOn && replica.tiering !== undefined ? counts : null;
    if (counts.found.length === 0) return;
    const report = writeReport(counts.found.splice(0));
    const leader = replica.leader();
    if (leader === replica.nodeId) this.receive(report);
    else if (leader !== null) replica.send(leader, { kind: "popularValues", report });
  }

  receive(report: Uint8Array): void {
    if (this.replica.leader() !== this.replica.nodeId) return;
    for (const value of readReport(report)) {
      if (this.#queue.length >= QUEUED_MAX || this.#queuedKeyBytes >= QUEUED_KEY_BYTES_MAX) return;
      this.#queue.push(value);
      this.#queuedKeyBytes += value.key.length;
    }
  }

  /** The leader moves these values to disk. They are in the order of their ranks. */
  displaced(victims: readonly Candidate[]): void {
    const middle = victims.at(victims.length >> 1);
    if (middle === undefined) return;
    const nowMs = this.replica.monotonicMs();
    const idleMs = this.#idleMs(middle);
    this.#unusedSinceMs = nowMs - idleMs;
    if (this.#expectedIdleMs === 0) return;
    if (idleMs >= this.#expectedIdleMs) this.#pauseMs = PAUSE_MS_MIN;
    else {
      this.#pausedUntilMs = nowMs + this.#pauseMs;
      this.#pauseMs = Math.min(this.#pauseMs * 2, PAUSE_MS_MAX);
    }
    this.#expectedIdleMs = 0;
  }

  /** Leader only. */
  work(budget: () => PromotionBudget): void {
    if (this.#group !== null) return this.#advance(this.#group, budget);
    const nowMs = this.replica.monotonicMs();
    if (this.#queue.length === 0 || nowMs < this.#nextGroupAtMs) return;
    const available = budget();
    if (available.isBusy) return;
    this.#nextGroupAtMs = nowMs + GROUP_INTERVAL_MS;
    this.#begin(available, nowMs < this.#pausedUntilMs ? 0 : nowMs - this.#unusedSinceMs);
  }

  /** The leader reads the values before it names them, so that no entry needs a value that is lost on all nodes. */
  #begin({ freeBytes, displacingBytes, valueBytes }: PromotionBudget, idleMs: number): void {
    const values: PopularValue[] = [];
    const places: ColdPlace[] = [];
    let bytes = 0;
    let taken = 0;
    for (; taken < this.#queue.length && values.length < GROUP_VALUES_MAX; taken++) {
      const value = this.#queue[taken];
      const place = this.#placeOf(value);
      if (place === null) continue;
      const total = bytes + place.lengthBytes;
      if (values.length > 0 && total > Math.min(displacingBytes, GROUP_BYTES_MAX)) break;
      const expectedIdleMs = total <= freeBytes ? 0 : value.spanMs * IDLE_FACTOR;
      if (total > valueBytes || expectedIdleMs > idleMs) continue;
      this.#expectedIdleMs = Math.max(this.#expectedIdleMs, expectedIdleMs);
      values.push(value);
      places.push(place);
      bytes = total;
    }
    for (const { key } of this.#queue.splice(0, taken)) this.#queuedKeyBytes -= key.length;
    if (values.length === 0) return;
    const load = this.replica.tiering!.tier.loader.load(places, false, () => this.replica.plan());
    this.#group = { values, bytes, load, index: null };
    this.replica.plan();
  }

  #advance(group: Group, budget: () => PromotionBudget): void {
    if (!group.load.isDone) return;
    if (group.index === null) {
      group.index = 0;
      // Writes may have taken the memory during the load.
      const fits = group.bytes <= budget().valueBytes;
      if (fits && group.load.error === null) group.index = this.#append(group);
    }
    if (group.index > this.replica.machine.appliedIndex) return;
    group.load.release();
    this.#group = null;
  }

  #append({ values, bytes }: Group): Index {
    const keys = values.map(({ key, database, page }) => ({
      key,
      database,
      part: { from: page, to: 0 },
    }));
    const parameters = { segmentBytes: bytes, compacts: true, promotes: true, isExhausted: false };
    let index = 0;
    for (const { batch } of keyBatches(keys, parameters))
      index = this.replica.append(batch) ?? index;
    return index;
  }

  #placeOf({ page, key, database }: PopularValue): ColdPlace | null {
    const { keyspace } = this.replica.machine;
    if (page !== 0) return keyspace.cold.pages.placeOf(page);
    const ref = withDatabase(keyspace, database, () => keyspace.find(key, 0, key.length, 0));
    return ref === 0 ? null : keyspace.cold.placeOf(ref);
  }

  /** A page that turns out to be popular returns, and is spared from then on. */
  #idleMs({ rank, mayBeUnused }: Candidate): number {
    if (mayBeUnused === true) return Infinity;
    if (!this.replica.machine.keyspace.countsUses) return rank * 1000;
    return rank >= UNUSED_LFU_RANK ? Infinity : 0;
  }
}

/** Leaves out the values beyond `REPORT_BYTES_MAX`. */
function writeReport(values: readonly PopularValue[]): Buffer {
  const parts: Buffer[] = [];
  let bytes = 0;
  for (const { spanMs, page, database, key } of values) {
    bytes += REPORT_HEADER_BYTES + key.length;
    if (bytes > REPORT_BYTES_MAX) break;
    const header = Buffer.allocUnsafe(REPORT_HEADER_BYTES);
    header.writeUInt32LE(spanMs);
    header.writeUIntLE(page, 4, 6);
    header[10] = database;
    header.writeUInt16LE(key.length, 11);
    parts.push(header, key);
  }
  return Buffer.concat(parts);
}

/** Ignores a truncated value at the end. */
function* readReport(report: Uint8Array): Generator<PopularValue> {
  const bytes = Buffer.from(report.buffer, report.byteOffset, report.length);
  for (let at = 0; at + REPORT_HEADER_BYTES <= bytes.length;) {
    const start = at + REPORT_HEADER_BYTES;
    const end = start + bytes.readUInt16LE(at + 11);
    if (end > bytes.length) return;
    yield {
      spanMs: bytes.readUInt32LE(at),
      page: bytes.readUIntLE(at + 4, 6),
      database: bytes[at + 10] % DATABASES,
      key: Buffer.from(bytes.subarray(start, end)),
    };
    at = end;
  }
}
