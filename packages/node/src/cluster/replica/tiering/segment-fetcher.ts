/**
 * Fetches segments and single values from peers, for a repair or for a received snapshot. Any member can serve them,
 * because the bytes are equal everywhere. Each attempt asks the connected peers in turn until a copy matches the checksum.
 */
import type { NodeId } from "@ferrite/raft";
import type { ColdSegment, SegmentRange } from "@ferrite/storage";
import type { SegmentBytes, SegmentRead } from "../transport.ts";
import { isIntact } from "./segment-files.ts";

export const FETCH_CHUNK_BYTES: number = 1024 * 1024;
/** The limit on fetches that run at once, each with one chunk in flight. */
export const FETCHES_MAX = 4;
export const CHUNK_TIMEOUT_MS = 5000;
/** An attempt waits this long for a first peer to connect, as after a start. */
export const CONNECT_TIMEOUT_MS = 3000;
/** The outcome of a failed attempt stands for this long. */
export const FETCH_RETRY_MS = 1000;

/**
 * Of the failures, the last one that applies is reported.
 *
 *   missing      the peers have no intact copy, or there are none
 *   unanswered   a peer did not reply, or could not be asked and neither could the leader
 *   dropped      a peer is ahead of this node, and has deleted the segment
 */
const FAILURES = ["missing", "unanswered", "dropped"] as const;
export type FetchFailure = (typeof FAILURES)[number];
/** `bytes` is null after a failure, and if this node has obtained the segment in another way. */
export type FetchDone = (failure: FetchFailure | null, bytes: Buffer | null) => void;

/** A value, or a whole segment. */
export interface CheckedRange extends SegmentRange {
  readonly checksum: number;
}

export function wholeOf(segment: ColdSegment): CheckedRange {
  return { segment, offsetBytes: 0, lengthBytes: segment.sizeBytes, checksum: segment.checksum };
}

export interface SegmentFetcherPorts {
  /** The other members, in the order in which they are asked. */
  peers(): readonly NodeId[];
  leader(): NodeId | null;
  connected(peer: NodeId): boolean;
  send(to: NodeId, request: SegmentRead): void;
  monotonicMs(): number;
  /** Whether this node has a copy that is not known to be corrupt. */
  has(segment: ColdSegment): boolean;
  /** False while too many fetched segments wait for the disk. */
  hasRoom(): boolean;
  /** A whole segment has arrived intact. */
  fetched(segment: ColdSegment, bytes: Buffer): void;
  /** No peer has an intact copy of a whole segment, and this is a corrupt one. */
  fetchedImperfect(segment: ColdSegment, bytes: Buffer): void;
}

class Fetch {
  readonly range: CheckedRange;
  readonly waiting: FetchDone[] = [];
  readonly asked: Set<NodeId> = new Set();
  failure: FetchFailure = "missing";
  peer: NodeId | null = null;
  bytes: Buffer | null = null;
  /** The first copy that did not match the checksum. */
  imperfect: Buffer | null = null;
  receivedBytes = 0;
  requestId = 0;
  deadlineMs = 0;

  constructor(range: CheckedRange) {
    this.range = range;
  }
}

export class SegmentFetcher {
  readonly #ports: SegmentFetcherPorts;
  /** The queued and running fetches, by `keyOf`. */
  readonly #fetches = new Map<string, Fetch>();
  /** The last one starts first, so that a segment for which a backup waits overtakes a bulk transfer. */
  readonly #queue: Fetch[] = [];
  /** These start before any segment, because clients or apply wait for them. */
  readonly #valueQueue: Fetch[] = [];
  readonly #running = new Set<Fetch>();
  /** The attempts that have failed within `FETCH_RETRY_MS`, oldest first. */
  readonly #failures = new Map<
    string,
    { readonly failure: FetchFailure; readonly untilMs: number }
  >();
  /** The peers that have not replied to their last request. They are asked last, so that not every fetch waits for them. */
  readonly #silentPeers = new Set<NodeId>();
  /** Fetches do not wait for a connection again before a peer has been connected in between. */
  #isIsolated = false;
  #isStarting = false;
  #nextRequestId = 1;

  constructor(ports: SegmentFetcherPorts) {
    this.#ports = ports;
  }

