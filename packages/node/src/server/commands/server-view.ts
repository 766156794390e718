/** The server, as connection and server commands see it. */
import type { User } from "@ferrite/acl";
import type { UserAccount } from "../monitoring/user-accounts.ts";
import type { AccessService } from "../../security/authorization/access-service.ts";
import type { AtRestView } from "../../security/encryption-at-rest/at-rest-view.ts";
import type { AuditView } from "../../security/audit/audit-log-view.ts";
import type { CheckupView } from "./checkup-view.ts";
import type { ClientPorts } from "../../cluster/transport/codec/hello.ts";
import type { MisdirectedClients } from "../monitoring/misdirected-clients.ts";
import type { MemberView, ReplicaView } from "../../cluster/replica/replica-view.ts";
import type { Consistency } from "../../engine/commands/arguments/consistency-levels.ts";
import type { ClientView } from "../../security/client/client-view.ts";
import type { OtherNodes } from "../pubsub/other-nodes.ts";
import type { RemoteClients } from "../pubsub/remote-clients.ts";
import type { PubSub } from "../pubsub/pubsub.ts";
import type { ShardsView } from "../../cluster/shards/shards-view.ts";
import type { SettingsView } from "../../config/settings-view.ts";
import type { Tracking } from "../tracking/tracking.ts";
import type { ClientPause } from "../monitoring/client-pause.ts";
import type { Sha1 } from "../../engine/commands/digest.ts";
import type { CredentialHealth } from "../../platform/tls/live-credentials.ts";
import type { ProcessFacts } from "../monitoring/process-facts.ts";
import type { ServerCounters, Statistics } from "../monitoring/statistics.ts";
import type { TlsStatistics } from "../monitoring/tls-statistics.ts";
import type { CommandWatch } from "../monitoring/command-watch.ts";

/** Lets SHUTDOWN stop the node. */
export interface ShutdownView {
  /**
   * The node keeps serving for `shutdown-delay-ms`, unless `isNow`. `cancelled` is called if the shutdown does not
   * happen.
   */
  begin(how: { readonly isNow: boolean }, cancelled: () => void): void;
  /** Returns false if no shutdown is pending, or it is too late to cancel. */
  cancel(): boolean;
}

/** For a server that runs without a node. */
export const NO_SHUTDOWN: ShutdownView = {
  begin: (_how, cancelled) => cancelled(),
  cancel: () => false,
};

/** The health of all certificates that this node uses. */
export interface CertificatesView {
  health(): readonly CredentialHealth[];
}

export interface ServerView {
  readonly startedAtMs: number;
  readonly runId: string;
  readonly counters: ServerCounters;
  readonly statistics: Statistics;
  readonly tls: TlsStatistics;
  readonly watch: CommandWatch;
  readonly pause: Pick<ClientPause<object>, "begin" | "end">;
  readonly otherNodes: OtherNodes;
  readonly remoteClients: RemoteClients;
  readonly process: ProcessFacts;
  /** The highest sample of `used_memory`. */
  readonly peakMemoryBytes: number;
  readonly access: AccessService;
  readonly audit: AuditView;
  /** This node's certificates; empty without TLS. */
  readonly certificates: CertificatesView;
  readonly atRest: AtRestView;
  /** FERRITE.DOCTOR */
  readonly checkup: CheckupView;
  readonly pubsub: PubSub;
  readonly tracking: Tracking;
  /** The actual port of the RESP listener, or the TLS port if there is no plaintext one. */
  readonly tcpPort: number;
  /** Without a plaintext port, `client-announce` is the TLS address, including any port mapping. */
  readonly hasPlaintextPort: boolean;
  readonly hasSentinelPort: boolean;
  /** The setting `announce-cluster-mode`. */
  readonly announcesClusterMode: boolean;
  /** The ports for cluster clients of a member, by default of this node. */
  clusterPortsOf(member?: Pick<MemberView, "name" | "isSelf">): ClientPorts;
  readonly misdirectedClients: MisdirectedClients;
  /** Ferrite's own version. */
  readonly ferriteVersion: string;
  /** The version that INFO and HELLO announce. */
  readonly redisVersion: string;
  /** The consistency level of a new connection, and after RESET. */
  readonly defaultConsistency: Consistency;
  readonly defaultReadBoundMs: number;
  clients(): Iterable<ClientView>;
  clientById(id: number): ClientView | undefined;
  /** Whether the client's user may run this command now. */
  allows(client: ClientView, command: string): boolean;
  userOf(client: ClientView): User | undefined;
  /** The users that have used this node, with current totals. */
  userAccounts(): readonly UserAccount[];
  /** The error that every write gets now if it needs memory, or null. */
  memoryRefusal(): string | null;
  readonly clientCount: number;
  /** The number of clients beyond `maxclients`, in the slots reserved for administrators. */
  readonly reservedClientCount: number;
  /** Returns the error for clients if the node is not ready, as `/readyz` reports it; otherwise null. */
  readinessRefusal(): string | null;
  /** CONFIG GET and SET; see config/. */
  readonly settings: SettingsView;
  /** The limit that this node enforces, which may be below the cluster's `maxmemory`. 0 means no limit. */
  dataLimitBytes(): number;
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
  /** Microseconds since the Unix epoch, by the clock of this node. */
  nowMicroseconds(): number;
  /** The cluster's time, which rises with every call. */
  clusterMicroseconds(): number;
}
