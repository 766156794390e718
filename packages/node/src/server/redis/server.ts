/**
 * Assembles the RESP server from its listeners, connections and shared state. It reaches the replica only through `WritePath` and
 * `ReplicaView`.
 */
import { randomBytes } from "node:crypto";
import type { AccessControl } from "../../security/authorization/access-control.ts";
import type { AccessView } from "../../security/authorization/access-view.ts";
import { AT_REST_OFF } from "../../security/encryption-at-rest/at-rest-off.ts";
import type { AtRestView } from "../../security/encryption-at-rest/at-rest-view.ts";
import type { AuditTrail } from "../../security/audit/audit-trail.ts";
import { auditedCommands } from "../../security/authorization/audited-commands.ts";
import type { RunnableCommand } from "../../engine/commands/command.ts";
import {
  NO_SHUTDOWN,
  type CertificatesView,
  type ServerView,
  type ShutdownView,
} from "../commands/server-view.ts";
import { CHECKUP_OFF, type CheckupView } from "../commands/checkup-view.ts";
import type { CommandTable } from "../../engine/commands/registry/table.ts";
import type { DocumentIndexes } from "../../search/document-index/document-indexes.ts";
import type { ElementIndex } from "../../search/vector-set-index/element-index.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import type { ReplicaView } from "../../cluster/replica/replica-view.ts";
import { everyInterval } from "../../platform/os/shared-wakes.ts";
import { relayWithoutPeers } from "../pubsub/transport.ts";
import type { PubSub } from "../pubsub/pubsub.ts";
import type { Readiness } from "../../cluster/replica/readiness.ts";
import type { WritePath } from "../../cluster/replica/write-path.ts";
import { ChunkPool } from "../../engine/resp/chunk-pool.ts";
import { DEFAULT_LIMITS, type DecoderLimits } from "../../engine/resp/limits.ts";
import type { ServerClock } from "./clock.ts";
import type { ClientEndpoints } from "../../security/authentication/client-endpoints.ts";
import { OtherNodes, type KillFilter } from "../pubsub/other-nodes.ts";
import { PartitionedClients } from "./connection/partitioned-clients.ts";
import { AdmissionControl } from "./client/admission-control.ts";
import type { ByteStream } from "./sockets/byte-stream.ts";
import type { ConnectionHost } from "./client/connection-host.ts";
import type { Consistency } from "../../engine/commands/arguments/consistency-levels.ts";
import { ConnectedClients, type PartingLimits } from "./connection/connected-clients.ts";
import type { Connection } from "./connection/connection.ts";
import { usedMemoryBytes } from "../commands/server/memory/memory-figures.ts";
import type { ClientView } from "../../security/client/client-view.ts";
import { currentProcessFacts, type ProcessFacts } from "../monitoring/process-facts.ts";
import { newCounters, Statistics, type ServerCounters } from "../monitoring/statistics.ts";
import type { SettingsView } from "../../config/settings-view.ts";
import { Acceptor, type Manner } from "./listeners/acceptor.ts";
import { FlushRound, type FlushedClient } from "./output/flush-round.ts";
import type { NotifiedClient } from "./output/invalidation-order.ts";
import { KeyEvents } from "./key-events.ts";
import { KeyspaceLookups } from "../monitoring/keyspace-lookups.ts";
import { listeningOf } from "./client/listening.ts";
import { LevelGate } from "./client/level-gate.ts";
import { DEFAULT_CONNECTION_LIMITS, type ConnectionLimits } from "./limits.ts";
import type { ListenAddress } from "./listeners/listener.ts";
import { TurnQueue } from "../../platform/os/turn-queue.ts";
import { LogLimiter } from "../../platform/logging/log-limiter.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import { WatchedKeys } from "./transactions/watched-keys.ts";
import { ClientPause } from "../monitoring/client-pause.ts";
import { CommandWatch } from "../monitoring/command-watch.ts";
import { TlsStatistics } from "../monitoring/tls-statistics.ts";
import type { Tracking } from "../tracking/tracking.ts";
import { FERRITE_VERSION } from "../../engine/commands/ferrite-version.ts";
import { ClientTurns } from "./client/client-turns.ts";
import { Sentinel } from "./sentinel/sentinel.ts";
import { QueuedWork } from "../monitoring/queued-work.ts";
import type { RespServerOptions } from "./server-options.ts";
import { sha1 } from "../../platform/os/sha1.ts";
import { NO_SHARDS, type ShardsView } from "../../cluster/shards/shards-view.ts";
import type { Sha1 } from "../../engine/commands/digest.ts";
import { killMatching } from "../commands/connection/client-kill.ts";

/** The interval for checking idle and closing clients, and for sampling rates. */
const HOUSEKEEPING_INTERVAL_MS = 250;

