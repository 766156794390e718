/**
 * One node's storage for cold values: its segment files, its cache, and the repair of both from peers. Nothing here is
 * replicated. It exists before the replica, because the replay at startup already reads and writes segments.
 */
import type { NodeId } from "@ferrite/raft";
import {
  KeyspaceError,
  shortageOf,
  type ColdPlace,
  type ColdSegment,
  type ColdStore,
  type ColdValues,
  type SegmentRange,
  type Shortage,
} from "@ferrite/storage";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";
import type { SegmentBytes, SegmentMessage, SegmentRead, Transport } from "../transport.ts";
import { cacheBytesMax, segmentBytes, UNWRITTEN_SEGMENTS_MAX } from "../eviction/memory-shares.ts";
import { PeerHolds } from "./peer-holds.ts";
import { readRemains } from "./remains.ts";
import {
  FETCH_CHUNK_BYTES,
  SegmentFetcher,
  wholeOf,
  type FetchFailure,
} from "./segment-fetcher.ts";
import { isIntact, SegmentFiles } from "./segment-files.ts";
import { SegmentRepairs } from "./segment-repairs.ts";
import { ValueLoader } from "./value-loader.ts";
import { Waits } from "./waits.ts";

const SWEEP_INTERVAL_MS = 250;
/** A sweep visits every file, so many files lengthen the interval. */
export const SWEPT_FILES_PER_MS = 50;
/** The directory is checked for deleted files once in this many sweeps. */
export const SWEEPS_PER_LISTING = 20;
/** The limit on reads for peers in flight. Each peer has at most `FETCHES_MAX`. */
export const SERVED_READS_MAX = 64;
/** The scrub verifies one file after the other at this rate, and at most one per `SCRUB_INTERVAL_MS_MIN`. */
export const SCRUBBED_BYTES_PER_MS = 256;
export const SCRUB_INTERVAL_MS_MIN = 30_000;
/** The number of segments that one snapshot transfer has requested at a time. */
export const OBTAINED_AT_ONCE = 64;
const NO_BYTES = Buffer.alloc(0);

export type SegmentEvent = "corrupt" | "repaired" | "unavailable" | "unremovable";

export interface ColdTierPorts {
  readonly nodeId: NodeId;
  readonly store: ColdStore;
  readonly transport: Pick<Transport, "send" | "connected">;
  monotonicMs(): number;
  /** Carries the ID of the segment that the scrub has verified last over a restart. */
  readonly scrubPosition?: { readonly lastId: number; save(id: number): void };
  readonly events: {
    coldSegment?(event: SegmentEvent, segment: ColdSegment, error?: Error): void;
    coldDirectoryFailed?(error: Error): void;
    /**
     * In apply, the node may stop next. The next process must pass the ID to `restored`. `isLost` means that the peers have
     * been asked for the segment in vain.
     */
    blockingReadFailed?(segment: ColdSegment, isLost: boolean): void;
    /** The node must stop. */
    failed(error: Error): void;
  };
}

/** The replay at startup, and afterwards the replica. */
export interface ColdTierOwner {
  machine(): StateMachine;
  /** 0 means no limit. */
  maxMemoryBytes(): number;
  leader(): NodeId | null;
  /** Something that apply may be waiting for has happened. */
  wake(): void;
  /** `ColdTier.shortage` has changed. */
  spaceChanged(): void;
}

/** No intact copy of a segment, or of one of its values, could be obtained. */
export class SegmentUnavailable extends Error {
  override readonly name: string = "SegmentUnavailable";
  readonly segment: ColdSegment;
  readonly failure: FetchFailure;
  /** Null if the whole segment was needed. */
  readonly place: ColdPlace | null;

  constructor(segment: ColdSegment, failure: FetchFailure, place: ColdPlace | null = null) {
    super(
      `${place === null ? "" : "a value in "}segment ${segment.id} of the cold values is corrupt or missing, and no other node has supplied it`,
    );
    this.segment = segment;
    this.failure = failure;
    this.place = place;
  }
}

