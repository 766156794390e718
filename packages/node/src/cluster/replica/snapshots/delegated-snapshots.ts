/**
 * Combines the three roles in a follower-served snapshot transfer: leader (snapshot-sources.ts), source (snapshot-server.ts) and receiver
 * (snapshot-fetcher.ts).
 */
import type { Index, NodeId, RaftCoreApi, SnapshotChunk, SnapshotMeta } from "@ferrite/raft";
import type { SnapshotStore } from "@ferrite/storage";
import { SnapshotFetcher } from "./snapshot-fetcher.ts";
import { SnapshotServer } from "./snapshot-server.ts";
import {
  SnapshotSources,
  type DelegatedSnapshot,
  type WantedDelegation,
} from "./snapshot-sources.ts";
import type { DelegatedChunk, PeerPayload, DelegationMessage } from "../transport.ts";

export interface DelegatedSnapshotsPorts {
  readonly core: RaftCoreApi;
  readonly store: Pick<SnapshotStore, "read">;
  readonly incarnation: number;
  readonly electionTimeoutMs: number;
  /** Must differ at every start, so that replies to an earlier process are ignored. */
  readonly firstRequestId: number;
  monotonicMs(): number;
  connected(peer: NodeId): boolean;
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

export class DelegatedSnapshots {
  readonly #core: RaftCoreApi;
  readonly #sources: SnapshotSources;
  readonly #server: SnapshotServer;
  readonly #fetcher: SnapshotFetcher;

  constructor(ports: DelegatedSnapshotsPorts) {
    this.#core = ports.core;
    this.#sources = new SnapshotSources(ports, ports.firstRequestId);
    this.#server = new SnapshotServer(ports);
    this.#fetcher = new SnapshotFetcher(ports, ports.firstRequestId);
  }

  get servedBytes(): number {
    return this.#server.servedBytes;
  }

  /** Leader only. Finds a follower that can serve a snapshot. */
  find(wanted: WantedDelegation, done: (lent: DelegatedSnapshot | null) => void): void {
    this.#sources.find(wanted, done);
  }

  /** Leader only. Announces a chunk of a follower's snapshot to its receiver. */
  announce(chunk: DelegatedChunk): void {
    if (!this.#sources.announce(chunk)) this.#core.snapshotUnavailable(chunk.to);
  }

  receive(from: NodeId, payload: DelegationMessage): void {
    switch (payload.kind) {
      case "snapshotAsk":
        return this.#server.asked(from, payload);
      case "snapshotOffer":
        return this.#sources.answered(from, payload);
      case "chunkNotice":
        return this.#fetcher.announced(payload.chunk);
      case "chunkRead":
        return this.#server.read(from, payload);
      case "chunkBytes":
        return this.#fetcher.answered(from, payload);
    }
  }

  tick(): void {
    this.#sources.tick();
  }

  disconnected(peer: NodeId): void {
    this.#fetcher.disconnected(peer);
    for (const to of this.#sources.disconnected(peer)) this.#core.snapshotUnavailable(to);
  }

  leaderChanged(): void {
    this.#sources.leaderChanged();
  }
}
