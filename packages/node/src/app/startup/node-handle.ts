/** What a program that embeds a node holds in its hands. */
import type { Logger } from "pino";
import type { NodeConfig } from "../../config/node-config.ts";
import type { ReplicaView } from "../../engine/commands/views/replica-view.ts";
import type { ShardRecord } from "../../engine/shards/shard-state.ts";

export interface StartNodeOptions {
  readonly config: NodeConfig;
  /** Default: says nothing. */
  readonly logger?: Logger;
  /** Ends the waiting for the other nodes of a new cluster: `startNode` then rejects. */
  readonly signal?: AbortSignal;
  /**
   * Hears what the start is busy with, like "restoring the snapshot: 41 %", at most once a second; null when nothing is left
   * but to wait for other nodes, or to serve.
   */
  readonly onProgress?: (problem: string | null) => void;
  /** Nothing else runs in this process, so the node may have its garbage collected when it rests. Default: false. */
  readonly ownsProcess?: boolean;
}

/** Where a node listens, as host:port with the ports that were really bound. */
export interface NodeAddresses {
  readonly resp: readonly string[];
  /** RESP over TLS; empty without a certificate or when it is off. */
  readonly tls: readonly string[];
  /** Null in a cluster of one. */
  readonly peer: string | null;
  /** Null when HTTP is off. */
  readonly http: string | null;
}

export interface NodeHandle {
  readonly nodeId: string;
  readonly clusterId: string;
  readonly addresses: NodeAddresses;
  readonly replica: ReplicaView;
  /** The slot map and this shard's own slots, as far as this node has applied them. Null unless it is in a sharded cluster. */
  shardRecord(): ShardRecord | null;
  /** Null when clients are served; otherwise what PING is answered. */
  notReady(): string | null;
  /** What `/livez` says: why the process should be started again, or null. Takes up to 10 s when it hangs. */
  livenessProblem(): Promise<string | null>;
  /**
   * Reads the files of certificates and the key-encryption key again, as SIGHUP asks for. What is wrong with them is
   * logged, and the old ones stay.
   */
  reloadCertificates(): Promise<void>;
  /**
   * Is no longer ready, serves on for `shutdownDelayMs`, hands leadership over, answers what is under way, writes what is
   * left and closes. Safe to call twice.
   */
  stop(): Promise<void>;
  /** Resolves once the node has ended: with the error that ended it or kept a part of it from closing, or with null after `stop`. */
  readonly stopped: Promise<Error | null>;
}
