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
import { NO_SHUTDOWN, type CertificatesView, type ShutdownView } from "../commands/server-view.ts";
import { CHECKUP_OFF, type CheckupView } from "../commands/checkup-view.ts";
import type { CommandTable } from "../../engine/commands/registry/table.ts";
import type { DocumentIndexes } from "../../search/document-index/document-indexes.ts";
import type { ElementIndex } from "../../search/vector-set-index/element-index.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import type { ReplicaView } from "../../cluster/replica/replica-view.ts";
import { everyInterval } from "../../platform/os/shared-wakes.ts";
import { relayWithoutPeers, type PubSubTransport } from "../pubsub/transport.ts";
import type { PubSub } from "../pubsub/pubsub.ts";
import type { Readiness } from "../../cluster/replica/readiness.ts";
import type { WritePath } from "../../cluster/replica/write-path.ts";
import { ChunkPool } from "../../engine/resp/chunk-pool.ts";
import { DEFAULT_LIMITS, type DecoderLimits } from "../../engine/resp/limits.ts";
import type { ServerClock } from "./clock.ts";
import { OtherNodes } from "../pubsub/other-nodes.ts";
import { AdmissionControl } from "./client/admission-control.ts";
import type { ConnectionHost } from "./client/connection-host.ts";
import type { Consistency } from "../../engine/commands/arguments/consistency-levels.ts";
import { ConnectedClients, type PartingLimits } from "./connection/connected-clients.ts";
import { usedMemoryBytes } from "../commands/server/memory/memory-figures.ts";
import type { ClientView } from "../../security/client/client-view.ts";
import { currentProcessFacts, type ProcessFacts } from "../monitoring/process-facts.ts";
import { Statistics, KeyspaceLookups, ServerCounters } from "../monitoring/statistics.ts";
import type { SettingsView } from "../../config/settings-view.ts";
import { Acceptor, type AcceptorOptions } from "./listeners/acceptor.ts";
import { FlushRound, type FlushedClient } from "./output/flush-round.ts";
import { KeyEvents } from "./key-events.ts";
import { listeningOf } from "./client/listening.ts";
import { LevelGate } from "./client/level-gate.ts";
import { DEFAULT_CONNECTION_LIMITS, type ConnectionLimits } from "./limits.ts";
import type { ListenAddress } from "./listeners/listeners.ts";
import { TurnQueue } from "../../platform/os/turn-queue.ts";
import { LogLimiter } from "../../platform/logging/log-limiter.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import { WatchedKeys } from "./transactions/transaction.ts";
import { ClientPause } from "../monitoring/client-pause.ts";
import { CommandWatch } from "../monitoring/command-watch.ts";
import { TlsStatistics } from "../monitoring/tls-statistics.ts";
import type { Tracking } from "../tracking/tracking.ts";
import { FERRITE_VERSION } from "../../engine/commands/ferrite-version.ts";
import { ClientTurns } from "./client/client-turns.ts";
import { Sentinel } from "./sentinel/sentinel.ts";
import { QueuedWork } from "../monitoring/queued-work.ts";
import { sha1 } from "../../platform/os/sha1.ts";
import { NO_SHARDS, type ShardsView } from "../../cluster/shards/shards-view.ts";
import type { Sha1 } from "../../engine/commands/digest.ts";
import { killMatching } from "../commands/connection/client-kill.ts";
import type { SentinelPortOf } from "./sentinel/topology.ts";

