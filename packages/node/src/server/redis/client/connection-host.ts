/** What all connections of a server share. */
import type { AccessControl } from "../../../security/authorization/access-control.ts";
import type { LookupCounters, RunnableCommand } from "../../../engine/commands/command.ts";
import type { CommandTable } from "../../../engine/commands/registry/table.ts";
import type { DocumentIndexes } from "../../../search/document-index/document-indexes.ts";
import type { ElementIndex } from "../../../search/vector-set-index/element-index.ts";
import type { TurnQueue } from "../../../platform/os/turn-queue.ts";
import type { NodeConfig } from "../../../config/node-config.ts";
import type { WritePath } from "../../../cluster/replica/write-path.ts";
import type { ChunkPool } from "../../../engine/resp/chunk-pool.ts";
import type { DecoderLimits } from "../../../engine/resp/limits.ts";
import type { ServerClock } from "../clock.ts";
import type { AdmissionControl } from "./admission-control.ts";
import type { FlushedClient } from "../output/flush-round.ts";
import type { ToldClient } from "../output/invalidation-order.ts";
import type { ClientView } from "../../../engine/commands/views/client-view.ts";
import type { ServerView } from "../../../engine/commands/views/server-view.ts";
import type { KeyEvents } from "../key-events.ts";
import type { LevelGate } from "./level-gate.ts";
import type { ConnectionLimits } from "../limits.ts";
import type { ServerLogger } from "../../../platform/logging/server-logger.ts";
import type { ClientTurns } from "./client-turns.ts";
import type { Sentinel } from "../sentinel/sentinel.ts";
import type { QueuedWork } from "../queued-work.ts";
import type { Statistics } from "../monitoring/statistics.ts";
import type { ClientPause } from "../monitoring/client-pause.ts";
import type { CommandWatch } from "../monitoring/command-watch.ts";
import type { WatchedKeys } from "../transactions/watched-keys.ts";
import type { TlsStatistics } from "../tls/tls-statistics.ts";
import type { Tracking } from "../../tracking/tracking.ts";
import type { AuditTrail } from "../../../security/audit/audit-trail.ts";

export interface ConnectionHost {
  readonly view: ServerView;
  readonly audit: AuditTrail;
  readonly guard: AccessControl;
  readonly admissionControl: AdmissionControl;
  readonly levels: LevelGate;
  /** Which keys change, as this node applies it. */
  readonly keyEvents: KeyEvents;
  readonly lookups: LookupCounters;
  readonly watchedKeys: WatchedKeys;
  /** Commands that are in the audit trail whenever they run. */
  readonly audited: ReadonlySet<RunnableCommand>;
  readonly table: CommandTable;
  readonly sentinel: Sentinel;
  readonly writePath: WritePath;
  /** Null: reads look at every element. */
  readonly elements: ElementIndex | null;
  readonly documents: DocumentIndexes | null;
  readonly statistics: Statistics;
  readonly watch: CommandWatch;
  readonly pause: ClientPause<FlushedClient>;
  readonly turns: ClientTurns;
  readonly queuedWork: QueuedWork;
  readonly closings: TurnQueue;
  readonly tracking: Tracking;
  readonly tls: TlsStatistics;
  readonly clock: ServerClock;
  readonly logger: ServerLogger;
  readonly limits: ConnectionLimits;
  /** One object, changed in place when proto-max-bulk-len changes. */
  readonly decoderLimits: DecoderLimits;
  readonly pool: ChunkPool;
  /** The configuration in force now. */
  config(): NodeConfig;
  /** The connection has replies that were not made by a read event of its own: flush it soon. */
  markDirty(client: FlushedClient): void;
  /** The same, before all others. */
  markFirst(client: ToldClient): void;
  /** The same, but others may come first: the client hears what many others hear, and there may be more of it soon. */
  markListener(client: FlushedClient): void;
  /** What it is answered next leaves behind what anybody has been told by the end of that answer. */
  markGated(client: ToldClient): void;
  /** Sends what was marked so far to be sent first. False: not all of it yet, and nothing else may be sent. */
  flushFirst(): boolean;
  /** See FlushRound.isBehind. */
  readonly isSendingBehind: boolean;
  /** Whose write is being applied; null: that of no client of this node. */
  writer: ClientView | null;
  /** A client spoke TLS where it is not spoken. */
  saidTlsHere(): void;
  /** The connection's socket is closed. */
  removed(client: ClientView): void;
  /** It has its last answer and hears nothing more: for others it is gone, though not its socket. */
  parted(client: ClientView): void;
}
