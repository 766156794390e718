/** A RespServer on a free port with a fake replica behind it. */
import type { ShardsView } from "../../../../src/cluster/shards/shards-view.ts";
import type { ConnectionOptions } from "node:tls";
import { onTestFinished } from "vitest";
import { requirepassRules } from "../../../../src/security/authorization/access-service.ts";
import { defaultAgreedSettings } from "../../../../src/engine/commands/agreed-settings.ts";
import { createCommandTable } from "../../../../src/server/commands/all-commands.ts";
import type { CertificatesView } from "../../../../src/server/commands/server-view.ts";
import type { ElementIndex } from "../../../../src/search/vector-set-index/element-index.ts";
import type { LiveCredentials } from "../../../../src/platform/tls/live-credentials.ts";
import type { NodeConfig } from "../../../../src/config/node-config.ts";
import type { EarlyLogins } from "../../../../src/security/authorization/early-logins.ts";
import { Readiness } from "../../../../src/cluster/replica/readiness.ts";
import type {
  HostOptions,
  ServerClock,
} from "../../../../src/server/redis/client/connection-host.ts";
import type { SettingsView } from "../../../../src/config/settings-view.ts";
import type { PubSubTransport } from "../../../../src/server/pubsub/peer-questions.ts";
import type { ConnectionLimits } from "../../../../src/server/redis/limits.ts";
import { RespServer } from "../../../../src/server/redis/server.ts";
import { FakeReplica } from "./fake-replica.ts";
import { RawClient } from "./raw-client.ts";
import { testAccess, type TestAccess } from "./test-access.ts";
import { collectingLogger } from "./test-logger.ts";

const MEBIBYTE = 1024 * 1024;

export interface TestServerOptions {
  readonly earlyLogins?: EarlyLogins;
  readonly config?: Partial<NodeConfig>;
  readonly limits?: Partial<ConnectionLimits>;
  readonly staticReads?: boolean;
  readonly settings?: Partial<SettingsView>;
  /** Enables TLS on a free port. The clock then starts at the real time, because OpenSSL checks certificates against that. */
  readonly credentials?: LiveCredentials;
  /** The certificates that INFO and FERRITE.STATUS show. */
  readonly certificates?: CertificatesView;
  /** Creates the nearest-neighbour index for large vector sets. */
  readonly elementsOf?: (state: FakeReplica) => ElementIndex;
  /** The Pub/Sub transport to other nodes. */
  readonly messages?: PubSubTransport;
  readonly shards?: ShardsView;
  readonly nextClientId?: () => number;
  readonly peerClusterPorts?: HostOptions["peerClusterPorts"];
}

/** Makes the data port serve the commands of Redis Cluster. */
export const CLUSTER_MODE: TestServerOptions = { config: { announcesClusterMode: true } };

export class ManualClock implements ServerClock {
  time = 1_700_000_000_000;
  nowMs(): number {
    return this.time;
  }
  nowMicroseconds(): number {
    return this.time * 1000 + 123;
  }
}

export class TestServer {
  readonly server: RespServer;
  readonly replica: FakeReplica;
  readonly clock: ManualClock;
  readonly access: TestAccess;
  /** Messages of level warn and above. */
  readonly warnings: string[];
  readonly port: number;
  readonly clients: RawClient[] = [];

  constructor(
    parts: Pick<TestServer, "server" | "replica" | "clock" | "access" | "warnings" | "port">,
  ) {
    this.server = parts.server;
    this.access = parts.access;
    this.replica = parts.replica;
    this.clock = parts.clock;
    this.warnings = parts.warnings;
    this.port = parts.port;
  }

  /** Port of RESP over TLS. */
  get tlsPort(): number {
    return this.server.acceptor.listeners.tlsAddresses[0].port;
  }

  async connectTls(options: ConnectionOptions): Promise<RawClient> {
    const client = await RawClient.connectTls(this.tlsPort, options);
    this.clients.push(client);
    return client;
  }

  /** Changes settings as CONFIG SET does. */
  change(settings: Partial<NodeConfig>): void {
    const config = { ...this.server.config(), ...settings };
    this.server.applyConfig(config, new Set(Object.keys(settings) as (keyof NodeConfig)[]));
  }

  async connect(options: { allowHalfOpen?: boolean } = {}): Promise<RawClient> {
    const client = await RawClient.connect(this.port, options);
    this.clients.push(client);
    return client;
  }

  async stop(): Promise<void> {
    for (const client of this.clients) client.destroy();
    await this.server.stop({ lastCallMs: 0, lastAnswersMs: 0, partingMs: 0 });
  }
}

/** Starts a server that is stopped when the test finishes. */
export async function startTestServer(options: TestServerOptions = {}): Promise<TestServer> {
  const test = await openTestServer(options);
  // Test files share their modules, so an `afterEach` here would apply only to the first file.
  onTestFinished(() => test.stop());
  return test;
}

