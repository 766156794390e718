/** The dependencies and options of the RESP server. */
import type { AccessControl } from "../../security/authorization/access-control.ts";
import type { AccessView } from "../../security/authorization/access-view.ts";
import type { AtRestView } from "../../security/encryption-at-rest/at-rest-view.ts";
import type { AuditTrail } from "../../security/audit/audit-trail.ts";
import type { CertificatesView, ShutdownView } from "../commands/server-view.ts";
import type { CheckupView } from "../commands/checkup-view.ts";
import type { CommandTable } from "../../engine/commands/registry/table.ts";
import type { DocumentIndexes } from "../../search/document-index/document-indexes.ts";
import type { KeyEvents } from "./key-events.ts";
import type { ElementIndex } from "../../search/vector-set-index/element-index.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import type { ReplicaView } from "../../cluster/replica/replica-view.ts";
import type { PubSubTransport } from "../pubsub/transport.ts";
import type { Readiness } from "../../cluster/replica/readiness.ts";
import type { WritePath } from "../../cluster/replica/write-path.ts";
import type { ServerClock } from "./clock.ts";
import type { ProcessFacts } from "../monitoring/process-facts.ts";
import type { ShardsView } from "../../cluster/shards/shards-view.ts";
import type { SettingsView } from "../../config/settings-view.ts";
import type { SentinelPortOf } from "./sentinel/topology.ts";
import type { ConnectionLimits } from "./limits.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import type { TlsServiceOptions } from "./listeners/tls-service.ts";

export interface RespServerOptions {
  readonly config: NodeConfig;
  readonly table: CommandTable;
  readonly writePath: WritePath;
  /** The vector index. Without it, searches scan every element of a vector set. */
  readonly elements?: ElementIndex;
  readonly documents?: DocumentIndexes;
  /** For listeners that exist before the server. */
  readonly keyEvents?: KeyEvents;
  readonly replica: ReplicaView;
  /** Absent: the node cannot be part of a sharded cluster. */
  readonly shards?: ShardsView;
  readonly settings: SettingsView;
  readonly guard: AccessControl;
  readonly access: AccessView;
  readonly audit: AuditTrail;
  /** Decides the reply to PING, and whether clients should fail over to another node. */
  readonly readiness: Pick<Readiness, "refusal" | "isCutOff">;
  readonly clock: ServerClock;
  readonly logger: ServerLogger;
  readonly limits?: Partial<ConnectionLimits>;
  /** The certificates for the TLS port. The port opens only if it is also configured. */
  readonly tls?: TlsServiceOptions;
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
  /** 1 when not given. */
  readonly firstClientId?: number;
  /** False: read by "data" events only. */
  readonly staticReads?: boolean;
  /** Runs a callback after the current event loop iteration. The default uses `setImmediate`. */
  readonly defer?: (run: () => void) => void;
  /** Runs a callback after a delay. The default uses `setTimeout`. */
  readonly after?: (milliseconds: number, run: () => void) => void;
  /** The randomness for IDs and ACL GENPASS. The default is the system's. */
  readonly randomBytes?: (count: number) => Buffer;
}
