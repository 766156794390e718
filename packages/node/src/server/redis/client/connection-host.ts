/** What all connections of a server share. It reaches the replica only through `WritePath` and `ReplicaView`. */
import { dataLimitOf } from "../../../config/max-memory.ts";
import { randomBytes } from "node:crypto";
import { KeyAccess, type User } from "@ferrite/acl";
import type { AccessControl } from "../../../security/authorization/access-control.ts";
import type { AccessService } from "../../../security/authorization/access-service.ts";
import { AT_REST_OFF, type AtRestView } from "../../../security/encryption-at-rest/at-rest-view.ts";
import type { AuditTrail } from "../../../security/audit/audit-trail.ts";
import { auditedCommands } from "../../../security/authorization/audited-commands.ts";
import type { RunnableCommand, LookupCounters } from "../../../engine/commands/command.ts";
import {
  NO_SHUTDOWN,
  type CertificatesView,
  type ShutdownView,
  type ServerView,
} from "../../commands/server-view.ts";
import { CHECKUP_OFF, type CheckupView } from "../../commands/checkup-view.ts";
import type { CommandTable } from "../../../engine/commands/registry/table.ts";
import type { DocumentIndexes } from "../../../search/document-index/document-indexes.ts";
import type { ElementIndex } from "../../../search/vector-set-index/element-index.ts";
import type { NodeConfig } from "../../../config/node-config.ts";
import type { MemberView, ReplicaView } from "../../../cluster/replica/replica-view.ts";
import { relayWithoutPeers, type PubSubTransport } from "../../pubsub/peer-questions.ts";
import { PubSub } from "../../pubsub/pubsub.ts";
import type { Readiness } from "../../../cluster/replica/readiness.ts";
import type { WritePath } from "../../../cluster/replica/write-path.ts";
import { ChunkPool } from "../../../engine/resp/chunk-pool.ts";
import { DEFAULT_LIMITS, type DecoderLimits } from "../../../engine/resp/decoder.ts";
import { OtherNodes, type KillFilter } from "../../pubsub/other-nodes.ts";
import { RemoteClients } from "../../pubsub/remote-clients.ts";
import type { AdmissionControl } from "./admission-control.ts";
import type { Consistency } from "../../../engine/commands/arguments/consistency-levels.ts";
import type { ClientView } from "../../../security/client/client-view.ts";
import { currentProcessFacts, type ProcessFacts } from "../../monitoring/process-facts.ts";
import { Statistics, ServerCounters, QueuedWork } from "../../monitoring/statistics.ts";
import type { SettingsView } from "../../../config/settings-view.ts";
import { FlushRound, type FlushedClient } from "../output/flush-round.ts";
import { KeyEvents } from "../key-events.ts";
import { ConnectionLimits } from "../limits.ts";
import { TurnQueue } from "../../../platform/os/turn-queue.ts";
import { LogLimiter } from "../../../platform/logging/log-limiter.ts";
import type { ServerLogger } from "../../../platform/logging/server-logger.ts";
import { WatchedKeys } from "../transaction.ts";
import type { ClientPorts } from "../../../cluster/transport/codec/hello.ts";
import { MisdirectedClients } from "../../monitoring/misdirected-clients.ts";
import { ClientPause } from "../../monitoring/client-pause.ts";
import { CommandWatch } from "../../monitoring/command-watch.ts";
import { TlsStatistics } from "../../monitoring/tls-statistics.ts";
import { UserAccounts, type UserAccount } from "../../monitoring/user-accounts.ts";
import { Tracking } from "../../tracking/tracking.ts";
import { FERRITE_VERSION } from "../../../engine/commands/ferrite-version.ts";
import { ClientTurns } from "./client-turns.ts";
import { Sentinel } from "../sentinel/sentinel.ts";
import { sha1 } from "../../../platform/os/sha1.ts";
import { NO_SHARDS, type ShardsView } from "../../../cluster/shards/shards-view.ts";
import type { Sha1 } from "../../../engine/commands/digest.ts";
import { killMatching } from "../../commands/connection/client-kill.ts";
import type { SentinelPortOf } from "../sentinel/commands.ts";
import { AWAITS_RAISE } from "../../../engine/commands/error-texts.ts";
import { FEATURE_LEVEL_MAX, LEVEL_0_5, RELEASED_LEVEL } from "../../../engine/feature-level.ts";
import { ALL_SLOTS, withoutSlots } from "../../../engine/shards/slots.ts";
import { PEER_FRAME_OVERHEAD_BYTES } from "../../../config/table/cluster-settings.ts";
import { REDIS_VERSION } from "../../../engine/commands/redis-version.ts";
import { KeyspaceEvents } from "../../pubsub/keyspace-events.ts";
import { NO_VERSION_MARK, olderRedisOf } from "../../../engine/replay/older-redis.ts";

