/**
 * Repairs this node's corrupt and missing segments. A peer's copy that matches the segment's checksum replaces the file.
 * Without one, the checksums in the stubs decide: each bad value is taken from any member that has it intact.
 */
import { crc32 } from "node:zlib";
import {
  shortageOf,
  type ColdPlace,
  type ColdSegment,
  type ColdStore,
  type EntryRef,
  type Keyspace,
} from "@ferrite/storage";
import { withDatabase } from "../../../engine/commands/arguments/database.ts";
import { LOST_KEYS_NAMED_MAX } from "./tiering-facts.ts";
import { copyKey, type NamedKey } from "../eviction/candidates.ts";
import { readRemains, type Remains } from "./remains.ts";
import {
  FETCH_RETRY_MS,
  wholeOf,
  type FetchFailure,
  type SegmentFetcher,
} from "./segment-fetcher.ts";
import { isIntact, type SegmentFiles } from "./segment-files.ts";
import type { ValueLoader } from "./value-loader.ts";

/** The keys that one step scans, which is well below a millisecond of work. */
const SCANNED_KEYS = 4096;
/** One scan collects the stubs of this many live bytes, or those of one segment. */
export const SCANNED_BYTES_MAX: number = 64 * 1024 * 1024;
/** The pause before a failed repair is repeated grows with its cost, which these rates bound for all segments together. */
export const RETRIED_BYTES_PER_MS = 1024;
const RETRIED_KEYS_PER_MS = 100;

export interface SegmentRepairsPorts {
  readonly store: ColdStore;
  readonly files: SegmentFiles;
  readonly fetcher: SegmentFetcher;
  keyspace(): Keyspace;
  monotonicMs(): number;
  readonly loader: ValueLoader;
  /** `wake` asks for a call of `work`. */
  readonly owner: { wake(): void };
  repairEnded(segment: ColdSegment, isRepaired: boolean): void;
}

export type ValueDone = (failure: FetchFailure | null, bytes: Buffer | null) => void;

/** A whole value, whose `pageId` is 0, or a page of a collection. */
type Value = NamedKey & { readonly place: ColdPlace; readonly pageId: number };

class Repair {
  readonly segment: ColdSegment;
  /** Values whose reads have failed, by offset. The replay of the log needs them even if no key has them any more. */
  readonly wanted: Map<number, ColdPlace> = new Map();
  /** Null between two attempts. */
  waiting: (() => void)[] | null = null;
  /** The file is written even if no value was replaced. */
  rewrites = false;
  /** The outcome of the last attempt. */
  failure: FetchFailure | null = null;
  lostCount = 0;
  lost: readonly Value[] = [];
  retryAtMs = 0;

  constructor(segment: ColdSegment) {
    this.segment = segment;
  }
}

interface Scan {
  readonly values: Map<number, { readonly repair: Repair; readonly found: Value[] }>;
  /** Null while the segments are merged. */
  cursor: bigint | null;
}

export class SegmentRepairs {
  readonly #ports: SegmentRepairsPorts;
  /** The segments that are being repaired or have lost values, by ID. */
  readonly #repairs = new Map<number, Repair>();
  /** The repairs for which no peer had a whole copy. They wait for a scan. */
  readonly #unscanned = new Set<Repair>();
  /** The checksums of the files whose only corruption is in unused bytes, by ID. */
  readonly #accepted = new Map<number, number>();
  #scan: Scan | null = null;

  constructor(ports: SegmentRepairsPorts) {
    this.#ports = ports;
  }

