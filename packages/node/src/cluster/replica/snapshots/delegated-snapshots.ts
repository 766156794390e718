/**
 * Combines the three roles in a follower-served snapshot transfer: leader (snapshot-sources.ts), source (snapshot-server.ts) and receiver
 * (snapshot-fetcher.ts).
 */
import type { NodeId, RaftCoreApi } from "@ferrite/raft";
import { SnapshotFetcher, type SnapshotFetcherPorts } from "./snapshot-fetcher.ts";
import { SnapshotServer, type SnapshotServerPorts } from "./snapshot-server.ts";
import { SnapshotSources, type SnapshotSourcesPorts } from "./snapshot-sources.ts";
import type { DelegatedChunk, DelegationMessage } from "../transport.ts";

type DelegatedSnapshotsPorts = SnapshotSourcesPorts & SnapshotServerPorts & SnapshotFetcherPorts;

export class DelegatedSnapshots {
  readonly #core: RaftCoreApi;
  readonly sources: SnapshotSources;
  readonly server: SnapshotServer;
  readonly #fetcher: SnapshotFetcher;

  constructor(ports: DelegatedSnapshotsPorts, firstRequestId: number) {
    this.#core = ports.core;
    this.sources = new SnapshotSources(ports, firstRequestId);
    this.server = new SnapshotServer(ports);
    this.#fetcher = new SnapshotFetcher(ports, firstRequestId);
  }

  /** Leader only. Announces a chunk of a follower's snapshot to its receiver. */
  announce(chunk: DelegatedChunk): void {
    if (!this.sources.announce(chunk)) this.#core.snapshotUnavailable(chunk.to);
  }

  receive(from: NodeId, payload: DelegationMessage): void {
    switch (payload.kind) {
      case "snapshotAsk":
        return this.server.asked(from, payload);
      case "snapshotOffer":
        return this.sources.answered(from, payload);
      case "chunkNotice":
        return this.#fetcher.announced(payload.chunk);
      case "chunkRead":
        return this.server.read(from, payload);
      case "chunkBytes":
        return this.#fetcher.answered(from, payload);
    }
  }

  disconnected(peer: NodeId): void {
    this.#fetcher.disconnected(peer);
    for (const to of this.sources.disconnected(peer)) this.#core.snapshotUnavailable(to);
  }
}