/** The dependencies and options of the RESP server. */
export interface RespServerOptions
  extends AcceptorOptions, Pick<ConnectionHost, "table" | "writePath" | "replica" | "settings"> {
  readonly config: NodeConfig;
  readonly guard: AccessControl;
  readonly access: AccessView;
  readonly audit: AuditTrail;
  readonly clock: ServerClock;
  readonly logger: ServerLogger;
  /** The vector index. Without it, searches scan every element of a vector set. */
  readonly elements?: ElementIndex;
  readonly documents?: DocumentIndexes;
  /** For listeners that exist before the server. */
  readonly keyEvents?: KeyEvents;
  /** Absent: the node cannot be part of a sharded cluster. */
  readonly shards?: ShardsView;
  /** Decides the reply to PING, and whether clients should fail over to another node. */
  readonly readiness: Pick<Readiness, "refusal" | "isCutOff">;
  readonly limits?: Partial<ConnectionLimits>;
  /** This node's certificates, for reporting. */
  readonly certificates?: CertificatesView;
  /** Absent: nothing is encrypted on disk. */
  readonly atRest?: AtRestView;
  readonly checkup?: CheckupView;
  /** Absent: no command can shut the node down. */
  readonly ending?: ShutdownView;
  readonly processFacts?: ProcessFacts;
  /** Relays pub/sub messages to other nodes. Absent: there are no other nodes. */
  readonly messages?: PubSubTransport;
  /** Absent: no other member has a Sentinel port. */
  readonly sentinelPortOf?: SentinelPortOf;
  /** 40 hex digits, random by default. */
  readonly runId?: string;
  /** Runs a callback after the current event loop iteration. The default uses `setImmediate`. */
  readonly defer?: (run: () => void) => void;
  /** Runs a callback after a delay. The default uses `setTimeout`. */
  readonly after?: (milliseconds: number, run: () => void) => void;
  /** The randomness for IDs and ACL GENPASS. The default is the system's. */
  readonly randomBytes?: (count: number) => Buffer;
}

/** The interval for checking idle and closing clients, and for sampling rates. */
const HOUSEKEEPING_INTERVAL_MS = 250;

/** The minimum interval between log lines about rejected MODULE LOAD calls. */
const MODULE_LOG_INTERVAL_MS = 60_000;

export class RespServer implements ConnectionHost {
  readonly runId: string;
  readonly startedAtMs: number;
  readonly counters: ServerCounters = new ServerCounters();
  readonly statistics: Statistics;
  readonly watch: CommandWatch;
  readonly pause: ClientPause<FlushedClient> = new ClientPause((client) =>
    this.flushRound.add(client),
  );
  readonly turns: ClientTurns;
  readonly queuedWork: QueuedWork;
  readonly closings: TurnQueue;
  readonly tls: TlsStatistics = new TlsStatistics(() =>
    this.connected.byId.values().reduce((sum, { tls }) => sum + Number(tls !== null), 0),
  );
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

  readonly connected: ConnectedClients = new ConnectedClients(this);
  readonly acceptor: Acceptor;
  readonly flushRound: FlushRound;
  readonly readinessRefusal: () => string | null;
  readonly #isCutOff: () => boolean;
  readonly sha1: Sha1 = sha1;
  readonly randomBytes: (count: number) => Buffer;
  #config: NodeConfig;
  readonly #moduleLogLimiter = new LogLimiter(MODULE_LOG_INTERVAL_MS);
  #hasLoggedTls = false;
  peakMemoryBytes = 0;
  tcpPort: number;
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
    this.admissionControl = new AdmissionControl(this, this.connected.byId);
    this.replica = options.replica;
    this.shards = options.shards ?? NO_SHARDS;
    this.watchedKeys = new WatchedKeys(this.keyEvents, this.replica);
    this.levels = new LevelGate(() => this.replica.membership.featureLevel());
    this.readinessRefusal = () => options.readiness.refusal();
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
    this.flushRound = new FlushRound({
      sliceMs: this.limits.sendingSliceMs,
      fellBehind: () => this.turns.hold(),
      caughtUp: () => {
        this.turns.release();
        this.pubsub.due.goOn();
      },
      afterListeners: (tookMs) => this.turns.stretch(tookMs),
      defer,
      later: (run) => {
        if (!this.pubsub.outbox.accompany(run)) later(run);
      },
      beforeFirst: () => this.tracking.flushNotifications(),
    });
    const listening = listeningOf(
      this,
      options.messages ?? relayWithoutPeers(),
      options.after ?? ((milliseconds, run) => void setTimeout(run, milliseconds)),
    );
    this.pubsub = listening.pubsub;
    this.otherNodes = new OtherNodes(this, this.pubsub.requests, (filter) =>
      killMatching(this, filter),
    );
    this.lookups = new KeyspaceLookups(this.counters, listening.keyspaceEvents);
    this.tracking = listening.tracking;
    this.randomBytes = options.randomBytes ?? ((count) => randomBytes(count));
    this.runId = options.runId ?? this.randomBytes(20).toString("hex");
    this.startedAtMs = options.clock.nowMs();
    this.statistics = new Statistics(this.counters, [this.tls]);
    this.watch = new CommandWatch(this);
    this.decoderLimits.bulkBytesMax = options.config.protoMaxBulkBytes;
    this.tcpPort = options.config.port ?? options.config.tlsPort ?? 0;