  /** Whether the first attempt of some repair is running. */
  get isSeeking(): boolean {
    for (const { failure } of this.#repairs.values()) if (failure === null) return true;
    return false;
  }

  hasFailed({ id }: ColdSegment): boolean {
    return (this.#repairs.get(id)?.failure ?? null) !== null;
  }

  /** A segment that this node could not repair and that a peer has dropped, if there is one. */
  dropped(): ColdSegment | undefined {
    for (const { segment, failure } of this.#repairs.values()) {
      if (failure === "dropped" && this.#isLive(segment)) return segment;
    }
    return undefined;
  }

  /** Whether these bytes of a whole segment are known to hold all its live values. */
  isGood(segment: ColdSegment, bytes: Buffer): boolean {
    const checksum = crc32(bytes);
    return checksum === segment.checksum || checksum === this.#accepted.get(segment.id);
  }

  /** The values that no reachable member has supplied: their number, and the keys of some. */
  lost(): { readonly count: number; readonly keys: readonly NamedKey[] } {
    let count = 0;
    const keys: NamedKey[] = [];
    for (const { segment, lostCount, lost } of this.#repairs.values()) {
      if (!this.#isLive(segment)) continue;
      const left = lost.filter((value) => this.#isCurrent(value));
      const others = left.filter((value) => !keys.some((named) => isSameKey(named, value)));
      count += lostCount - lost.length + others.length;
      keys.push(...others.slice(0, LOST_KEYS_NAMED_MAX - keys.length));
    }
    return { count, keys };
  }

  /** Obtains one value whose read has failed, and has it written back in the background. `done` is never called at once. */
  repairValue(place: ColdPlace, done: ValueDone): void {
    this.want(place);
    this.#obtain(place, done);
  }

  /** Has a value whose read has failed written back in the background. */
  want(place: ColdPlace): void {
    this.#repairOf(place.segment).wanted.set(place.offsetBytes, place);
  }

  /** Starts an attempt unless one is running, and calls `done` when it has ended. */
  repair(segment: ColdSegment, done: () => void, rewrites = false): void {
    const repair = this.#repairOf(segment);
    repair.rewrites ||= rewrites;
    if (repair.waiting === null) this.#begin(repair, [done]);
    else repair.waiting.push(done);
  }

  /** Starts the attempts that are due for the live segments that this node lacks, and forgets all others. */
  pursue(missing: readonly ColdSegment[]): void {
    const ids = new Set(missing.map(({ id }) => id));
    for (const [id, { waiting }] of this.#repairs) {
      if (waiting === null && !ids.has(id)) this.#repairs.delete(id);
    }
    const { sealed } = this.#ports.keyspace().cold.segments;
    for (const id of this.#accepted.keys()) if (!sealed.has(id)) this.#accepted.delete(id);
    for (const segment of missing) {
      const repair = this.#repairOf(segment);
      if (repair.waiting === null && this.#ports.monotonicMs() >= repair.retryAtMs)
        this.#begin(repair, []);
    }
  }

  /** Scans some keys for the stubs of the segments that wait for them. */
  work(): void {
    if (this.#scan === null && this.#unscanned.size === 0) return;
    const scan = (this.#scan ??= this.#beginScan());
    if (scan.cursor === null) return;
    const keyspace = this.#ports.keyspace();
    const visit = (ref: EntryRef): void =>
      keyspace.cold.forEachPlace(ref, (place, pageId) => {
        scan.values.get(place.segmentId)?.found.push({ ...copyKey(keyspace, ref), place, pageId });
      });
    // The time 0 includes expired keys.
    scan.cursor = keyspace.scanAll(scan.cursor, SCANNED_KEYS, 0, visit) || null;
    if (scan.cursor === null) this.#mergeNext(scan);
    else this.#ports.owner.wake();
  }

  #repairOf(segment: ColdSegment): Repair {
    return this.#repairs.getOrInsertComputed(segment.id, () => new Repair(segment));
  }

  #begin(repair: Repair, waiting: (() => void)[]): void {
    repair.waiting = waiting;
    this.#ports.fetcher.fetch(wholeOf(repair.segment), (failure) => {
      if (failure === null) return this.#end(repair, null);
      this.#unscanned.add(repair);
      this.#ports.owner.wake();
    });
  }

  #beginScan(): Scan {
    const { sealed } = this.#ports.keyspace().cold.segments;
    const values: Scan["values"] = new Map();
    let bytes = 0;
    for (const repair of this.#unscanned) {
      bytes += sealed.get(repair.segment.id)?.liveBytes ?? 0;
      if (values.size > 0 && bytes > SCANNED_BYTES_MAX) break;
      this.#unscanned.delete(repair);
      values.set(repair.segment.id, { repair, found: [] });
    }
    return { values, cursor: 0n };
  }

  /** Segments are merged one at a time, because each is held in memory. */
  #mergeNext(scan: Scan): void {
    const [next] = scan.values.values();
    if (next === undefined) {
      this.#scan = null;
      return this.#ports.owner.wake();
    }
    const { repair, found } = next;
    const { store, files } = this.#ports;
    scan.values.delete(repair.segment.id);
    readRemains(store, files, repair.segment, (remains) =>
      this.#merge(repair, remains, found, () => this.#mergeNext(scan)),
    );
  }

  #merge(repair: Repair, remains: Remains, found: readonly Value[], done: () => void): void {
    const { bytes } = remains;
    const places = new Map(repair.wanted);
    repair.wanted.clear();
    for (const { place } of found) places.set(place.offsetBytes, place);
    const bad = [...places.values()].filter(
      ({ offsetBytes, lengthBytes, checksum }) =>
        !isIntact(bytes.subarray(offsetBytes, offsetBytes + lengthBytes), lengthBytes, checksum),
    );
    const failures = new Map<number, FetchFailure>();
    const obtainFrom = (at: number): void => {
      if (at < bad.length) {
        return this.#obtain(bad[at], (failure, value) => {
          if (value === null) failures.set(bad[at].offsetBytes, failure!);
          else bytes.set(value, bad[at].offsetBytes);
          obtainFrom(at + 1);
        });
      }
      const lostByOffset = new Map(
        found
          .filter((value) => failures.has(value.place.offsetBytes))
          .map((value) => [value.place.offsetBytes, value]),
      );
      const lost = [...lostByOffset.values()];
      // The pages of one collection are adjacent, and count as one value.
      const values = lost.filter((value, next) => next === 0 || !isSameKey(lost[next - 1], value));
      repair.lostCount = values.length;
      repair.lost = values.slice(0, LOST_KEYS_NAMED_MAX);
      this.#store(repair, remains, { replaced: bad.length - failures.size, failed: failures.size });
      const reasons = lost.map(({ place }) => failures.get(place.offsetBytes)!);
      this.#end(repair, reasons.find((reason) => reason === "dropped") ?? reasons.at(0) ?? null);
      done();
    };
    obtainFrom(0);
  }