/** Refuses commands that not all members of the cluster know yet, and writes until the leader has raised the level. */
export class LevelGate {
  readonly #level: () => number;
  /** Caches that the highest level was reached, because the feature level never decreases. */
  #isOpen = false;

  /** `level` returns the cluster's feature level as applied on this node. */
  constructor(level: () => number) {
    this.#level = level;
  }

  /** Returns the error for a command that is not available yet, or null. */
  refusal(command: RunnableCommand): string | null {
    if (this.#isOpen) return null;
    const level = this.#level();
    this.#isOpen = level >= FEATURE_LEVEL_MAX;
    const needed = command.needsLevel ?? 0;
    if (level < RELEASED_LEVEL && (needed > 0 || command.kind === "write"))
      return `LOADING ${AWAITS_RAISE}`;
    if (level >= needed) return null;
    return (
      `REFUSED ${command.name.toUpperCase()} has to wait until all members run a version that knows it: the cluster is at ` +
      `feature level ${level}, it needs ${needed}. Upgrade the members that FERRITE.MEMBER LIST shows with a lower one, and start those that are down`
    );
  }
}

/** The server's wall clock. Tests and the simulator supply their own. */
export interface ServerClock {
  /** Unix time in milliseconds. */
  nowMs(): number;
  /** Unix time in microseconds (TIME). */
  nowMicroseconds(): number;
}

/** The machine's clock. */
export const systemClock: ServerClock = {
  nowMs: () => Date.now(),
  nowMicroseconds: () => Math.round((performance.timeOrigin + performance.now()) * 1000),
};

/** The dependencies and options of the RESP server. */
export interface HostOptions extends Pick<
  ConnectionHost,
  "table" | "writePath" | "replica" | "settings" | "guard" | "access" | "audit" | "clock" | "logger"
> {
  readonly config: NodeConfig;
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
  /** The cluster ports that the member of this name has announced. Absent: no other member has any. */
  readonly peerClusterPorts?: (name: string) => ClientPorts | undefined;

  /** Runs a callback after the current event loop iteration. The default uses `setImmediate`. */
  readonly defer?: (run: () => void) => void;
  /** Runs a callback after a delay. The default uses `setTimeout`. */
  readonly after?: (milliseconds: number, run: () => void) => void;
  /** The randomness for IDs and ACL GENPASS. The default is the system's. */
  readonly randomBytes?: (count: number) => Buffer;
}

/** The minimum interval between equal log lines. */
const LOG_INTERVAL_MS = 60_000;
const REDIRECT_INTERRUPTED =
  "closing the target of a CLIENT TRACKING redirect, so that its application clears its cache: the tracking client's node has stopped or is unreachable";

export abstract class ConnectionHost implements ServerView {
  readonly runId: string;
  readonly startedAtMs: number;
  readonly counters: ServerCounters = new ServerCounters();
  readonly statistics: Statistics;
  readonly watch: CommandWatch;
  readonly pause: ClientPause<FlushedClient> = new ClientPause((client) =>
    this.flushRound.add(client),
  );
  readonly turns: ClientTurns;
  readonly accounts: UserAccounts;
  readonly after: (milliseconds: number, run: () => void) => void;
  readonly queuedWork: QueuedWork;
  readonly closings: TurnQueue;
  readonly tls: TlsStatistics = new TlsStatistics(() => this.countOverTls());
  readonly process: ProcessFacts;
  readonly settings: SettingsView;
  readonly replica: ReplicaView;
  readonly shards: ShardsView;
  readonly ferriteVersion: string = FERRITE_VERSION;