/** Starts a server that the caller must stop. */
export async function openTestServer(options: TestServerOptions = {}): Promise<TestServer> {
  const table = createCommandTable();
  const replica = new FakeReplica(table);
  const elements = options.elementsOf?.(replica);
  replica.elements = elements;
  const clock = new ManualClock();
  const warnings: string[] = [];
  const { credentials } = options;
  const tlsDefaults: Partial<NodeConfig> = credentials === undefined ? {} : { tlsPort: 0 };
  const config = testConfig({ ...tlsDefaults, ...options.config });
  if (credentials !== undefined) clock.time = Date.now();
  const access = testAccess(table, {
    clients: () => server.clients(),
    checking: (client, begins) => server.admissionControl.checking(client.id, begins),
    nowMs: () => clock.nowMs(),
    earlyLogins: options.earlyLogins,
    isProtected: () => server.config().protectedMode,
    certificateUser: () => server.config(),
  });
  if (config.requirepass !== "") await givePassword(access, config.requirepass);
  const readiness = new Readiness({
    replica,
    isDraining: () => false,
    shortage: () => null,
    credentialsRefusal: () => access.state.credentialsRefusal(),
    certificateWarnings: () => [],
  });
  const server: RespServer = new RespServer({
    config,
    readiness,
    guard: access.guard,
    access: access.view,
    audit: access.audit,
    table,
    writePath: replica,
    replica,
    settings: { ...emptySettings, ...options.settings },
    clock,
    logger: collectingLogger(warnings),
    limits: options.limits ?? {},
    staticReads: options.staticReads ?? true,
    peerClusterPorts: options.peerClusterPorts ?? (() => undefined),
    ...(options.certificates === undefined ? {} : { certificates: options.certificates }),
    ...(elements === undefined ? {} : { elements }),
    ...(options.messages === undefined ? {} : { messages: options.messages }),
    ...(options.nextClientId === undefined ? {} : { nextClientId: options.nextClientId }),
    ...(options.shards === undefined ? {} : { shards: options.shards }),
    ...(credentials === undefined ? {} : { tls: { credentials, logins: access.certificates } }),
  });
  replica.onRoundDone = () => server.flush();
  replica.changes.changeListener = server.keyEvents;
  access.state.onUsersChanged(() => server.connected.review());
  const addresses = await server.start();
  return new TestServer({
    server,
    replica,
    clock,
    access,
    warnings,
    port: addresses[0].port,
  });
}

/** Sets the default user's password, as a node does at a cluster's first start. */
async function givePassword(access: TestAccess, password: string): Promise<void> {
  const user = access.view.users().get("default");
  const prepared = await access.view.prepareRules(requirepassRules(password), user);
  if (!prepared.ok) throw new Error(prepared.errorText);
  access.state.apply({ kind: "set", name: "default", rules: prepared.rules });
}

const emptySettings: SettingsView = {
  match: () => [],
  set: () => null,
  check: () => null,
  prepare: () => null,
  printed: (_name, text) => text,
  get: () => undefined,
  isSecret: () => false,
  file: "",
  rewrite: () => Promise.resolve("ERR The server is running without a config file"),
};

