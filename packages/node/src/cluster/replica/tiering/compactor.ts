/**
 * Reclaims the space of overwritten and deleted cold values, on the leader. A pass chooses the emptiest segments, scans
 * the keys and pages for stubs that point into them, and appends entries that move those values to the open segment.
 */
import type { Index } from "@ferrite/raft";
import type { ColdPlace, EntryRef } from "@ferrite/storage";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";
import { copyKey, keyBatches, type NamedKey } from "../eviction/candidates.ts";
import type { ColdTier } from "./cold-tier.ts";
import type { ColdLoad } from "../../../engine/commands/views/cold-keys.ts";

/** A pass starts when the unused bytes exceed this share of the live ones. The share falls to the minimum at the quota. */
const UNUSED_PART_MAX = 0.4;
const UNUSED_PART_MIN = 0.2;
/** Beyond this multiple of the tolerated bytes, values move to disk only as fast as the pass reclaims space. */
const BEHIND_FACTOR = 1.25;
/** A pass copies at most this share of the live bytes, because it frees its segments only near its end. */
const COPIED_PART_MAX = 1 / 8;
/** The keys that one round scans, which is well below a millisecond of work. */
const SCANNED_KEYS = 4096;
/** The limits of one group of values. Apply waits while it reads them, and so do later writes. */
const GROUP_KEYS_MAX = 128;
const GROUP_BYTES_MAX = 1024 * 1024;
const GROUPS_IN_FLIGHT_MAX = 2;
/** The pause after a pass that has moved nothing. */
const RETRY_MS = 1000;
const NO_KEY = Buffer.alloc(0);

export interface CompactorPorts {
  machine(): StateMachine;
  segmentBytes(): number;
  monotonicMs(): number;
  /** Returns the index of the new entry, or null if it cannot be appended now. */
  append(batch: Buffer): Index | null;
  plan(): void;
}

class Pass {
  readonly segmentIds: Set<number> = new Set();
  reclaimedBytes = 0;
  /** Each is null when its scan is complete. */
  cursor: bigint | null = 0n;
  pageCursor: number | null = 0;
  scannedKeys = 0;
  spilledBytes = 0;
  hasMoved = false;
  /** The values that were found and are not in an entry yet. */
  readonly found: (NamedKey & { readonly place: ColdPlace })[] = [];
  foundBytes = 0;
}

interface Group {
  readonly keys: readonly NamedKey[];
  readonly load: ColdLoad;
  /** The index of its last entry, once that is appended. */
  index: Index | null;
}

export class Compactor {
  readonly #tier: ColdTier;
  readonly #ports: CompactorPorts;
  #pass: Pass | null = null;
  #groups: Group[] = [];
  #retryAtMs = 0;

  constructor(tier: ColdTier, ports: CompactorPorts) {
    this.#tier = tier;
    this.#ports = ports;
  }