  readonly table: CommandTable;
  readonly sentinel: Sentinel;
  readonly misdirectedClients: MisdirectedClients;
  readonly writePath: WritePath;
  readonly elements: ElementIndex | null;
  readonly documents: DocumentIndexes | null;
  readonly guard: AccessControl;
  abstract readonly admissionControl: AdmissionControl;
  readonly access: AccessService;
  readonly audit: AuditTrail;
  readonly certificates: CertificatesView;
  readonly atRest: AtRestView;
  readonly checkup: CheckupView;
  readonly ending: ShutdownView;
  readonly levels: LevelGate;
  readonly keyEvents: KeyEvents;
  readonly pubsub: PubSub;
  readonly otherNodes: OtherNodes;
  readonly remoteClients: RemoteClients;
  readonly lookups: LookupCounters = this.counters.lookups;
  readonly tracking: Tracking;
  /** The client whose write is being applied, or null if it is not a client of this node. */
  writer: ClientView | null = null;
  readonly watchedKeys: WatchedKeys;
  /** The commands that are always written to the audit log. */
  readonly audited: ReadonlySet<RunnableCommand>;
  readonly clock: ServerClock;
  readonly logger: ServerLogger;
  readonly limits: ConnectionLimits;
  /** One object, changed in place when proto-max-bulk-len changes. */
  readonly decoderLimits: DecoderLimits = { ...DEFAULT_LIMITS };
  readonly pool: ChunkPool = new ChunkPool();

  readonly flushRound: FlushRound;
  protected readonly readiness: HostOptions["readiness"];
  readonly sha1: Sha1 = sha1;
  readonly randomBytes: (count: number) => Buffer;
  #config: NodeConfig;
  readonly #logLimiter = new LogLimiter(LOG_INTERVAL_MS);
  readonly #peerClusterPorts: HostOptions["peerClusterPorts"];
  #hasLoggedTls = false;
  #lastMicroseconds = 0;
  peakMemoryBytes = 0;
  tcpPort: number;