  #store(
    { segment, rewrites, lostCount }: Repair,
    { bytes, holes }: Remains,
    { replaced, failed }: { readonly replaced: number; readonly failed: number },
  ): void {
    const { files } = this.#ports;
    // The replay of the log may have sealed the segment again meanwhile.
    if (files.has(segment)) return;
    const checksum = crc32(bytes);
    if (checksum === segment.checksum) return files.add(segment, bytes);
    // A part that has failed with an I/O error may be readable again, and may hold the last copy of a value.
    const isWritten =
      holes === "unreadable"
        ? replaced > 0 && failed === 0
        : replaced > 0 || (holes === "corrupt" && failed === 0) || (holes !== "absent" && rewrites);
    if (isWritten) files.addImperfect(segment, bytes);
    if (lostCount > 0) return;
    files.corruptIds.delete(segment.id);
    this.#accepted.set(segment.id, checksum);
  }

  #end(repair: Repair, failure: FetchFailure | null): void {
    const { segment, waiting } = repair;
    const costMs =
      segment.sizeBytes / RETRIED_BYTES_PER_MS + this.#ports.keyspace().size / RETRIED_KEYS_PER_MS;
    repair.retryAtMs = this.#ports.monotonicMs() + FETCH_RETRY_MS + costMs * this.#repairs.size;
    repair.failure = failure;
    repair.waiting = null;
    repair.rewrites = false;
    if (failure === null) this.#repairs.delete(segment.id);
    this.#ports.repairEnded(segment, failure === null);
    for (const done of waiting!) done();
  }

  /** This node's file is read again first, because the error may have been transient, or in another part of the file. */
  #obtain(place: ColdPlace, done: ValueDone): void {
    const { store, files, fetcher } = this.#ports;
    const local = (): Buffer | undefined =>
      files.valueInMemory(place) ?? this.#ports.loader.find(place);
    store.read({ ...place, ignoresHeader: true }, (error, bytes) => {
      const isRead = error === null && isIntact(bytes, place.lengthBytes, place.checksum);
      const own = isRead ? bytes : local();
      if (own !== undefined) return done(null, Buffer.from(own));
      fetcher.fetch(place, (failure, fetched) => {
        const value = fetched ?? local();
        if (value !== undefined) done(null, Buffer.from(value));
        else done(shortageOf(error) === null ? (failure ?? "unanswered") : "unanswered", null);
      });
    });
  }

  #isLive({ id }: ColdSegment): boolean {
    return this.#ports.keyspace().cold.segments.sealed.has(id);
  }

  /** Whether the key still has this value. */
  #isCurrent({ key, database, place, pageId }: Value): boolean {
    const keyspace = this.#ports.keyspace();
    const ref = withDatabase(keyspace, database, () => keyspace.find(key, 0, key.length, 0));
    if (ref === 0) return false;
    const current = pageId === 0 ? keyspace.cold.placeOf(ref) : keyspace.cold.pages.placeOf(pageId);
    return current?.segmentId === place.segmentId && current.offsetBytes === place.offsetBytes;
  }
}

function isSameKey(one: NamedKey, other: NamedKey): boolean {
  return one.database === other.database && one.key.equals(other.key);
}