export class ColdTier implements ColdValues {
  readonly files: SegmentFiles;
  readonly loader: ValueLoader;
  readonly waits: Waits;
  readonly fetcher: SegmentFetcher;
  readonly repairs: SegmentRepairs;
  readonly peerHolds: PeerHolds;
  readonly store: ColdStore;
  /** Must be set before any value is read or sealed. */
  owner!: ColdTierOwner;
  /** The resource that the write of a segment lacks, or null. */
  shortage: Shortage | null = null;
  blockingReads = 0;
  fetchedSegments = 0;
  /** As of the last sweep. */
  missingSegments = 0;
  readonly #ports: ColdTierPorts;
  /** The members that a snapshot names while it is received. The state may not know them yet. */
  #furtherPeers: readonly NodeId[] = [];
  /** A command reads its value many times. */
  #last: { readonly place: ColdPlace; readonly bytes: Buffer } | null = null;
  #servedReads = 0;
  #sweepAtMs = 0;
  #sweepCount = 0;
  #scrubAtMs: number;
  #scrubbedId: number;

  constructor(ports: ColdTierPorts) {
    const { store, transport, events } = ports;
    this.#ports = ports;
    this.store = store;
    this.#scrubAtMs = ports.monotonicMs() + SCRUB_INTERVAL_MS_MIN;
    this.#scrubbedId = ports.scrubPosition?.lastId ?? 0;
    this.files = new SegmentFiles(store, {
      written: () => {
        this.fetcher.startMore();
        this.owner.wake();
      },
      space: (lacks) => {
        this.shortage = lacks;
        this.owner.spaceChanged();
      },
      failed: (error) => events.failed(error),
      removalFailed: (segment, error) => events.coldSegment?.("unremovable", segment, error),
    });
    this.loader = new ValueLoader({
      cacheBytesMax: () => {
        const isOff = this.owner.machine().settings.current.debugSpillBytes > 0;
        return isOff ? 0 : cacheBytesMax(this.maxMemoryBytes);
      },
      pinnedBytesMax: () => cacheBytesMax(this.maxMemoryBytes),
      unwritten: (place) => this.files.valueInMemory(place),
      readRange: (range, done) => store.read(range, done),
      read: (place, done) => {
        this.#readVerified(place, (error, bytes) => {
          // The file of a segment that has left the state may have been deleted during the read.
          done(this.#isLive(place.segment) ? error : null, bytes);
        });
      },
    });
    this.waits = new Waits(this);
    this.fetcher = new SegmentFetcher({
      peers: () => this.peers(),
      leader: () => this.owner.leader(),
      connected: (peer) => transport.connected(peer),
      send: (to, request) => void transport.send(to, request),
      monotonicMs: () => ports.monotonicMs(),
      has: (segment) => this.files.has(segment),
      hasRoom: () => !this.isBacklogged,
      fetched: (segment, bytes) => {
        this.fetchedSegments++;
        this.files.add(segment, bytes);
        this.owner.wake();
      },
      // The stubs are needed to judge this copy, so its repair follows once the state names the segment.
      fetchedImperfect: (segment, bytes) => {
        if (this.files.hasCopy(segment)) return;
        this.fetchedSegments++;
        this.files.corruptIds.add(segment.id);
        this.files.addImperfect(segment, bytes);
      },
    });
    this.repairs = new SegmentRepairs(this);
    this.peerHolds = new PeerHolds(this);
  }

  /** Whether too many segments wait for the disk. */
  get isBacklogged(): boolean {
    return this.files.unwrittenBytes >= UNWRITTEN_SEGMENTS_MAX * segmentBytes(this.maxMemoryBytes);
  }

  /** The other members. The leader comes last, because it has the most work. */
  peers(): readonly NodeId[] {
    const { voters, votersOutgoing, learners } = this.owner.machine().configuration;
    const ids = new Set([...voters, ...votersOutgoing, ...learners, ...this.#furtherPeers]);
    const leader = this.owner.leader();
    if (leader !== null) {
      ids.delete(leader);
      ids.add(leader);
    }
    ids.delete(this.#ports.nodeId);
    return [...ids];
  }

  get reachesAllPeers(): boolean {
    return this.peers().every((id) => this.#ports.transport.connected(id));
  }

  sealed(segment: ColdSegment, bytes: Buffer): void {
    this.files.add(segment, bytes);
  }

  read(place: ColdPlace): Buffer {
    const wait = this.waits.current;
    const last = this.#last;
    const isLast =
      last?.place.segmentId === place.segmentId && last.place.offsetBytes === place.offsetBytes;
    let bytes = isLast ? last.bytes : this.loader.find(place);
    if (bytes === undefined) {
      wait?.missed(place);
      bytes = this.#readBlocking(place);
    }
    wait?.found(place, bytes);
    if (!isLast) this.#last = { place, bytes };
    return bytes;
  }

  expect(place: ColdPlace): boolean {
    return this.waits.expect(place);
  }

  prefetch(places: readonly ColdPlace[]): void {
    this.loader.prefetch(places);
  }

  readOnward(): void {
    this.waits.current?.readOnward();
  }

  worked(workNs: number): void {
    this.waits.current?.worked(workNs);
  }

  /**
   * Reads a whole segment, after repairing it if necessary. The bytes do not match the segment's checksum if a value is
   * lost or unused bytes are corrupt, so the caller must verify the values that it needs.
   */
  readSegment(segment: ColdSegment, done: (error: Error | null, bytes: Buffer) => void): void {
    const whole = wholeOf(segment);
    const unwritten = this.files.has(segment) ? this.files.inMemory(whole) : undefined;
    if (unwritten !== undefined) return done(null, unwritten);
    this.store.read(whole, (error, bytes) => {
      if (error === null && this.repairs.isGood(segment, bytes)) return done(null, bytes);
      const cause = error ?? mismatch(whole);
      if (shortageOf(cause) !== null || !this.#isNeeded(segment)) return done(cause, NO_BYTES);
      this.#readFailed(segment, cause);
      this.repairs.repair(segment, () =>
        readRemains(this.store, this.files, segment, (remains) => done(null, remains.bytes)),
      );
    });
  }

  /** Repairs a file that could not be copied, and writes it under the current keys. Failures are reported as events. */
  verify(segment: ColdSegment): void {
    const whole = wholeOf(segment);
    this.store.read(whole, (error, bytes) => {
      if (!this.#isLive(segment) || shortageOf(error) !== null) return;
      // If the file is marked as corrupt but intact again, this replaces it.
      if (error === null && isIntact(bytes, segment.sizeBytes, segment.checksum))
        return this.files.add(segment, bytes);
      this.#readFailed(segment, error ?? mismatch(whole));
      this.repairs.repair(segment, () => undefined, true);
    });
  }

  /** Verifies and repairs every live segment as fast as possible, and calls `done` when the repairs are durable. */
  verifyAll(done: (error: Error | null) => void): void {
    const left = [...this.segments()];
    const next = (): void => {
      let segment = left.pop();
      while (segment && this.files.has(segment) && this.files.inMemory(wholeOf(segment)))
        segment = left.pop();
      if (segment === undefined) return this.files.whenWritten(done);
      this.readSegment(segment, (error) => (shortageOf(error) === null ? next() : done(error)));
    };
    next();
  }

  /** The sealed segments of the current state. */
  segments(): readonly ColdSegment[] {
    return Array.from(this.#table().sealed.values(), ({ segment }) => segment);
  }

  /** The state is that of the newest snapshot, which was just loaded at startup. See `blockingReadFailed`. */
  restored(corruptId: number | null): void {
    if (corruptId !== null) this.files.distrust(corruptId, this.#table().openId);
    this.files.snapshotSaved(this.segments());
    this.#fetchMissing();
  }

  /**
   * Fetches those segments of a received snapshot that this node lacks, and calls `done` when they are durable. One that
   * no peer has intact is repaired later. The returned function ends the fetching, and the protection of the files from deletion.
   */
  obtain(
    segments: readonly ColdSegment[],
    members: readonly NodeId[],
    done: (error: Error | null) => void,
  ): () => void {
    const release = this.files.hold(segments);
    const lacking = segments.filter((segment) => !this.files.has(segment));
    this.#furtherPeers = members;
    let isOver = false;
    let running = 0;
    const end = (error: Error | null): void => {
      if (isOver) return;
      isOver = true;
      done(error);
    };
    // The list is worked off in small parts, so that an abandoned transfer leaves few fetches behind.
    const next = (): void => {
      const part = isOver ? [] : lacking.splice(-OBTAINED_AT_ONCE);
      if (part.length === 0) return this.files.whenWritten(end);
      running = part.length;
      for (const segment of part) {
        this.fetcher.fetch(wholeOf(segment), (failure) => {
          if (failure !== null && failure !== "missing")
            end(new SegmentUnavailable(segment, failure));
          else if (--running === 0) next();
        });
      }
    };
    next();
    return () => {
      isOver = true;
      release();
    };
  }

  /** Apply cannot continue without this segment, so the node stops next. */
  stopsFor(segment: ColdSegment): void {
    this.#ports.events.blockingReadFailed?.(segment, true);
  }

  receive(from: NodeId, message: SegmentMessage): void {
    if (message.kind === "segmentBytes") this.fetcher.receive(from, message);
    else this.#serve(from, message);
  }

  tick(): void {
    const nowMs = this.#ports.monotonicMs();
    this.#last = null;
    this.loader.trim();
    this.files.tick(nowMs);
    this.fetcher.tick();
    this.repairs.work();
    this.peerHolds.tick(nowMs);
    const table = this.#table();
    if (nowMs < this.#sweepAtMs || table.openId === 1) return;
    this.#sweepAtMs = nowMs + Math.max(SWEEP_INTERVAL_MS, table.sealed.size / SWEPT_FILES_PER_MS);
    this.files.sweep(table);
    this.#fetchMissing();
    if (nowMs >= this.#scrubAtMs) this.#scrub();
    if (++this.#sweepCount % SWEEPS_PER_LISTING !== 0) return;
    const { events } = this.#ports;
    this.store.dropVanished((error, vanished) => {
      if (error !== null) events.coldDirectoryFailed?.(error);
      for (const segment of vanished) events.coldSegment?.("corrupt", segment);
    });
  }

  keyspace(): StateMachine["keyspace"] {
    return this.owner.machine().keyspace;
  }

  monotonicMs(): number {
    return this.#ports.monotonicMs();
  }

  repairEnded(segment: ColdSegment, isRepaired: boolean): void {
    if (this.#isLive(segment))
      this.#ports.events.coldSegment?.(isRepaired ? "repaired" : "unavailable", segment);
    this.owner.wake();
  }

  get maxMemoryBytes(): number {
    return this.owner.maxMemoryBytes() || Infinity;
  }

  #table(): StateMachine["keyspace"]["cold"]["segments"] {
    return this.keyspace().cold.segments;
  }

  #isLive({ id }: ColdSegment): boolean {
    return this.#table().sealed.has(id);
  }

  #isNeeded(segment: ColdSegment): boolean {
    return this.#isLive(segment) || this.files.isHeld(segment);
  }

  #fetchMissing(): void {
    const missing = this.segments().filter((segment) => !this.files.has(segment));
    this.missingSegments = missing.length;
    this.repairs.pursue(missing);
  }

  /** Finds corruption in files that no client reads, before all their copies are lost. */
  #scrub(): void {
    const segments = this.segments();
    const segment = segments.find(({ id }) => id > this.#scrubbedId) ?? segments.at(0);
    if (segment === undefined) return;
    this.#scrubbedId = segment.id;
    const pauseMs = Math.max(segment.sizeBytes / SCRUBBED_BYTES_PER_MS, SCRUB_INTERVAL_MS_MIN);
    this.#scrubAtMs = this.monotonicMs() + pauseMs;
    // A failure is reported as an event.
    this.readSegment(segment, () => this.#ports.scrubPosition?.save(segment.id));
  }

  #readBlocking(place: ColdPlace): Buffer {
    this.blockingReads++;
    try {
      const bytes = this.store.readSync(place);
      if (!isIntact(bytes, place.lengthBytes, place.checksum)) throw mismatch(place);
      this.loader.remember(place, bytes);
      return bytes;
    } catch (error) {
      this.#readFailed(place.segment, error as Error);
      if (shortageOf(error) === null) this.repairs.want(place);
      this.#ports.events.blockingReadFailed?.(place.segment, this.repairs.hasFailed(place.segment));
      const reason = `segment ${place.segmentId} of the cold values is unreadable: ${(error as Error).message}`;
      throw new KeyspaceError("COLD_UNREADABLE", reason);
    }
  }

  /** If the file fails, this takes the value from any member that has it intact. */
  #readVerified(place: ColdPlace, done: (error: Error | null, bytes: Buffer | null) => void): void {
    const { segment } = place;
    this.store.read(place, (error, bytes) => {
      if (error === null && isIntact(bytes, place.lengthBytes, place.checksum))
        return done(null, bytes);
      const copy = this.files.valueInMemory(place);
      if (copy !== undefined) return done(null, Buffer.from(copy));
      const cause = error ?? mismatch(place);
      if (shortageOf(cause) !== null || !this.#isNeeded(segment)) return done(cause, null);
      this.#readFailed(segment, cause);
      this.repairs.repairValue(place, (failure, value) =>
        done(failure && new SegmentUnavailable(segment, failure, place), value),
      );
    });
  }

  #readFailed(segment: ColdSegment, error: Error): void {
    if (shortageOf(error) !== null || !this.files.has(segment)) return;
    this.#ports.events.coldSegment?.("corrupt", segment, error);
    this.files.corruptIds.add(segment.id);
    this.#sweepAtMs = 0;
  }

  /** The receiver verifies what it has asked for, so the bytes are sent as they are. */
  #serve(from: NodeId, request: SegmentRead): void {
    const { requestId, id, sizeBytes, checksum, offsetBytes, lengthBytes } = request;
    const segment = { id, sizeBytes, checksum };
    const range = { segment, offsetBytes, lengthBytes };
    const reply = (state: SegmentBytes["state"], data: Buffer = NO_BYTES): void =>
      void this.#ports.transport.send(from, { kind: "segmentBytes", requestId, state, data });
    // The cache may hold the last intact copy of a value.
    const cached = this.loader.cached(id, offsetBytes);
    if (cached?.length === lengthBytes && lengthBytes <= FETCH_CHUNK_BYTES)
      return reply("here", cached);
    // A file that has failed a read is offered too, because its other values may be intact.
    if (!this.files.hasCopy(segment)) {
      return reply(id < this.#table().openId && !this.#isLive(segment) ? "dropped" : "missing");
    }
    const isValid = lengthBytes <= FETCH_CHUNK_BYTES && offsetBytes + lengthBytes <= sizeBytes;
    // Without a reply the peer tries again later, whereas "missing" would make it give up.
    if (!isValid || this.#servedReads >= SERVED_READS_MAX) return;
    // A transfer reads whole chunks, whereas a repair of single values needs no other file.
    if (offsetBytes % FETCH_CHUNK_BYTES === 0)
      this.peerHolds.segmentRead(segment, `${from} ${id} ${offsetBytes}`);
    const unwritten = this.files.inMemory(range);
    if (unwritten !== undefined) return reply("here", unwritten);
    this.#servedReads++;
    this.store.read(range, (error, bytes) => {
      this.#servedReads--;
      if (error === null) return reply("here", bytes);
      this.#readFailed(segment, error);
      if (shortageOf(error) === null) reply("missing");
    });
  }
}

function mismatch({ offsetBytes }: SegmentRange): Error {
  return new Error(`the bytes at offset ${offsetBytes} do not match their checksum`);
}
