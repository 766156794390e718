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
import type { FlushedClient, FlushRound } from "../output/flush-round.ts";
import type { ClientView } from "../../../security/client/client-view.ts";
import type { ServerView } from "../../commands/server-view.ts";
import type { KeyEvents } from "../key-events.ts";
import type { LevelGate } from "./level-gate.ts";
import type { ConnectionLimits } from "../limits.ts";
import type { ServerLogger } from "../../../platform/logging/server-logger.ts";
import type { ClientTurns } from "./client-turns.ts";
import type { Sentinel } from "../sentinel/sentinel.ts";
import type { QueuedWork } from "../../monitoring/queued-work.ts";
import type { ClientPause } from "../../monitoring/client-pause.ts";
import type { WatchedKeys } from "../transactions/transaction.ts";
import type { AuditTrail } from "../../../security/audit/audit-trail.ts";

export interface ConnectionHost extends ServerView {
  readonly audit: AuditTrail;
  readonly guard: AccessControl;
  readonly admissionControl: AdmissionControl;
  readonly levels: LevelGate;
  /** Reports key changes as this node applies them. */
  readonly keyEvents: KeyEvents;
  readonly lookups: LookupCounters;
  readonly watchedKeys: WatchedKeys;
  /** The commands that are always written to the audit log. */
  readonly audited: ReadonlySet<RunnableCommand>;
  readonly table: CommandTable;
  readonly sentinel: Sentinel;
  readonly writePath: WritePath;
  /** The vector index. Without it, searches scan every element. */
  readonly elements: ElementIndex | null;
  readonly documents: DocumentIndexes | null;
  readonly pause: ClientPause<FlushedClient>;
  readonly flushRound: FlushRound;
  readonly turns: ClientTurns;
  readonly queuedWork: QueuedWork;
  readonly closings: TurnQueue;
  readonly clock: ServerClock;
  readonly logger: ServerLogger;
  readonly limits: ConnectionLimits;
  /** One object, changed in place when proto-max-bulk-len changes. */
  readonly decoderLimits: DecoderLimits;
  readonly pool: ChunkPool;
  /** Returns the current configuration. */
  config(): NodeConfig;
  /** The client whose write is being applied, or null if it is not a client of this node. */
  writer: ClientView | null;
  /** Reports a TLS handshake on a plaintext port. */
  saidTlsHere(): void;
  /** Called when the connection's socket has closed. */
  removed(client: ClientView): void;
  /** Called after the client's last reply. It then counts as disconnected, although its socket is still open. */
  parted(client: ClientView): void;
}
