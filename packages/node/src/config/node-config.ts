/**
 * The settings of one node, after flags, environment, file and defaults were merged and checked (schema.ts).
 * Names on the outside are those of redis.conf where Redis has the setting (`proto-max-bulk-len`), units last.
 */
import type { AuditSettings } from "./audit-config.ts";
import type { OutputBufferLimits } from "./kinds/output-buffer-kind.ts";
import type { CertificateUserRule, TlsProtocol } from "./kinds/tls-kinds.ts";
import type { HostFacts } from "./host-facts.ts";
import type { Seed } from "./seed.ts";
import type { AgreedSettings } from "../engine/commands/agreed-settings.ts";
import type { Consistency } from "../engine/commands/arguments/consistency-levels.ts";

/** The Sentinel ports; null means none. */
export interface SentinelConfig {
  readonly sentinelPort: number | null;
  readonly sentinelTlsPort: number | null;
  readonly sentinelMasterName: string;
}

/** How certificates are used. Which files each port ends up with: tls-files.ts. Paths are absolute, null is none. */
export interface TlsConfig {
  /** tls-port: RESP over TLS; null = none; 0 picks a free one. Default 6380 with a certificate. */
  readonly tlsPort: number | null;
  /** tls-bind; default those of bind. */
  readonly tlsBind: readonly string[];
  readonly tlsBindOptional?: readonly string[];
  readonly tlsCertFile: string | null;
  readonly tlsKeyFile: string | null;
  readonly tlsKeyPassphraseFile: string | null;
  readonly tlsCaCertFile: string | null;
  readonly tlsCaCertDirectory: string | null;
  /** tls-auth-clients, default yes: as soon as there are authorities. */
  readonly tlsAuthClients: "yes" | "no" | "optional";
  /** tls-auth-clients-user, default off */
  readonly tlsAuthClientsUser: CertificateUserField;
  /** tls-auth-clients-user-map: first fit; empty: the name is the user's. */
  readonly tlsAuthClientsUserMap: readonly CertificateUserRule[];
  readonly tlsProtocols: readonly TlsProtocol[];
  /** Empty: our choice. */
  readonly tlsCiphers: string;
  readonly tlsCiphersuites: string;
  readonly tlsPreferServerCiphers: boolean;
  readonly tlsSessionCaching: boolean;
  readonly tlsSessionCacheTimeoutSeconds: number;
  readonly tlsHandshakeTimeoutMs: number;
  /** require-tls (also require_tls), default no */
  readonly requireTls: boolean;
  readonly tlsCrlFile: string | null;
  /** tls-crl-stale, default accept */
  readonly tlsCrlStale: "accept" | "refuse";
  /** tls-close-expired, default yes */
  readonly tlsCloseExpired: boolean;
  /** tls-reload-interval, default 60; 0 = never */
  readonly tlsReloadIntervalSeconds: number;
  /** tls-expiry-warning-days, default 30 7 1 */
  readonly tlsExpiryWarningDays: readonly number[];
  /** http-tls, default no */
  readonly httpTls: boolean;
  readonly peerTlsCertFile: string | null;
  readonly peerTlsKeyFile: string | null;
  readonly peerTlsKeyPassphraseFile: string | null;
  readonly peerTlsCaCertFile: string | null;
  readonly peerTlsCaCertDirectory: string | null;
  readonly peerTlsCrlFile: string | null;
  /** peer-allowed-san; empty: certificates cover the node's name. */
  readonly peerAllowedSan: readonly string[];
}

/** Encryption at rest. Where the key-encryption key is: exactly one of file, key and Vault. Paths are absolute. */
export interface AtRestConfig {
  /** at-rest-encryption, default no */
  readonly atRestEncryption: boolean;
  readonly atRestKeyFile: string | null;
  /** at-rest-key: the key itself; empty = none. Secret. */
  readonly atRestKey: string;
  /** at-rest-vault-address: without a slash at its end. */
  readonly atRestVaultAddress: string | null;
  readonly atRestVaultTransitKey: string;
  /** at-rest-vault-mount, default transit */
  readonly atRestVaultMount: string;
  readonly atRestVaultTokenFile: string | null;
  readonly atRestVaultNamespace: string;
  readonly atRestVaultCaCertFile: string | null;
  /** at-rest-vault-timeout-ms, default 5000 */
  readonly atRestVaultTimeoutMs: number;
  /** at-rest-vault-wait-ms, default 30000 */
  readonly atRestVaultWaitMs: number;
}