/** The minimum interval between log lines about rejected MODULE LOAD calls. */
const MODULE_LOG_INTERVAL_MS = 60_000;

export class RespServer implements ServerView, ConnectionHost {
  readonly runId: string;
  readonly startedAtMs: number;
  readonly counters: ServerCounters = newCounters();
  readonly statistics: Statistics;
  readonly watch: CommandWatch;
  readonly pause: ClientPause<FlushedClient> = new ClientPause((client) => this.markDirty(client));
  readonly turns: ClientTurns;
  readonly queuedWork: QueuedWork;
  readonly closings: TurnQueue;
  readonly tls: TlsStatistics = new TlsStatistics(() => this.#clients.countOverTls());
  readonly process: ProcessFacts;
  readonly settings: SettingsView;
  readonly replica: ReplicaView;
  readonly shards: ShardsView;
  readonly ferriteVersion: string = FERRITE_VERSION;

  readonly table: CommandTable;
  readonly sentinel: Sentinel;
  readonly writePath: WritePath;
  readonly elements: ElementIndex | null;
  readonly documents: DocumentIndexes | null;
  readonly guard: AccessControl;
  readonly admissionControl: AdmissionControl;
  readonly access: AccessView;
  readonly audit: AuditTrail;
  readonly certificates: CertificatesView;
  readonly atRest: AtRestView;
  readonly checkup: CheckupView;
  readonly ending: ShutdownView;
  readonly levels: LevelGate;
  readonly keyEvents: KeyEvents;
  readonly pubsub: PubSub;
  readonly otherNodes: OtherNodes;
  readonly lookups: KeyspaceLookups;
  readonly tracking: Tracking;
  writer: ClientView | null = null;
  readonly watchedKeys: WatchedKeys;
  readonly audited: ReadonlySet<RunnableCommand>;
  readonly clock: ServerClock;
  readonly logger: ServerLogger;
  readonly limits: ConnectionLimits;
  readonly decoderLimits: DecoderLimits = { ...DEFAULT_LIMITS };
  readonly pool: ChunkPool = new ChunkPool();

  readonly #clients: ConnectedClients;
  readonly #cutOffClients: PartitionedClients;
  readonly #acceptor: Acceptor;
  readonly #flushRound: FlushRound;
  readonly #readiness: Pick<Readiness, "refusal">;
  readonly sha1: Sha1 = sha1;
  readonly #randomBytes: (count: number) => Buffer;
  #config: NodeConfig;
  readonly #moduleLogLimiter = new LogLimiter(MODULE_LOG_INTERVAL_MS);
  #hasLoggedTls = false;
  peakMemoryBytes = 0;
  #tcpPort: number;
  #endHousekeeping: () => void = () => undefined;

  constructor(options: RespServerOptions) {
    this.#config = options.config;
    this.table = options.table;
    this.writePath = options.writePath;
    this.elements = options.elements ?? null;
    this.documents = options.documents ?? null;
    this.keyEvents = options.keyEvents ?? new KeyEvents();
    this.guard = options.guard;
    this.access = options.access;
    this.audit = options.audit;
    this.certificates = options.certificates ?? { health: () => [] };
    this.atRest = options.atRest ?? AT_REST_OFF;
    this.checkup = options.checkup ?? CHECKUP_OFF;
    this.ending = options.ending ?? NO_SHUTDOWN;
    this.admissionControl = new AdmissionControl({
      guests: () => this.#clients.byId,
      config: () => this.#config,
      users: () => this.guard.users(),
      credentialsRefusal: () => this.guard.credentialsRefusal(),
      counters: this.counters,
      audit: options.audit,
      nowMs: () => this.clock.nowMs(),
    });
    this.replica = options.replica;
    this.shards = options.shards ?? NO_SHARDS;
    this.watchedKeys = new WatchedKeys(this.keyEvents, this.replica);
    this.levels = new LevelGate(() => this.replica.membership.featureLevel());
    this.#readiness = options.readiness;
    this.settings = options.settings;
    this.clock = options.clock;
    this.logger = options.logger;
    this.limits = { ...DEFAULT_CONNECTION_LIMITS, ...options.limits };
    this.process = options.processFacts ?? currentProcessFacts();
    // The detour through nextTick lets messages go to other nodes, which have their own subscribers, before local subscribers are flushed.
    const later = options.defer ?? ((run) => process.nextTick(() => setImmediate(run)));
    const defer = options.defer ?? ((run) => void setImmediate(run));
    this.turns = new ClientTurns(this.limits.requestsPerTurnMs, defer);
    this.queuedWork = new QueuedWork(this.limits.queuedWorkMsMax);
    this.closings = new TurnQueue(this.limits.closingsPerTurnMax);
    this.#flushRound = new FlushRound({
      sliceMs: this.limits.sendingSliceMs,
      fellBehind: () => this.turns.hold(),
      caughtUp: () => {
        this.turns.release();
        this.pubsub.goOn();
      },
      afterListeners: (tookMs) => this.turns.stretch(tookMs),
      defer,
      later: (run) => {
        if (!this.pubsub.accompany(run)) later(run);
      },
      beforeFirst: () => this.tracking.flushNotifications(),
    });
    const listening = listeningOf(
      this,
      options.messages ?? relayWithoutPeers(),
      options.after ?? ((milliseconds, run) => void setTimeout(run, milliseconds)),
    );
    this.pubsub = listening.pubsub;
    this.otherNodes = new OtherNodes(this, this.pubsub.requests);
    this.lookups = new KeyspaceLookups(this.counters, listening.keyspaceEvents);
    this.tracking = listening.tracking;
    this.#randomBytes = options.randomBytes ?? ((count) => randomBytes(count));
    this.runId = options.runId ?? this.#randomBytes(20).toString("hex");
    this.startedAtMs = options.clock.nowMs();
    this.statistics = new Statistics(this.counters, [this.tls]);
    this.watch = new CommandWatch({
      config: () => this.#config,
      clock: this.clock,
      counts: (command) => this.statistics.of(command),
      durations: this.statistics.durations,
      isSecretSetting: (name) => this.settings.isSecret(name),
    });
    this.decoderLimits.bulkBytesMax = options.config.protoMaxBulkBytes;
    this.#tcpPort = options.config.port ?? options.config.tlsPort ?? 0;
    this.#clients = new ConnectedClients(this);
    this.sentinel = new Sentinel({
      server: this,
      config: options.config,
      dataTable: this.table,
      guard: this.guard,
      logger: this.logger,
      portOf: options.sentinelPortOf ?? (() => null),
      closeClients: () => {
        for (const client of this.#clients.present()) if (!client.isOverHttp) client.close(false);
      },
    });
    this.audited = new Set([
      ...auditedCommands(this.table),
      ...auditedCommands(this.sentinel.table),
    ]);
    this.#cutOffClients = new PartitionedClients({
      nowMs: () => this.clock.nowMs(),
      isCutOff: () => options.readiness.isCutOff(),
      refusesReads: () => this.writePath.readRefusal() !== null,
      timeoutMs: () => this.#config.cutOffClientTimeoutMs,
      invalidateCaches: () => this.tracking.allChanged(),
      closeConnections: () => this.#clients.sendElsewhere(),
    });
    this.#acceptor = new Acceptor({
      host: this,
      clients: this.#clients,
      tls: options.tls,
      staticReads: options.staticReads ?? true,
      firstClientId: options.firstClientId ?? 1,
    });
  }

  // ---- lifecycle ------------------------------------------------------------------------------------------------

  /** Starts listening and returns the addresses of the plaintext port. Throws a ServerError if a listener cannot open. */
  async start(): Promise<readonly ListenAddress[]> {
    const addresses = await this.#acceptor.open(this.#config);
    // As in Redis, the TLS port is reported if there is no plaintext port.
    this.#tcpPort = [...addresses, ...this.tlsAddresses].at(0)?.port ?? 0;
    this.#endHousekeeping = everyInterval(HOUSEKEEPING_INTERVAL_MS, () => this.runMaintenance());
    return addresses;
  }

  /** The addresses of the TLS port, if any. */
  get tlsAddresses(): readonly ListenAddress[] {
    return this.#acceptor.tlsAddresses;
  }

  /** Stops accepting connections, finishes pending requests and closes all clients. */
  async stop(limits: PartingLimits = this.limits): Promise<void> {
    await this.#acceptor.close();
    this.#endHousekeeping();
    await this.#clients.end(limits);
  }

  /** Takes over a changed configuration (CONFIG SET): the settings that can change at run time. */
  applyConfig(config: NodeConfig, changed: ReadonlySet<keyof NodeConfig>): void {
    this.#config = config;
    this.decoderLimits.bulkBytesMax = config.protoMaxBulkBytes;
    this.watch.applyConfig(config);
    if (changed.has("protectedMode")) this.reviewClients();
    if (changed.has("trackingKeysMax")) this.tracking.keepWithinLimit();
    this.#acceptor.applyConfig(changed);
  }

  // ---- clients --------------------------------------------------------------------------------------------------

  /** See Acceptor.admit. */
  admit(stream: ByteStream, ends: ClientEndpoints, manner?: Manner): Connection | null {
    return this.#acceptor.admit(stream, ends, manner);
  }

  /** See Acceptor.attach. */
  attach(stream: ByteStream, ends: ClientEndpoints): Connection {
    return this.#acceptor.attach(stream, ends);
  }

  /** Whether plain connections are read into one shared, reused ("static") buffer. */
  get usesStaticReads(): boolean {
    return this.#acceptor.usesStaticReads;
  }

  /** Whether TLS connections are read into the static buffer. */
  get usesStaticTlsReads(): boolean {
    return this.#acceptor.usesStaticTlsReads;
  }

  removed(connection: ClientView): void {
    this.#clients.remove(connection.id);
    this.parted(connection);
  }

  parted(connection: ClientView): void {
    (connection.sentinel ?? this.pubsub).forget(connection);
    this.tracking.end(connection);
    this.watch.monitors.remove(connection);
    this.pause.left(connection);
  }

  /** Logs only once, so that a port scanner cannot fill the log. */
  saidTlsHere(): void {
    if (this.#hasLoggedTls) return;
    this.#hasLoggedTls = true;
    const { tlsPort } = this.#config;
    const fields = { port: this.#tcpPort, "tls-port": tlsPort ?? "no" };
    this.logger.warn(fields, "a client began a TLS handshake on the port without TLS");
  }

  /** See AdmissionControl.checking. */
  checkingLogin(client: ClientView, begins: boolean): void {
    this.admissionControl.checking(client.id, begins);
  }

  /** The number of unauthenticated connections. */
  get unauthenticatedCount(): number {
    return this.admissionControl.unauthenticated;
  }

  /** See ConnectedClients.review: to be called when the users have changed. */
  reviewClients(): void {
    this.#clients.review();
  }

  markDirty(connection: FlushedClient): void {
    this.#flushRound.add(connection);
  }

  markFirst(connection: NotifiedClient): void {
    this.#flushRound.addFirst(connection);
  }

  markGated(connection: NotifiedClient): void {
    this.#flushRound.addGated(connection);
  }

  markListener(connection: FlushedClient): void {
    this.#flushRound.addListener(connection);
  }

  flushFirst(): boolean {
    return this.#flushRound.endFirst();
  }

  get isSendingBehind(): boolean {
    return this.#flushRound.isBehind;
  }

  /**
   * Sends the replies that applying has produced, one socket write per client. Call it after each slice of applied
   * entries.
   */
  flush(): void {
    this.sentinel.checkLeader();
    this.#flushRound.end();
  }

  /** Runs the periodic checks. `start` schedules it every 250 ms. */
  runMaintenance(): void {
    this.statistics.sample(this.clock.nowMs());
    this.watch.runMaintenance();
    this.peakMemoryBytes = Math.max(this.peakMemoryBytes, usedMemoryBytes(this));
    this.#clients.closeOverdue();
    this.#cutOffClients.look();
    this.sentinel.runMaintenance(HOUSEKEEPING_INTERVAL_MS);
    this.pubsub.runMaintenance();
    this.otherNodes.runMaintenance();
    this.#acceptor.runMaintenance();
  }

  // ---- views ----------------------------------------------------------------------------------------------------

  get view(): ServerView {
    return this;
  }

  config(): NodeConfig {
    return this.#config;
  }

  get hasPlaintextPort(): boolean {
    return this.#config.port !== null;
  }

  get hasSentinelPort(): boolean {
    return (this.#config.sentinelPort ?? this.#config.sentinelTlsPort) !== null;
  }

  get tcpPort(): number {
    return this.#tcpPort;
  }

  get redisVersion(): string {
    return this.#config.announcedRedisVersion;
  }

  get defaultReadBoundMs(): number {
    return this.#config.readBoundMs;
  }

  get defaultConsistency(): Consistency {
    const { readConsistency } = this.#config;
    return readConsistency === "auto" ? this.replica.settings.defaultConsistency : readConsistency;
  }

  get clientCount(): number {
    return this.#clients.count;
  }

  get reservedClientCount(): number {
    return this.admissionControl.onReservedPlaces;
  }

  clients(): Iterable<ClientView> {
    return this.#clients.present();
  }

  clientById(id: number): ClientView | undefined {
    const client = this.#clients.byId.get(id);
    return client?.hasParted === true ? undefined : client;
  }

  kill(filter: KillFilter): number {
    return killMatching(this, filter);
  }

  readinessRefusal(): string | null {
    return this.#readiness.refusal();
  }

  randomBytes(count: number): Buffer {
    return this.#randomBytes(count);
  }

  explainModules(): void {
    const passed = this.#moduleLogLimiter.pass("", this.nowMs());
    if (passed === null) return;
    this.logger.warn(passed, "MODULE LOAD was refused: modules are not supported");
  }

  blockProcess(milliseconds: number): void {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, milliseconds);
  }

  nowMs(): number {
    return this.clock.nowMs();
  }

  nowMicroseconds(): number {
    return this.clock.nowMicroseconds();
  }
}
