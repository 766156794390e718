/** Fetches the chunks that the leader announces from the follower that serves the snapshot (snapshot-sources.ts). */
import type { NodeId, SnapshotChunk } from "@ferrite/raft";
import type { DelegatedChunk, PeerPayload } from "../transport.ts";

/** The limit on outstanding chunk requests. Beyond it the oldest is dropped, and the leader announces it again. */
export const WANTED_MAX = 16;
/** In election timeouts. A chunk that is announced again within this time is not requested again. */
const ASK_AGAIN_TIMEOUTS = 0.5;

type Bytes = Extract<PeerPayload, { readonly kind: "chunkBytes" }>;

export interface SnapshotFetcherPorts {
  readonly electionTimeoutMs: number;
  monotonicMs(): number;
  send(to: NodeId, payload: PeerPayload): boolean;
  /** Delivers the fetched chunk as if the leader had sent it. */
  received(chunk: SnapshotChunk): void;
}

export class SnapshotFetcher {
  readonly #ports: SnapshotFetcherPorts;
  /** By request ID, oldest first. */
  readonly #wanted: Map<number, { readonly chunk: DelegatedChunk; readonly askedAtMs: number }> =
    new Map();
  #nextRequestId: number;

  constructor(ports: SnapshotFetcherPorts, firstRequestId: number) {
    this.#ports = ports;
    this.#nextRequestId = firstRequestId;
  }

  /** Handles the leader's announcement of a chunk. */
  announced(chunk: DelegatedChunk): void {
    const nowMs = this.#ports.monotonicMs();
    const known = [...this.#wanted].find(([, wanted]) => isSame(wanted.chunk, chunk));
    const askedAgoMs = nowMs - (known?.[1].askedAtMs ?? -Infinity);
    if (askedAgoMs < ASK_AGAIN_TIMEOUTS * this.#ports.electionTimeoutMs) return;
    const { source, meta, offsetBytes, lengthBytes } = chunk;
    // A retry reuses the request ID, so that a reply still in flight is accepted.
    const requestId = known?.[0] ?? this.#nextRequestId++;
    const { incarnation } = source;
    const range = { index: meta.index, offsetBytes, lengthBytes };
    // If the request cannot be sent, the leader announces the chunk again or switches to another source.
    if (!this.#ports.send(source.node, { kind: "chunkRead", requestId, incarnation, ...range }))
      return;
    this.#wanted.set(requestId, { chunk, askedAtMs: nowMs });
    const [oldest] = this.#wanted.keys();
    if (this.#wanted.size > WANTED_MAX) this.#wanted.delete(oldest);
  }

  /** Handles a source's reply. An incomplete reply is ignored, and the leader notices the lack of progress. */
  answered(from: NodeId, { requestId, data }: Bytes): void {
    const chunk = this.#wanted.get(requestId)?.chunk;
    if (chunk === undefined || chunk.source.node !== from) return;
    this.#wanted.delete(requestId);
    if (data.length === chunk.lengthBytes) this.#ports.received({ ...chunk, data });
  }

  /** Forgets the requests to this peer, which may have been lost. */
  disconnected(peer: NodeId): void {
    for (const [requestId, { chunk }] of this.#wanted) {
      if (chunk.source.node === peer) this.#wanted.delete(requestId);
    }
  }
}

function isSame(one: DelegatedChunk, other: DelegatedChunk): boolean {
  return (
    one.term === other.term &&
    one.from === other.from &&
    one.source.node === other.source.node &&
    one.source.incarnation === other.source.incarnation &&
    one.meta.index === other.meta.index &&
    one.offsetBytes === other.offsetBytes
  );
}