  /** `done` may be called before this returns. */
  fetch(range: CheckedRange, done: FetchDone): void {
    const key = keyOf(range);
    const last = this.#failures.get(key);
    if (last !== undefined && this.#ports.monotonicMs() < last.untilMs)
      return done(last.failure, null);
    const fetch = this.#fetches.getOrInsertComputed(key, () => new Fetch(range));
    fetch.waiting.push(done);
    (isWhole(range) ? this.#queue : this.#valueQueue).push(fetch);
    this.startMore();
  }

  /** Whether a fetch is queued or running. */
  get isBusy(): boolean {
    return this.#fetches.size > 0;
  }

  startMore(): void {
    // A fetch that fails at once calls this again, which would recurse once per queued segment.
    if (this.#isStarting) return;
    this.#isStarting = true;
    while (this.#running.size < FETCHES_MAX) {
      const fetch =
        this.#valueQueue.pop() ?? (this.#ports.hasRoom() ? this.#queue.pop() : undefined);
      if (fetch === undefined) break;
      if (this.#fetches.get(keyOf(fetch.range)) !== fetch || this.#running.has(fetch)) continue;
      this.#running.add(fetch);
      fetch.deadlineMs = this.#ports.monotonicMs() + CONNECT_TIMEOUT_MS;
      this.#askNext(fetch);
    }
    this.#isStarting = false;
  }

  tick(): void {
    for (const [key, { untilMs }] of this.#failures) {
      if (this.#ports.monotonicMs() < untilMs) break;
      this.#failures.delete(key);
    }
    for (const fetch of this.#running) {
      if (fetch.peer === null) this.#askNext(fetch);
      else if (
        this.#ports.monotonicMs() >= fetch.deadlineMs ||
        !this.#ports.connected(fetch.peer)
      ) {
        this.#silentPeers.add(fetch.peer);
        this.#peerFailed(fetch, "unanswered");
      }
    }
  }

  receive(from: NodeId, { requestId, state, data }: SegmentBytes): void {
    this.#silentPeers.delete(from);
    const fetch = [...this.#running].find(
      (one) => one.requestId === requestId && one.peer === from,
    );
    if (fetch === undefined) return;
    if (state !== "here") return this.#peerFailed(fetch, state);
    const { range } = fetch;
    if (data.length !== chunkBytes(fetch)) return this.#peerFailed(fetch, "missing");
    const bytes = (fetch.bytes ??= Buffer.allocUnsafeSlow(range.lengthBytes));
    bytes.set(data, fetch.receivedBytes);
    fetch.receivedBytes += data.length;
    if (fetch.receivedBytes < range.lengthBytes) return this.#request(fetch);
    if (!isIntact(bytes, range.lengthBytes, range.checksum)) {
      fetch.imperfect ??= bytes;
      fetch.bytes = null;
      return this.#peerFailed(fetch, "missing");
    }
    if (isWhole(range)) this.#ports.fetched(range.segment, bytes);
    this.#finish(fetch, null, bytes);
  }

  #peerFailed(fetch: Fetch, failure: FetchFailure): void {
    if (FAILURES.indexOf(failure) > FAILURES.indexOf(fetch.failure)) fetch.failure = failure;
    this.#askNext(fetch);
  }

  #askNext(fetch: Fetch): void {
    const ports = this.#ports;
    const { range } = fetch;
    // Apply or an earlier transfer may have produced the segment since it was requested.
    if (isWhole(range) && ports.has(range.segment)) return this.#finish(fetch, null, null);
    const peers = ports.peers();
    const left = peers.filter((id) => !fetch.asked.has(id) && ports.connected(id));
    fetch.peer = left.find((id) => !this.#silentPeers.has(id)) ?? left.at(0) ?? null;
    if (fetch.peer !== null) {
      this.#isIsolated = false;
      fetch.asked.add(fetch.peer);
      fetch.receivedBytes = 0;
      return this.#request(fetch);
    }
    if (fetch.asked.size === 0 && peers.length > 0) {
      if (!this.#isIsolated && ports.monotonicMs() < fetch.deadlineMs) return;
      this.#isIsolated = true;
    }
    // A follower may lack the segment only because it is behind, so its reply does not show that the segment is lost.
    const isConclusive =
      fetch.asked.has(ports.leader() ?? "") || peers.every((id) => fetch.asked.has(id));
    if (fetch.failure === "missing" && !isConclusive) fetch.failure = "unanswered";
    const { failure, imperfect } = fetch;
    this.#failures.delete(keyOf(range));
    this.#failures.set(keyOf(range), { failure, untilMs: ports.monotonicMs() + FETCH_RETRY_MS });
    if (isWhole(range) && imperfect !== null) ports.fetchedImperfect(range.segment, imperfect);
    this.#finish(fetch, failure, null);
  }

  #request(fetch: Fetch): void {
    const requestId = (fetch.requestId = this.#nextRequestId++);
    fetch.deadlineMs = this.#ports.monotonicMs() + CHUNK_TIMEOUT_MS;
    const { segment, offsetBytes } = fetch.range;
    const chunk = {
      offsetBytes: offsetBytes + fetch.receivedBytes,
      lengthBytes: chunkBytes(fetch),
    };
    this.#ports.send(fetch.peer!, { kind: "segmentRead", requestId, ...segment, ...chunk });
  }

  #finish(fetch: Fetch, failure: FetchFailure | null, bytes: Buffer | null): void {
    this.#running.delete(fetch);
    this.#fetches.delete(keyOf(fetch.range));
    fetch.bytes = fetch.imperfect = null;
    for (const done of fetch.waiting) done(failure, bytes);
    this.startMore();
  }
}

function keyOf({ segment, offsetBytes, lengthBytes }: CheckedRange): string {
  return `${segment.id} ${offsetBytes} ${lengthBytes}`;
}

function isWhole({ segment, lengthBytes }: CheckedRange): boolean {
  return lengthBytes === segment.sizeBytes;
}

function chunkBytes({ range, receivedBytes }: Fetch): number {
  return Math.min(FETCH_CHUNK_BYTES, range.lengthBytes - receivedBytes);
}
