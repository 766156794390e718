/**
 * Combines the three roles in a follower-served snapshot transfer: leader (snapshot-sources.ts), source (snapshot-lender.ts) and receiver
 * (snapshot-borrower.ts).
 */
import type { Index, NodeId, RaftCoreApi, SnapshotChunk, SnapshotMeta } from "@ferrite/raft";
import type { SnapshotStore } from "@ferrite/storage";
import { SnapshotBorrower } from "./snapshot-borrower.ts";
import { SnapshotLender } from "./snapshot-lender.ts";
import { SnapshotSources, type LentSnapshot, type WantedLoan } from "./snapshot-sources.ts";
import type { LentChunk, PeerPayload, SnapshotLoan } from "../transport.ts";

export interface SnapshotLoansPorts {
  readonly core: RaftCoreApi;
  readonly store: Pick<SnapshotStore, "read">;
  readonly incarnation: number;
  readonly electionTimeoutMs: number;
  /** Must differ at every start, so that replies to an earlier process are ignored. */
  readonly firstRequestId: number;
  monotonicMs(): number;
  connected(peer: NodeId): boolean;
  lendsSnapshots(peer: NodeId): boolean;
  send(to: NodeId, payload: PeerPayload): boolean;
  /** The newest snapshot of this node. */
  latest(): SnapshotMeta | null;
  /** Starts a snapshot for the leader unless one is running. Returns its index, or null if none can be taken. */
  take(asker: NodeId, minimumIndex: Index): Index | null;
  /** A snapshot of this node could not be read. */
  readFailed(meta: SnapshotMeta, error: Error): void;
  /** Delivers a fetched chunk as if the leader had sent it. */
  received(chunk: SnapshotChunk): void;
}

export class SnapshotLoans {
  readonly #core: RaftCoreApi;
  readonly #sources: SnapshotSources;
  readonly #lender: SnapshotLender;
  readonly #borrower: SnapshotBorrower;

  constructor(ports: SnapshotLoansPorts) {
    this.#core = ports.core;
    this.#sources = new SnapshotSources(ports, ports.firstRequestId);
    this.#lender = new SnapshotLender(ports);
    this.#borrower = new SnapshotBorrower(ports, ports.firstRequestId);
  }

  get lentBytes(): number {
    return this.#lender.lentBytes;
  }

  /** Leader only. Finds a follower that can serve a snapshot. */
  find(wanted: WantedLoan, done: (lent: LentSnapshot | null) => void): void {
    this.#sources.find(wanted, done);
  }

  /** Leader only. Announces a chunk of a follower's snapshot to its receiver. */
  announce(chunk: LentChunk): void {
    if (!this.#sources.announce(chunk)) this.#core.snapshotUnavailable(chunk.to);
  }

  receive(from: NodeId, payload: SnapshotLoan): void {
    switch (payload.kind) {
      case "snapshotAsk":
        return this.#lender.asked(from, payload);
      case "snapshotOffer":
        return this.#sources.answered(from, payload);
      case "chunkNotice":
        return this.#borrower.announced(payload.chunk);
      case "chunkRead":
        return this.#lender.read(from, payload);
      case "chunkBytes":
        return this.#borrower.answered(from, payload);
    }
  }

  tick(): void {
    this.#sources.tick();
  }

  disconnected(peer: NodeId): void {
    this.#borrower.disconnected(peer);
    for (const to of this.#sources.disconnected(peer)) this.#core.snapshotUnavailable(to);
  }

  leaderChanged(): void {
    this.#sources.leaderChanged();
  }
}
