/** The options and the handle of `startNode`. */
import type { Logger } from "pino";
import type { NodeConfig } from "../../config/node-config.ts";
import type { ReplicaView } from "../../cluster/replica/replica-view.ts";
import type { ShardRecord } from "../../engine/shards/shard-state.ts";

export interface StartNodeOptions {
  readonly config: NodeConfig;
  /** By default, nothing is logged. */
  readonly logger?: Logger;
  /** Aborts the wait for the other nodes of a new cluster; `startNode` then rejects. */
  readonly signal?: AbortSignal;
  /**
   * Receives the current startup step, such as "restoring the snapshot: 41 %", at most once a second within a step.
   * Receives null when the local steps are finished.
   */
  readonly onProgress?: (problem: string | null) => void;
  /** Set if nothing else runs in this process. The node then collects garbage when it is idle. Default: false. */
  readonly ownsProcess?: boolean;
}

/** The bound addresses, as host:port. */
export interface NodeAddresses {
  readonly resp: readonly string[];
  /** RESP over TLS; empty without a certificate or when it is off. */
  readonly tls: readonly string[];
  /** Null if the peer port is not open. */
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
  /** Null if clients are served; otherwise the error that PING returns. */
  notReady(): string | null;
  /** The result of `/livez`: why the process should be restarted, or null. Takes up to 10 s if the node hangs. */
  livenessProblem(): Promise<string | null>;
  /**
   * Reloads the certificates and the key-encryption key, as SIGHUP does. Invalid files are logged, and the old ones
   * stay in use.
   */
  reloadCertificates(): Promise<void>;
  /**
   * Reports not ready, keeps serving for `shutdownDelayMs`, transfers leadership, finishes pending requests and writes,
   * and closes. Safe to call twice.
   */
  stop(): Promise<void>;
  /**
   * Resolves when the node has stopped: with the error that stopped it or kept a component from closing, or else with
   * null.
   */
  readonly stopped: Promise<Error | null>;
}
