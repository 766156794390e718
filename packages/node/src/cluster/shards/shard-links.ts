/** What a node needs of the network to reach other shards: mutual TLS in production, and virtual links in the simulator. */
import type { CallOutcome } from "./shards-view.ts";

/** The prefix of a link's errors, which distinguishes them from a node's error replies. */
export const UNREACHABLE = "CLUSTERDOWN cannot reach node";

export interface ShardRequest {
  readonly kind: string;
  /** The sender's shard and its group's cluster ID. */
  readonly shardId: number;
  readonly clusterId: string;
  /** The cluster ID of the intended group; null if the sender does not know it yet. */
  readonly to: string | null;
  readonly body: unknown;
}

/** A node with a certificate from the peer CA for this name, which has proved that it has the cluster token. */
export interface LinkedNode {
  readonly name: string;
  readonly hasJoinToken: boolean;
}

export type RequestHandler = (
  request: ShardRequest,
  from: LinkedNode,
  reply: (outcome: CallOutcome) => void,
) => void;

export interface ShardLinks {
  /**
   * Sends a request at most once, and only to a node whose certificate is for `to.name`. Requests to one node arrive in order, unless
   * they fail. `done` is called exactly once, by the timeout at the latest, and never before `send` returns. The error of a link begins
   * with `UNREACHABLE`.
   */
  send(
    to: { readonly name: string; readonly peerAddress: string },
    request: ShardRequest,
    timeoutMs: number,
    done: (outcome: CallOutcome) => void,
  ): void;
  /** Until this is called, requests are refused. Bytes in a request or reply belong to the receiver. */
  listen(handler: RequestHandler): void;
}