  constructor(options: HostOptions) {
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

    this.replica = options.replica;
    this.shards = options.shards ?? NO_SHARDS;
    this.watchedKeys = new WatchedKeys(this.keyEvents, this.replica);
    this.levels = new LevelGate(() => this.replica.membership.featureLevel());
    this.readiness = options.readiness;
    this.settings = options.settings;
    this.clock = options.clock;
    this.logger = options.logger;
    this.limits = Object.assign(new ConnectionLimits(), options.limits);
    this.process = options.processFacts ?? currentProcessFacts();
    // The detour through nextTick lets messages go to other nodes, which have their own subscribers, before local subscribers are flushed.
    const later = options.defer ?? ((run) => process.nextTick(() => setImmediate(run)));
    const defer = options.defer ?? ((run) => void setImmediate(run));
    this.after = options.after ?? ((milliseconds, run) => void setTimeout(run, milliseconds));
    this.accounts = new UserAccounts({
      users: () => this.guard.users(),
      after: this.after,
      monotonicMs: () => performance.now(),
      processorMs: () => {
        const { user, system } = this.process.cpuMicroseconds();
        return (user + system) / 1000;
      },
      sharesTime: this.limits.sharesTime,
    });
    this.turns = new ClientTurns(this.limits.requestsPerTurnMs, defer, this.accounts);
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
    const knowsUsers = (): boolean => this.guard.credentialsRefusal() === null;
    const { shards, replica, keyEvents } = this;
    const classes = (): number =>
      replica.settings.current.keyspaceEvents ?? this.#config.notifyKeyspaceEvents;
    const keyspaceEvents = new KeyspaceEvents({
      shards,
      classes,
      deliver: (event) => this.pubsub.deliverApplied(event),
      missed: () => this.pubsub.missedKeyspaceEvents(),
    });
    // Keyspace notifications and tracking observe keys only while they have clients.
    this.pubsub = new PubSub({
      post: options.messages ?? relayWithoutPeers(),
      shards,
      nowMs: () => this.clock.nowMs(),
      after: this.after,
      publicationBytesMax: () => this.#config.peerFrameBytesMax - PEER_FRAME_OVERHEAD_BYTES,
      isSendingBehind: () => this.flushRound.isBehind,
      knowsUsers,
      replica,
      logger: this.logger,
      audienceChanged: (hasAny) => keyEvents[hasAny ? "listen" : "leave"](keyspaceEvents),
    });
    keyEvents.messages = this.pubsub;
    this.tracking = new Tracking({
      knowsUsers,
      clientById: (id) => this.clientById(id),
      keysOf: (client) => this.userOf(client)?.keyFilter(null, KeyAccess.None),
      keysMax: () => this.#config.trackingKeysMax,
      writer: () => this.writer,
      listens: (hasAny) => keyEvents[hasAny ? "listen" : "leave"](this.tracking),
      runId: () => this.runId,
      send: (node, request, done) => this.remoteClients.ask(node, "invalidate", request, done),
      defer,
      interrupted: () => this.#warn(REDIRECT_INTERRUPTED),
    });
    const { requests } = this.pubsub;
    requests.serve("invalidate", (request) => this.tracking.leases.received(request));
    const isUpgraded = (): boolean => replica.membership.featureLevel() >= LEVEL_0_5;
    this.remoteClients = new RemoteClients(this, requests, isUpgraded);
    let owned = shards.slots.record?.owned ?? ALL_SLOTS;
    shards.onChanged(() => {
      const before = owned;
      owned = shards.slots.record?.owned ?? ALL_SLOTS;
      const left = withoutSlots(before, owned);
      if (left.length === 0) return;
      this.pubsub.slotsLeft(left);
      // This node will not see the next changes of those keys.
      this.tracking.allChanged();
    });
    const kill = (filter: KillFilter): number => killMatching(this, filter);
    this.otherNodes = new OtherNodes(this, requests, kill);
    // Only this node sees its reads, so it relays their events. A relayed message would reach the other shards too.
    const readEvents = new KeyspaceEvents({
      shards,
      classes,
      deliver: (event) => {
        const here = this.pubsub.deliver(event);
        if (!shards.isSharded && this.pubsub.allReceivers(event) > here)
          this.pubsub.relay(event, 0);
      },
      missed: () => undefined,
    });
    this.lookups.missed = readEvents.keyMissed.bind(readEvents);
    this.randomBytes = options.randomBytes ?? ((count) => randomBytes(count));
    this.runId = this.randomBytes(20).toString("hex");
    this.startedAtMs = options.clock.nowMs();
    this.statistics = new Statistics(this.counters, this.tls);
    this.watch = new CommandWatch(this);
    this.decoderLimits.bulkBytesMax = options.config.protoMaxBulkBytes;
    this.tcpPort = options.config.port ?? options.config.tlsPort ?? 0;

    this.#peerClusterPorts = options.peerClusterPorts;
    this.misdirectedClients = new MisdirectedClients(
      this.logger,
      () => this.nowMs(),
      () => this.clusterPortsOf(),
    );
    const { sentinelPortOf = () => null } = options;
    this.sentinel = new Sentinel(this, sentinelPortOf, () => this.closeSockets());
    this.audited = new Set([
      ...auditedCommands(this.table),
      ...auditedCommands(this.sentinel.table),
    ]);
  }

