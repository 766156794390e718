/** What connection and server commands may see and do. The server implements it; commands never see its classes. */
import type { AccessView } from "./access-view.ts";
import type { AtRestView } from "./at-rest-view.ts";
import type { AuditView } from "./audit-log-view.ts";
import type { EndingView } from "./ending-view.ts";
import type { CertificatesView } from "./certificates-view.ts";
import type { CheckupView } from "./checkup-view.ts";
import type { ReplicaView } from "./replica-view.ts";
import type { Consistency } from "../arguments/consistency-levels.ts";
import type { ClientView } from "./client-view.ts";
import type { PubSubView } from "./pubsub-view.ts";
import type { ShardsView } from "./shards-view.ts";
import type { SettingsView } from "./settings-view.ts";
import type { TrackingView } from "./tracking-view.ts";
import type {
  ClientPauseView,
  LatencyDistribution,
  LatencyView,
  SlowLogView,
} from "./watching-view.ts";
import type { Sha1 } from "./sha1.ts";

/** A running number of everything INFO counts. */
export interface ServerCounters {
  connectionsReceived: number;
  commandsProcessed: number;
  rejectedConnections: number;
  /** Times that something was read from a client, and that replies were handed to a socket. */
  reads: number;
  writes: number;
  netInputBytes: number;
  netOutputBytes: number;
  keyspaceHits: number;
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
  /** Those of the shortest commands are estimated from one timed call in 64. */
  readonly microseconds: number;
  /** Of the calls that were timed; null without any, or with latency-tracking off. */
  readonly latency: LatencyDistribution | null;
  /** Refused before running: arity, NOAUTH, unable to take writes. */
  readonly rejectedCalls: number;
  /** Answered with an error by the command itself. */
  readonly failedCalls: number;
}

export interface ServerStatistics {
  readonly instantaneousOperationsPerSecond: number;
  readonly instantaneousInputKilobytesPerSecond: number;
  readonly instantaneousOutputKilobytesPerSecond: number;
  commands(): readonly CommandStatistic[];
  /** Error replies by their code word ("ERR", "NOAUTH"), sorted by it. */
  errors(): readonly (readonly [string, number])[];
  /** CONFIG RESETSTAT. */
  reset(): void;
}

/** TLS on the RESP port. */
export interface TlsView {
  readonly connectedClients: number;
  /** Done since the start or CONFIG RESETSTAT, as the next ones. */
  readonly handshakes: number;
  readonly handshakeFailures: number;
  /** Every reason there is with its count. */
  failuresByReason(): readonly (readonly [reason: string, count: number])[];
  /** Requests refused because they came without TLS (require-tls). */
  readonly plaintextRefusals: number;
  /** Connections closed because their certificate was revoked, expired or is not trusted any more. */
  readonly certificatesClosed: number;
}

/** What only the operating system knows; read at the rim, so that commands stay pure. */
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
  /** The most `usedBytes` has ever said. */
  peakUsedBytes(): number;
  cpuUserSeconds(): number;
  cpuSystemSeconds(): number;
}

export interface ServerView {
  readonly startedAtMs: number;
  readonly runId: string;
  readonly counters: ServerCounters;
  readonly statistics: ServerStatistics;
  readonly tls: TlsView;
  readonly slowLog: SlowLogView;
  readonly latency: LatencyView;
  readonly pause: ClientPauseView;
  readonly process: ProcessFacts;
  readonly access: AccessView;
  readonly audit: AuditView;
  /** Of this node; none without TLS. */
  readonly certificates: CertificatesView;
  readonly atRest: AtRestView;
  /** FERRITE.DOCTOR */
  readonly checkup: CheckupView;
  readonly pubsub: PubSubView;
  readonly tracking: TrackingView;
  /** The port of the RESP listener, also when it was chosen by the system; that for TLS when there is no other. */
  readonly tcpPort: number;
  /** Ferrite's own version. */
  readonly ferriteVersion: string;
  /** What INFO and HELLO say. */
  readonly redisVersion: string;
  /** What a new connection starts with and RESET returns to. */
  readonly defaultConsistency: Consistency;
  readonly defaultReadBoundMs: number;
  clients(): Iterable<ClientView>;
  clientById(id: number): ClientView | undefined;
  readonly clientCount: number;
  /** Of those, clients beyond maxclients on places that are kept for administrators. */
  readonly reservedClientCount: number;
  /** Why this node should get no clients now, as an error for them, or null: what /readyz says. */
  readinessRefusal(): string | null;
  /** CONFIG GET and SET; see config/. */
  readonly settings: SettingsView;
  readonly replica: ReplicaView;
  readonly shards: ShardsView;
  readonly ending: EndingView;
  /** Says in the node's log why MODULE LOAD failed: the error, which clients know word by word, refers to it. */
  explainModules(): void;
  /** Stops the whole process for so long (DEBUG SLEEP). */
  standStill(milliseconds: number): void;
  /** From the system's generator, for what must not be guessed. */
  randomBytes(count: number): Buffer;
  readonly sha1: Sha1;
  nowMs(): number;
  /** Microseconds since the Unix epoch, for TIME. */
  nowMicroseconds(): number;
}
