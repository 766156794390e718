/**
 * Fetches segments from peers, for a repair or for a received snapshot. Any member can serve one, because its bytes are
 * equal everywhere. Each attempt asks the connected peers in turn until a copy matches the segment's checksum.
 */
import type { NodeId } from "@ferrite/raft";
import type { ColdSegment } from "@ferrite/storage";
import type { SegmentBytes, SegmentRead } from "../transport.ts";
import { isIntact } from "./segment-files.ts";

export const FETCH_CHUNK_BYTES: number = 1024 * 1024;
/** The limit on segments that are fetched at once, each with one chunk in flight. */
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
export type FetchDone = (failure: FetchFailure | null) => void;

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
  fetched(segment: ColdSegment, bytes: Buffer): void;
  failed(segment: ColdSegment, failure: FetchFailure): void;
}

interface Fetch {
  readonly segment: ColdSegment;
  readonly waiting: FetchDone[];
  readonly asked: Set<NodeId>;
  failure: FetchFailure;
  peer: NodeId | null;
  bytes: Buffer | null;
  receivedBytes: number;
  requestId: number;
  deadlineMs: number;
}

export class SegmentFetcher {
  readonly #ports: SegmentFetcherPorts;
  /** The queued and running fetches, by segment ID. */
  readonly #fetches = new Map<number, Fetch>();
  /** The last one starts first, so that a segment for which a client waits overtakes a bulk transfer. */
  readonly #queue: Fetch[] = [];
  readonly #running = new Set<Fetch>();
  /** The segments whose last attempt has failed. */
  readonly #failures = new Map<
    number,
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

  /** Whether some segment is sought for which no attempt has failed yet. */
  get isSeeking(): boolean {
    for (const id of this.#fetches.keys()) if (!this.#failures.has(id)) return true;
    return false;
  }

  /** Whether the last attempt for this segment has failed. */
  hasFailed({ id }: ColdSegment): boolean {
    return this.#failures.has(id);
  }

  /** The ID of a segment that the peers have dropped, if there is one. */
  droppedId(): number | undefined {
    for (const [id, { failure }] of this.#failures) if (failure === "dropped") return id;
    return undefined;
  }

  /** `done` may be called before this returns. */
  fetch(segment: ColdSegment, done?: FetchDone): void {
    const last = this.#failures.get(segment.id);
    if (last !== undefined && this.#ports.monotonicMs() < last.untilMs) return done?.(last.failure);
    let fetch = this.#fetches.get(segment.id);
    if (fetch !== undefined && done === undefined) return;
    fetch ??= {
      segment,
      waiting: [],
      asked: new Set(),
      failure: "missing",
      peer: null,
      bytes: null,
      receivedBytes: 0,
      requestId: 0,
      deadlineMs: 0,
    };
    this.#fetches.set(segment.id, fetch);
    if (done !== undefined) fetch.waiting.push(done);
    this.#queue.push(fetch);
    this.startMore();
  }

  /** Forgets the failures of segments for which `isWanted` is false. */
  forget(isWanted: (id: number) => boolean): void {
    for (const id of this.#failures.keys()) if (!isWanted(id)) this.#failures.delete(id);
  }

  startMore(): void {
    // A fetch that fails at once calls this again, which would recurse once per queued segment.
    if (this.#isStarting) return;
    this.#isStarting = true;
    while (this.#queue.length > 0 && this.#running.size < FETCHES_MAX && this.#ports.hasRoom()) {
      const fetch = this.#queue.pop()!;
      if (this.#fetches.get(fetch.segment.id) !== fetch || this.#running.has(fetch)) continue;
      this.#running.add(fetch);
      fetch.deadlineMs = this.#ports.monotonicMs() + CONNECT_TIMEOUT_MS;
      this.#askNext(fetch);
    }
    this.#isStarting = false;
  }

  tick(): void {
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
    const { segment } = fetch;
    if (data.length !== chunkBytes(fetch)) return this.#peerFailed(fetch, "missing");
    const bytes = (fetch.bytes ??= Buffer.allocUnsafeSlow(segment.sizeBytes));
    bytes.set(data, fetch.receivedBytes);
    fetch.receivedBytes += data.length;
    if (fetch.receivedBytes < segment.sizeBytes) return this.#request(fetch);
    if (!isIntact(bytes, segment.sizeBytes, segment.checksum))
      return this.#peerFailed(fetch, "missing");
    this.#failures.delete(segment.id);
    this.#ports.fetched(segment, bytes);
    this.#finish(fetch, null);
  }

  #peerFailed(fetch: Fetch, failure: FetchFailure): void {
    if (FAILURES.indexOf(failure) > FAILURES.indexOf(fetch.failure)) fetch.failure = failure;
    this.#askNext(fetch);
  }

  #askNext(fetch: Fetch): void {
    const ports = this.#ports;
    // Apply or an earlier transfer may have produced the segment since it was requested.
    if (ports.has(fetch.segment)) return this.#finish(fetch, null);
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
    const { segment, failure } = fetch;
    this.#failures.set(segment.id, { failure, untilMs: ports.monotonicMs() + FETCH_RETRY_MS });
    ports.failed(segment, failure);
    this.#finish(fetch, failure);
  }

  #request(fetch: Fetch): void {
    const requestId = (fetch.requestId = this.#nextRequestId++);
    fetch.deadlineMs = this.#ports.monotonicMs() + CHUNK_TIMEOUT_MS;
    const range = { offsetBytes: fetch.receivedBytes, lengthBytes: chunkBytes(fetch) };
    this.#ports.send(fetch.peer!, { kind: "segmentRead", requestId, ...fetch.segment, ...range });
  }

  #finish(fetch: Fetch, failure: FetchFailure | null): void {
    this.#running.delete(fetch);
    this.#fetches.delete(fetch.segment.id);
    fetch.bytes = null;
    for (const done of fetch.waiting) done(failure);
    this.startMore();
  }
}

function chunkBytes({ segment, receivedBytes }: Fetch): number {
  return Math.min(FETCH_CHUNK_BYTES, segment.sizeBytes - receivedBytes);
}