  abstract readonly clientCount: number;
  abstract clients(): Iterable<ClientView>;
  abstract userAccounts(): readonly UserAccount[];
  abstract memoryRefusal(): string | null;
  abstract clientById(id: number): ClientView | undefined;
  /** Called when the connection's socket has closed. */
  abstract removed(connection: ClientView): void;
  protected abstract countOverTls(): number;
  /** Closes all clients but those of the HTTP port. */
  protected abstract closeSockets(): void;

  /** Takes over a changed configuration (CONFIG SET): the settings that can change at run time. */
  applyConfig(config: NodeConfig, changed: ReadonlySet<keyof NodeConfig>): void {
    this.#config = config;
    this.decoderLimits.bulkBytesMax = config.protoMaxBulkBytes;
    this.watch.applyConfig(config);
    if (changed.has("trackingKeysMax")) this.tracking.keepWithinLimit();
  }

  /** Called after the client's last reply. It then counts as disconnected, although its socket is still open. */
  parted(connection: ClientView): void {
    (connection.sentinel ?? this.pubsub).forget(connection);
    this.tracking.end(connection);
    this.watch.monitors.delete(connection);
    this.pause.left(connection);
    this.misdirectedClients.left(connection);
  }

  /** Reports a TLS handshake on a plaintext port. Logs only once, so that a port scanner cannot fill the log. */
  saidTlsHere(): void {
    if (this.#hasLoggedTls) return;
    this.#hasLoggedTls = true;
    const { tlsPort } = this.#config;
    const fields = { port: this.tcpPort, "tls-port": tlsPort ?? "no" };
    this.logger.warn(fields, "a client began a TLS handshake on the port without TLS");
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

  get announcesClusterMode(): boolean {
    return this.#config.announcesClusterMode;
  }

  clusterPortsOf(member?: Pick<MemberView, "name" | "isSelf">): ClientPorts {
    const { clusterClientPort: plain, clusterClientTlsPort: tls } = this.#config;
    if (member === undefined || member.isSelf) return { plain, tls };
    return this.#peerClusterPorts?.(member.name) ?? { plain: null, tls: null };
  }

  get redisVersion(): string {
    const announced = this.#config.announcedRedisVersion;
    if (announced !== REDIS_VERSION) return announced;
    // Clients choose their commands by the version, so it waits for the last member's upgrade.
    const isUpgrading = this.replica.membership.featureLevel() === RELEASED_LEVEL;
    return isUpgrading ? olderRedisOf(RELEASED_LEVEL, NO_VERSION_MARK)!.version : announced;
  }

  get defaultReadBoundMs(): number {
    return this.#config.readBoundMs;
  }

  get defaultConsistency(): Consistency {
    const { readConsistency } = this.#config;
    return readConsistency === "auto" ? this.replica.settings.defaultConsistency : readConsistency;
  }

  get reservedClientCount(): number {
    return this.admissionControl.reserved.count;
  }

  readinessRefusal(): string | null {
    return this.readiness.refusal();
  }

  explainModules(): void {
    this.#warn("MODULE LOAD was refused: modules are not supported");
  }

  #warn(message: string): void {
    const passed = this.#logLimiter.pass(message, this.nowMs());
    if (passed !== null) this.logger.warn(passed, message);
  }

  allows(client: ClientView, command: string): boolean {
    const user = this.userOf(client);
    return user !== undefined && this.guard.allows(user, command);
  }

  userOf(client: ClientView): User | undefined {
    return client.user === null ? undefined : this.guard.users().get(client.user);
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

  /** The cluster's clock has whole milliseconds, so this node's clock supplies the fraction. */
  clusterMicroseconds(): number {
    const now = this.replica.logicalNowMs() * 1000 + (this.clock.nowMicroseconds() % 1000);
    const isRepeated = now <= this.#lastMicroseconds && now > this.#lastMicroseconds - 2000;
    return (this.#lastMicroseconds = isRepeated ? this.#lastMicroseconds + 1 : now);
  }

  dataLimitBytes(): number {
    return dataLimitOf(this.config());
  }
}