    this.sentinel = new Sentinel(this, options.sentinelPortOf ?? (() => null), () => {
      for (const client of this.connected.present()) if (!client.isOverHttp) client.close(false);
    });
    this.audited = new Set([
      ...auditedCommands(this.table),
      ...auditedCommands(this.sentinel.table),
    ]);
    this.#isCutOff = () => options.readiness.isCutOff();
    this.acceptor = new Acceptor(this, this.connected, options);
  }

  // ---- lifecycle ------------------------------------------------------------------------------------------------

  /** Starts listening and returns the addresses of the plaintext port. Throws a ServerError if a listener cannot open. */
  async start(): Promise<readonly ListenAddress[]> {
    const addresses = await this.acceptor.listeners.open(this.#config);
    // As in Redis, the TLS port is reported if there is no plaintext port.
    this.tcpPort = [...addresses, ...this.acceptor.listeners.tlsAddresses].at(0)?.port ?? 0;
    this.#endHousekeeping = everyInterval(HOUSEKEEPING_INTERVAL_MS, () => this.runMaintenance());
    return addresses;
  }

  /** Stops accepting connections, finishes pending requests and closes all clients. */
  async stop(limits: PartingLimits = this.limits): Promise<void> {
    await this.acceptor.listeners.close();
    this.#endHousekeeping();
    await this.connected.end(limits);
  }

  /** Takes over a changed configuration (CONFIG SET): the settings that can change at run time. */
  applyConfig(config: NodeConfig, changed: ReadonlySet<keyof NodeConfig>): void {
    this.#config = config;
    this.decoderLimits.bulkBytesMax = config.protoMaxBulkBytes;
    this.watch.applyConfig(config);
    if (changed.has("protectedMode")) this.connected.review();
    if (changed.has("trackingKeysMax")) this.tracking.keepWithinLimit();
    this.acceptor.applyConfig(changed);
  }

  // ---- clients --------------------------------------------------------------------------------------------------

  removed(connection: ClientView): void {
    this.connected.remove(connection.id);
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
    const fields = { port: this.tcpPort, "tls-port": tlsPort ?? "no" };
    this.logger.warn(fields, "a client began a TLS handshake on the port without TLS");
  }

  /**
   * Sends the replies that applying has produced, one socket write per client. Call it after each slice of applied
   * entries.
   */
  flush(): void {
    this.sentinel.checkLeader();
    this.flushRound.end();
  }

  /** Runs the periodic checks. `start` schedules it every 250 ms. */
  runMaintenance(): void {
    this.statistics.sample(this.clock.nowMs());
    this.watch.hotKeys.expire();
    this.peakMemoryBytes = Math.max(this.peakMemoryBytes, usedMemoryBytes(this));
    this.connected.closeOverdue();
    this.connected.checkPartition(this.#isCutOff());
    this.sentinel.runMaintenance(HOUSEKEEPING_INTERVAL_MS);
    this.pubsub.runMaintenance();
    this.otherNodes.runMaintenance();
    this.acceptor.tls?.runMaintenance();
  }

  // ---- views ----------------------------------------------------------------------------------------------------

  config(): NodeConfig {
    return this.#config;
  }

  get hasPlaintextPort(): boolean {
    return this.#config.port !== null;
  }

  get hasSentinelPort(): boolean {
    return (this.#config.sentinelPort ?? this.#config.sentinelTlsPort) !== null;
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
    return this.connected.byId.size;
  }

  get reservedClientCount(): number {
    return this.admissionControl.reserved.count;
  }

  clients(): Iterable<ClientView> {
    return this.connected.present();
  }

  clientById(id: number): ClientView | undefined {
    const client = this.connected.byId.get(id);
    return client?.hasParted === true ? undefined : client;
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