export interface SettingsOrigin {
  /** The file, absolute; null: there was none. */
  readonly file: string | null;
  /** Of it and those that it includes, as they were read. */
  readonly filesWithSecrets: readonly string[];
  readonly host: HostFacts;
}

/** A line `user <name> <rules>` of the file of settings: one of the first users of a new cluster. Holds secrets. */
export interface UserLine {
  readonly name: string;
  readonly rules: readonly string[];
  /** The file and line, for errors. */
  readonly source: string;
}

/** `rename-command`: clients of this node call `from` by `to`, or not at all when that is empty. */
export interface RenamedCommand {
  readonly from: string;
  readonly to: string;
  readonly source: string;
}

/** The name in a client's certificate that is its user. */
export type CertificateUserField = "off" | "CN" | "SAN-URI" | "SAN-DNS" | "SAN-EMAIL";

/** SLOWLOG, LATENCY and DEBUG. */
export interface WatchingConfig {
  /** slowlog-log-slower-than, default 10000; -1: nothing is logged. */
  readonly slowLogMicroseconds: number;
  /** slowlog-max-len, default 128 */
  readonly slowLogLengthMax: number;
  /** latency-monitor-threshold, default 0: off */
  readonly latencyThresholdMs: number;
  /** latency-tracking, default yes */
  readonly latencyTracking: boolean;
  /** latency-tracking-info-percentiles, default 50 99 99.9 */
  readonly latencyPercentiles: readonly number[];
  /** enable-debug-command, default no */
  readonly debugCommand: "no" | "yes" | "local";
}