  leaderChanged(): void {
    for (const { load } of this.#groups.splice(0)) load.release();
    this.#pass = null;
  }

  /** Whether further values may move to disk now. Writes wait in turn if they cannot. */
  allowsSpill(): boolean {
    const pass = this.#pass;
    if (pass === null) return true;
    const { keyspace } = this.#ports.machine();
    const toleratedBytes = this.#toleratedBytes() * BEHIND_FACTOR + keyspace.dataBytes / 4;
    if (this.#unusedBytes() <= toleratedBytes) return true;
    const progress = Math.min(pass.scannedKeys / keyspace.size, 1);
    return pass.spilledBytes <= (progress * pass.reclaimedBytes) / 2;
  }

  spilled(bytes: number): void {
    if (this.#pass !== null) this.#pass.spilledBytes += bytes;
  }

  /** Called in every round of the leader. */
  work(): void {
    const pass = (this.#pass ??= this.#beginPass());
    if (pass === null) return;
    this.#advanceGroups(pass);
    if (this.#groups.length >= GROUPS_IN_FLIGHT_MAX) return;
    const isFull = pass.found.length >= GROUP_KEYS_MAX || pass.foundBytes >= GROUP_BYTES_MAX;
    if (!isFull && pass.cursor !== null) this.#scan(pass, pass.cursor);
    else if (pass.cursor === null && pass.pageCursor !== null)
      this.#scanPages(pass, pass.pageCursor);
    else if (pass.found.length > 0) this.#loadGroup(pass);
    else if (this.#groups.length > 0) return;
    else {
      if (!pass.hasMoved) this.#retryAtMs = this.#ports.monotonicMs() + RETRY_MS;
      this.#pass = null;
    }
    this.#ports.plan();
  }

  #unusedBytes(): number {
    const { storedBytes, liveBytes } = this.#ports.machine().keyspace.cold.segments;
    return storedBytes - liveBytes;
  }

  #toleratedBytes(): number {
    const { keyspace, settings } = this.#ports.machine();
    const { liveBytes, openBytes } = keyspace.cold.segments;
    const freeBytes = (settings.current.maxDiskBytes || Infinity) - liveBytes;
    const part = Math.min(Math.max(freeBytes / liveBytes, UNUSED_PART_MIN), UNUSED_PART_MAX);
    // The open segment cannot be compacted, and takes no disk space.
    return liveBytes * part + openBytes;
  }

  #beginPass(): Pass | null {
    const { keyspace } = this.#ports.machine();
    const { sealed, liveBytes } = keyspace.cold.segments;
    if (sealed.size === 0 || this.#unusedBytes() <= this.#toleratedBytes()) return null;
    const nowMs = this.#ports.monotonicMs();
    // The scan does not see flushed keys that are still being freed.
    if (keyspace.hasWaste || nowMs < this.#retryAtMs) return null;
    const emptiestFirst = [...sealed.values()]
      .map(({ segment, liveBytes: bytes }) => ({ segment, bytes, use: bytes / segment.sizeBytes }))
      .filter(
        ({ segment, use }) => use < 1 / (1 + UNUSED_PART_MIN) && this.#tier.files.has(segment),
      )
      .toSorted((one, other) => one.use - other.use);
    const pass = new Pass();
    const { segmentIds } = pass;
    let copiedBytes = 0;
    for (const { segment, bytes } of emptiestFirst) {
      copiedBytes += bytes;
      if (segmentIds.size > 0 && copiedBytes > liveBytes * COPIED_PART_MAX) break;
      segmentIds.add(segment.id);
      pass.reclaimedBytes += segment.sizeBytes - bytes;
    }
    if (segmentIds.size === 0) {
      this.#retryAtMs = nowMs + RETRY_MS;
      return null;
    }
    return pass;
  }

  #scan(pass: Pass, cursor: bigint): void {
    const { keyspace } = this.#ports.machine();
    const { cold } = keyspace;
    const visit = (ref: EntryRef): void => {
      pass.scannedKeys++;
      if (!pass.segmentIds.has(cold.segmentIdOf(ref))) return;
      const place = cold.placeOf(ref)!;
      pass.found.push({ ...copyKey(keyspace, ref), place });
      pass.foundBytes += place.lengthBytes;
    };
    // The time 0 includes expired keys.
    pass.cursor = keyspace.scanAll(cursor, SCANNED_KEYS, 0, visit) || null;
  }

  /** All pages are found before any moves, so that they keep their order and a range stays adjacent on disk. */
  #scanPages(pass: Pass, cursor: number): void {
    const { pages } = this.#ports.machine().keyspace.cold;
    const visit = (place: ColdPlace, id: number): void => {
      pass.found.push({ key: NO_KEY, database: 0, part: { from: id, to: 0 }, place });
      pass.foundBytes += place.lengthBytes;
    };
    pass.pageCursor = pages.scan(cursor, SCANNED_KEYS, pass.segmentIds, visit) || null;
    if (pass.pageCursor !== null) return;
    // Groups are taken from the end.
    pass.found.sort(
      ({ place: one }, { place: other }) =>
        other.segmentId - one.segmentId || other.offsetBytes - one.offsetBytes,
    );
  }

  /** The leader reads the values before it names them, so that no entry needs a value that is lost on all nodes. */
  #loadGroup(pass: Pass): void {
    const keys: Pass["found"] = [];
    let bytes = 0;
    while (pass.found.length > 0 && keys.length < GROUP_KEYS_MAX) {
      const { lengthBytes } = pass.found.at(-1)!.place;
      if (keys.length > 0 && bytes + lengthBytes > GROUP_BYTES_MAX) break;
      bytes += lengthBytes;
      keys.push(pass.found.pop()!);
    }
    pass.foundBytes -= bytes;
    const places = keys.map(({ place }) => place);
    const load = this.#tier.loader.load(places, false, () => this.#ports.plan());
    this.#groups.push({ keys, load, index: null });
  }

  /** A group that fails is left to the next pass. */
  #advanceGroups(pass: Pass): void {
    const { appliedIndex } = this.#ports.machine();
    const parameters = {
      segmentBytes: this.#ports.segmentBytes(),
      compacts: true,
      isExhausted: false,
    };
    for (const group of this.#groups) {
      if (group.index !== null || !group.load.isDone) continue;
      group.index = 0;
      if (group.load.error !== null) continue;
      for (const { batch } of keyBatches(group.keys, parameters)) {
        group.index = this.#ports.append(batch) ?? group.index;
      }
      pass.hasMoved ||= group.index > 0;
    }
    this.#groups = this.#groups.filter(({ index, load }) => {
      if (index === null || index > appliedIndex) return true;
      load.release();
      return false;
    });
  }
}
