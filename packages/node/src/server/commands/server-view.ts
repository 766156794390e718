/** The server, as connection and server commands see it. Commands never import the classes that implement it. */
import type { AccessView } from "../../engine/commands/views/access-view.ts";
import type { AtRestView } from "../../engine/commands/views/at-rest-view.ts";
import type { AuditView } from "../../engine/commands/views/audit-log-view.ts";
import type { ShutdownView } from "../../engine/commands/views/shutdown-view.ts";
import type { CertificatesView } from "../../engine/commands/views/certificates-view.ts";
import type { CheckupView } from "../../engine/commands/views/checkup-view.ts";
import type { ReplicaView } from "../../engine/commands/views/replica-view.ts";
import type { Consistency } from "../../engine/commands/arguments/consistency-levels.ts";
import type { ClientView } from "../../engine/commands/views/client-view.ts";
import type { OtherNodesView } from "../../engine/commands/views/other-nodes-view.ts";
import type { PubSubView } from "../../engine/commands/views/pubsub-view.ts";
import type { ShardsView } from "../../engine/commands/views/shards-view.ts";
import type { SettingsView } from "../../engine/commands/views/settings-view.ts";
import type { TrackingView } from "../../engine/commands/views/tracking-view.ts";
import type {
  ClientPauseView,
  HotKeysView,
  LatencyDistribution,
  LatencyView,
  SlowLogView,
} from "../../engine/commands/views/monitoring-view.ts";
import type { Sha1 } from "../../engine/commands/views/sha1.ts";

/** The cumulative counters of INFO. */
export interface ServerCounters {
  connectionsReceived: number;
  commandsProcessed: number;
  rejectedConnections: number;
  /** The number of socket reads and writes for clients. */
  reads: number;
  writes: number;
  netInputBytes: number;
  netOutputBytes: number;
  keyspaceHits: number;
  /** The hits that CONFIG RESETSTAT has removed from `keyspaceHits`. */
  keyspaceHitsBeforeReset: number;
  keyspaceMisses: number;
  expiredKeys: number;
  evictedKeys: number;
  errorReplies: number;
  protocolErrors: number;
}

/** Counts of one command since start or CONFIG RESETSTAT (INFO commandstats). */
export interface CommandStatistic {
  readonly name: string;
  readonly calls: number;
  /** For the fastest commands, this is estimated by timing one call in 64. */
  readonly microseconds: number;
  /** The distribution of the timed calls; null if there were none, or `latency-tracking` is off. */
  readonly latency: LatencyDistribution | null;
  /** Calls rejected before they ran, for example for arity, NOAUTH or unavailable writes. */
  readonly rejectedCalls: number;
  /** Calls that ran and replied with an error. */
  readonly failedCalls: number;
}

export interface ServerStatistics {
  readonly instantaneousOperationsPerSecond: number;
  readonly instantaneousInputKilobytesPerSecond: number;
  readonly instantaneousOutputKilobytesPerSecond: number;
  commands(): readonly CommandStatistic[];
  /** Error reply counts, sorted by error code such as "ERR" or "NOAUTH". */
  errors(): readonly (readonly [string, number])[];
  /** CONFIG RESETSTAT. */
  reset(): void;
}

/** TLS on the RESP port. */
export interface TlsView {
  readonly connectedClients: number;
  /** This counter and the following ones count since startup or CONFIG RESETSTAT. */
  readonly handshakes: number;
  readonly handshakeFailures: number;
  /** Returns every possible reason with its count. */
  failuresByReason(): readonly (readonly [reason: string, count: number])[];
  /** Requests refused because they came without TLS (require-tls). */
  readonly plaintextRefusals: number;
  /** Connections closed because their certificate was revoked, expired or lost its trust. */
  readonly certificatesClosed: number;
}

/** Facts from the operating system. They are injected, so that commands do no I/O. */
export interface ProcessFacts {
  readonly processId: number;
  readonly operatingSystem: string;
  readonly architectureBits: number;
  readonly executable: string;
  readonly nodeVersion: string;
  readonly totalSystemBytes: number;
  residentBytes(): number;
  /** Heap and external memory in use. */
  usedBytes(): number;
  cpuMicroseconds(): { readonly user: number; readonly system: number };
}

export interface ServerView {
  readonly startedAtMs: number;
  readonly runId: string;
  readonly counters: ServerCounters;
  readonly statistics: ServerStatistics;
  readonly tls: TlsView;
  readonly slowLog: SlowLogView;
  readonly latency: LatencyView;
  readonly hotKeys: HotKeysView;
  readonly pause: ClientPauseView;
  readonly otherNodes: OtherNodesView;
  readonly process: ProcessFacts;
  /** The highest sample of `used_memory`. */
  readonly peakMemoryBytes: number;
  readonly access: AccessView;
  readonly audit: AuditView;
  /** This node's certificates; empty without TLS. */
  readonly certificates: CertificatesView;
  readonly atRest: AtRestView;
  /** FERRITE.DOCTOR */
  readonly checkup: CheckupView;
  readonly pubsub: PubSubView;
  readonly tracking: TrackingView;
  /** The actual port of the RESP listener, or the TLS port if there is no plaintext one. */
  readonly tcpPort: number;
  /** Without a plaintext port, `client-announce` is the TLS address, including any port mapping. */
  readonly hasPlaintextPort: boolean;
  readonly hasSentinelPort: boolean;
  /** Ferrite's own version. */
  readonly ferriteVersion: string;
  /** The version that INFO and HELLO announce. */
  readonly redisVersion: string;
  /** The consistency level of a new connection, and after RESET. */
  readonly defaultConsistency: Consistency;
  readonly defaultReadBoundMs: number;
  clients(): Iterable<ClientView>;
  clientById(id: number): ClientView | undefined;
  readonly clientCount: number;
  /** The number of clients beyond `maxclients`, in the slots reserved for administrators. */
  readonly reservedClientCount: number;
  /** Returns the error for clients if the node is not ready, as `/readyz` reports it; otherwise null. */
  readinessRefusal(): string | null;
  /** CONFIG GET and SET; see config/. */
  readonly settings: SettingsView;
  readonly replica: ReplicaView;
  readonly shards: ShardsView;
  readonly ending: ShutdownView;
  /** Logs why MODULE LOAD failed. Its error text is fixed for compatibility, and refers to the log. */
  explainModules(): void;
  /** Blocks the whole process (DEBUG SLEEP). */
  blockProcess(milliseconds: number): void;
  /** Returns cryptographically secure random bytes. */
  randomBytes(count: number): Buffer;
  readonly sha1: Sha1;
  nowMs(): number;
  /** Microseconds since the Unix epoch, for TIME. */
  nowMicroseconds(): number;
}