/** Returns the default configuration, with a free port on the loopback interface. */
export function testConfig(overrides: Partial<NodeConfig> = {}): NodeConfig {
  return {
    nodeName: "node-a",
    nodeAddress: null,
    dataDir: "",
    bind: ["127.0.0.1"],
    port: 0,
    peerBind: "127.0.0.1",
    peerPort: 0,
    peerAnnounce: "",
    clientAnnounce: "",
    peers: [],
    clusterToken: "",
    seeds: [],
    seedsFile: null,
    foundedFile: null,
    seedsDnsServers: [],
    expectedMembers: null,
    joinToken: "",
    shardId: 0,
    firstShard: [],
    firstShardFile: null,
    shards: 1,
    tlsPort: null,
    tlsBind: ["127.0.0.1"],
    tlsCertFile: null,
    tlsKeyFile: null,
    tlsKeyPassphraseFile: null,
    tlsCaCertFile: null,
    tlsCaCertDirectory: null,
    tlsAuthClients: "yes",
    tlsAuthClientsUser: "off",
    tlsAuthClientsUserMap: [],
    tlsProtocols: ["TLSv1.2", "TLSv1.3"],
    tlsCiphers: "",
    tlsCiphersuites: "",
    tlsPreferServerCiphers: false,
    tlsSessionCaching: true,
    atRestEncryption: false,
    atRestKeyFile: null,
    atRestKey: "",
    atRestVaultAddress: null,
    atRestVaultTransitKey: "",
    atRestVaultMount: "transit",
    atRestVaultTokenFile: null,
    atRestVaultNamespace: "",
    atRestVaultCaCertFile: null,
    atRestVaultTimeoutMs: 5000,
    atRestVaultWaitMs: 0,
    tlsSessionCacheTimeoutSeconds: 300,
    tlsHandshakeTimeoutMs: 10_000,
    requireTls: false,
    tlsCrlFile: null,
    tlsCrlStale: "accept",
    tlsCloseExpired: true,
    tlsReloadIntervalSeconds: 60,
    tlsExpiryWarningDays: [30, 7, 1],
    httpTls: false,
    peerTlsCertFile: null,
    peerTlsKeyFile: null,
    peerTlsKeyPassphraseFile: null,
    peerTlsCaCertFile: null,
    peerTlsCaCertDirectory: null,
    peerTlsCrlFile: null,
    peerAllowedSan: [],
    httpBind: "127.0.0.1",
    httpPort: null,
    answersPort: null,
    httpConnectionsMax: 2000,
    authToken: "",
    authTokenFile: null,
    gossipPort: null,
    gossipAnnounce: null,
    requirepass: "",
    protectedMode: true,
    unixSocket: null,
    unixSocketPermissions: 0o700,
    unauthenticatedClientsMax: 1_000,
    unauthenticatedClientsPerAddressMax: 500,
    authTimeoutMs: 10_000,
    authThrottle: true,
    authThrottleMaxDelayMs: 10_000,
    authQueueMax: 256,
    authCacheEntriesMax: 10_000,
    passwordHashIterations: 1_000,
    aclFile: null,
    slowLogMicroseconds: 10_000,
    slowLogLengthMax: 128,
    slowLogWordsMax: 32,
    slowLogWordBytesMax: 128,
    replicaRedisVersion: "8.8.0",
    latencyThresholdMs: 0,
    latencyTracking: true,
    latencyPercentiles: [50, 99, 99.9],
    debugCommand: "no",
    auditEnabled: false,
    auditKeys: "hash",
    auditKeyFile: null,
    auditOnFailure: "drop",
    auditFsync: "interval",
    auditFileBytes: 64 * MEBIBYTE,
    auditKeepFiles: 16,
    auditAnchorIntervalMs: 10_000,
    auditRingEntries: 4096,
    auditQueueBytesMax: 16 * MEBIBYTE,
    auditRepeatLimit: 10,
    auditStdout: false,
    auditSyslog: null,
    auditSyslogCaCertFile: null,
    auditSyslogCertFile: null,
    auditSyslogKeyFile: null,
    auditOtlpUrl: null,
    auditOtlpAuthorization: "",
    auditWebhookUrl: null,
    auditWebhookAuthorization: "",
    aclNewCommands: "allow",
    aclAutoSave: false,
    aclLogEntriesMax: 128,
    aclMaxStalenessMs: 10_000,
    maxClients: 10_000,
    maxClientsReserved: 5,
    idleTimeoutSeconds: 0,
    cutOffClientTimeoutMs: 0,
    clusterClientPort: null,
    clusterClientTlsPort: null,
    announcesClusterMode: false,
    sentinelPort: null,
    sentinelTlsPort: null,
    sentinelMasterName: "mymaster",
    tcpKeepaliveSeconds: 300,
    protoMaxBulkBytes: 64 * MEBIBYTE,
    clientQueryBufferBytesMax: 256 * MEBIBYTE,
    clientOutputBufferBytesMax: 256 * MEBIBYTE,
    notifyKeyspaceEvents: 0,
    trackingKeysMax: 1_000_000,
    maxMemoryBytes: 0,
    maxMemorySamples: 5,
    lfuLogFactor: 10,
    lfuDecayMinutes: 1,
    announcedRedisVersion: "8.12.0",
    ...defaultAgreedSettings(),
    readConsistency: "session",
    readBoundMs: 1000,
    leaseReads: false,
    leaseDelayMsMax: 5,
    replicaServeStaleData: true,
    replicaMaxStalenessMs: 10_000,
    heartbeatIntervalMs: 50,
    shutdownDelayMs: 0,
    region: "",
    availabilityZone: "",
    electionTimeoutMs: 500,
    diskStallTimeoutMs: 0,
    stateCheckIntervalMs: 0,
    repairDamagedDisk: true,
    memberJoin: "invited",
    memberPriority: 50,
    proposalTimeoutMs: 10_000,
    proposalQueueBytesMax: 64 * MEBIBYTE,
    logSegmentBytes: 64 * MEBIBYTE,
    snapshotLogBytes: 64 * MEBIBYTE,
    logCacheBytesMax: 64 * MEBIBYTE,
    replBacklogBytes: 64 * 1024 * 1024,
    peerFrameBytesMax: 80 * MEBIBYTE,
    logLevel: "info",
    logFormat: "json",
    ...overrides,
  };
}