export interface NodeConfig
  extends
    AuditSettings,
    TlsConfig,
    SentinelConfig,
    AtRestConfig,
    Omit<AgreedSettings, "keyspaceEvents">,
    WatchingConfig {
  /** How the settings were read: CONFIG SET and CONFIG REWRITE read and write them in the same way. */
  readonly origin?: SettingsOrigin;
  readonly firstUsers?: readonly UserLine[];
  readonly renamedCommands?: readonly RenamedCommand[];
  /** node-name: unique in the cluster, covered by the node's certificate. */
  readonly nodeName: string;
  /** dir */
  readonly dataDir: string;
  /** shutdown-delay-ms: served on after a wish to stop, no longer ready. Default 0 */
  readonly shutdownDelayMs: number;
  /** bind: interfaces of the RESP listener; default 127.0.0.1 and ::1. */
  readonly bind: readonly string[];
  /** Those of `bind` that this machine may lack (Redis' `-::1`): failing to listen there is no error. */
  readonly bindOptional?: readonly string[];
  /** port: RESP, default 6379; null = none, written `0`; 0 picks a free one, written `auto`. */
  readonly port: number | null;
  /** peer-bind; null: the own address, see cluster/transport/listen-address.ts. */
  readonly peerBind: string | null;
  /** peer-port: default port + 10000; null = none, 0 picks a free one. Unused without peers. */
  readonly peerPort: number | null;
  /** peer-announce host:port that other nodes dial; default peer-bind:peer-port. */
  readonly peerAnnounce: string;
  /** client-announce host:port told to clients (CLUSTER NODES, INFO); default bind[0]:port. */
  readonly clientAnnounce: string;
  /** peers: the other members of the cluster to form; empty = a cluster of one. `name=host:port,...` */
  readonly peers: readonly { readonly name: string; readonly address: string }[];
  /** cluster-token: nodes form a cluster only with those that have the same; empty is a token too. */
  readonly clusterToken: string;
  /** seeds: where members are found, besides peers. */
  readonly seeds: readonly Seed[];
  /** seeds-file: more of them; absolute, null is none. */
  readonly seedsFile: string | null;
  /** seeds-dns-servers; empty: the system's. */
  readonly seedsDnsServers: readonly string[];
  /** expected-members: who forms the cluster, by number or by name; null: see founders.ts. */
  readonly expectedMembers: number | readonly string[] | null;
  /** join-token: whoever has it is let in; empty = none. Secret. */
  readonly joinToken: string;
  /** shard-id; 0 is the first shard, or an unsharded cluster. */
  readonly shardId: number;
  /** first-shard: where a group with another shard-id asks to join. */
  readonly firstShard: readonly { readonly name: string; readonly address: string }[];
  /** first-shard-file: more such nodes, read while the node runs. */
  readonly firstShardFile: string | null;
  /** shards: among how many shards the first one divides the slots. */
  readonly shards: number;
  /** gossip-port, TCP and UDP; null = none, 0 picks a free one, "derived": 7946, or a free one where that is taken. */
  readonly gossipPort: number | null | "derived";
  /** gossip-announce host:port; null: the host of peerAnnounce and the port that is listened on. */
  readonly gossipAnnounce: string | null;
  /** http-bind, http-port (default 8080); null = none, 0 picks a free one */
  readonly httpBind: string;
  readonly httpPort: number | null;
  /** answers-port; null = none, 0 picks a free one */
  readonly answersPort: number | null;
  /** http-connections-max */
  readonly httpConnectionsMax: number;
  /** auth-token: may do everything over HTTP; empty = none. Secret. */
  readonly authToken: string;
  /** auth-token-file: absolute path; null = none. */
  readonly authTokenFile: string | null;

  /** requirepass: password of the default user; empty = none. */
  readonly requirepass: string;
  /** protected-mode, default yes: without any password only clients on this machine are served. */
  readonly protectedMode: boolean;
  /** maxclients, default 10000 */
  readonly maxClients: number;
  /** maxclients-reserved, default 5 from this machine and 5 from elsewhere */
  readonly maxClientsReserved: number;
  /** timeout: seconds of idling before a client is closed, 0 = never. */
  readonly idleTimeoutSeconds: number;
  /** cut-off-client-timeout-ms, 0 = never. */
  readonly cutOffClientTimeoutMs: number;
  /** tcp-keepalive seconds, default 300 */
  readonly tcpKeepaliveSeconds: number;
  /** proto-max-bulk-len, default 64 MiB (one write must fit in one log batch). */
  readonly protoMaxBulkBytes: number;
  /** client-query-buffer-limit, default 256 MiB */
  readonly clientQueryBufferBytesMax: number;
  /** client-output-buffer-limit for normal clients: bytes that may wait for a client that does not read; default 256 MiB. */
  readonly clientOutputBufferBytesMax: number;
  /** Its soft limit: more than these for longer than the seconds. 0 or absent: none. */
  readonly clientOutputBufferSoftBytes?: number;
  readonly clientOutputBufferSoftSeconds?: number;
  /** The same for subscribers (default 32 MiB, 8 MiB for 60 s); and what was said of replicas, of which there are none. */
  readonly otherOutputBufferLimits?: OutputBufferLimits;
  /** notify-keyspace-events: bits of engine/commands/key-event.ts; default 0, none */
  readonly notifyKeyspaceEvents: number;
  /** tracking-table-max-keys, default 1000000; 0 = no limit */
  readonly trackingKeysMax: number;
  /** maxmemory bytes, 0 = no limit; what happens there says maxmemory-policy. */
  readonly maxMemoryBytes: number;
  /** maxmemory-samples, default 5 */
  readonly maxMemorySamples: number;
  /** lfu-log-factor, default 10 */
  readonly lfuLogFactor: number;
  /** lfu-decay-time in minutes, default 1 */
  readonly lfuDecayMinutes: number;
  /** announce-redis-version */
  readonly announcedRedisVersion: string;

  /** unixsocket: absolute path; null = none. */
  readonly unixSocket: string | null;
  /** unixsocketperm, default 0o700 */
  readonly unixSocketPermissions: number;
  /** unauthenticated-clients-max, default 1000 */
  readonly unauthenticatedClientsMax: number;
  /** unauthenticated-clients-per-address-max, default 500 */
  readonly unauthenticatedClientsPerAddressMax: number;
  /** auth-timeout-ms, default 10000; 0 = no deadline */
  readonly authTimeoutMs: number;
  /** auth-throttle, default yes */
  readonly authThrottle: boolean;
  /** auth-throttle-max-delay-ms, default 10000 */
  readonly authThrottleMaxDelayMs: number;
  /** auth-queue-max: jobs waiting in each lane of the hashing thread, default 256 */
  readonly authQueueMax: number;
  /** auth-cache-entries, default 10000 */
  readonly authCacheEntriesMax: number;
  /** password-hash-iterations, default 600000 */
  readonly passwordHashIterations: number;
  /** aclfile: absolute path; null = acl.conf in the data directory. */
  readonly aclFile: string | null;
  /** acl-new-commands, default allow; see SettingsView.show for what the cluster says. */
  readonly aclNewCommands: "allow" | "deny";
  /** acl-auto-save, default no: ACL SAVE after every change of users. */
  readonly aclAutoSave: boolean;
  /** acllog-max-len, default 128 */
  readonly aclLogEntriesMax: number;
  /** acl-max-staleness-ms, default 10000 */
  readonly aclMaxStalenessMs: number;

  /** read-consistency, default auto */
  readonly readConsistency: Consistency | "auto";
  /** read-bound-ms, default 1000 */
  readonly readBoundMs: number;
  /** lease-reads, default auto */
  readonly leaseReads: boolean | "auto";
  /** lease-delay-max-ms, default 5 */
  readonly leaseDelayMsMax: number;
  /** replica-serve-stale-data, default yes */
  readonly replicaServeStaleData: boolean;
  /** replica-max-staleness-ms, default 10000 */
  readonly replicaMaxStalenessMs: number;

  /** heartbeat-interval-ms, default 50 */
  readonly heartbeatIntervalMs: number;
  /** election-timeout-ms: minimum; each wait is drawn from [t, 2t). Default 500 */
  readonly electionTimeoutMs: number;
  /** disk-stall-timeout-ms: a leader whose disk does not finish a write within it hands over. Default 0: the election timeout */
  readonly diskStallTimeoutMs: number;
  /** member-join: who may become a member: those that were invited, or every node of the token and authority. Default invited */
  readonly memberJoin: "invited" | "auto";
  /** member-priority: how readily this node leads, 0 to 100. Default 50 */
  readonly memberPriority: number;
  /** No setting: for tests of a keyspace that is full. See KeyspaceOptions. */
  readonly keyspaceChunksMax?: number;
  /** state-check-interval-ms: how often the members compare their states. Default 600000; 0: never by itself */
  readonly stateCheckIntervalMs: number;
  /** proposal-timeout-ms: a write without an outcome by then is answered with an error. Default 10000 */
  readonly proposalTimeoutMs: number;
  /** proposal-queue-bytes: writes of this node on their way; beyond it new ones are refused. Default 64 MiB */
  readonly proposalQueueBytesMax: number;
  /** log-segment-bytes, default 64 MiB */
  readonly logSegmentBytes: number;
  /** repair-damaged-disk, default yes: damaged files are put aside, and what is missing comes from the other nodes. */
  readonly repairDamagedDisk: boolean;
  /** snapshot-log-bytes: log written since the last snapshot that starts the next one. Default 64 MiB */
  readonly snapshotLogBytes: number;
  /** log-cache-bytes: log entries kept in memory. Default 64 MiB */
  readonly logCacheBytesMax: number;
  /** peer-frame-bytes-max, default 80 MiB */
  readonly peerFrameBytesMax: number;

  /** loglevel: trace debug info (Redis: verbose, notice) warn error */
  readonly logLevel: "trace" | "debug" | "info" | "warn" | "error";
  /** log-format: pretty on a terminal, else json */
  readonly logFormat: "pretty" | "json";
}
