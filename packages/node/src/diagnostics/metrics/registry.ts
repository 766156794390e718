/** Collects the metrics of all subsystems. Each node has its own registry, because several nodes may share a process. */
import { Registry } from "prom-client";
import { AT_REST_OFF } from "../../security/encryption-at-rest/at-rest-view.ts";
import {
  accessMetrics,
  authMetrics,
  auditMetrics,
  type AccessMetricsSource,
  type AuthMetricsSource,
  type AuditMetricsSource,
} from "./security-metrics.ts";
import {
  answerQueriesMetrics,
  answersMetrics,
  searchMetrics,
  elementIndexMetrics,
} from "./search-metrics.ts";
import type { SemanticCacheCounts } from "../../server/http/semantic-cache/cache-counts.ts";
import {
  atRestMetrics,
  backupMetrics,
  diskMetrics,
  keyspaceMetrics,
  tieringMetrics,
  type AtRestMetricsSource,
  type BackupMetricsSource,
  type DiskMetricsSource,
  type KeyspaceMetricsSource,
  type TieringMetricsSource,
} from "./storage-metrics.ts";
import type { CertificatesView } from "../../server/commands/server-view.ts";
import { certificateMetrics } from "./certificate-metrics.ts";
import {
  httpMetrics,
  latencyMetrics,
  pubsubMetrics,
  serverMetrics,
  type HttpMetricsSource,
  type LatencyMetricsSource,
  type PubSubMetricsSource,
  type ServerMetricsSource,
} from "./server-metrics.ts";
import {
  gossipMetrics,
  peerMetrics,
  probeMetrics,
  type GossipMetricsSource,
  type PeerMetricsSource,
  type ProbeMetricsSource,
} from "./peer-metrics.ts";
import { registerMetrics } from "./metric.ts";
import { registerProcessMetrics } from "./process-metrics.ts";
import { raftMetrics, type RaftMetricsSource } from "./raft-metrics.ts";
import { shardMetrics, type ShardMetricsSource } from "./shard-metrics.ts";
import type { ElementIndex } from "../../search/vector-set-index/element-index.ts";
import type { DocumentIndexes } from "../../search/document-index/document-indexes.ts";
import type { SemanticCacheFacts } from "../../search/semantic-cache/cache-index.ts";

export interface MetricsSources {
  readonly replica: RaftMetricsSource & TieringMetricsSource;
  readonly server: ServerMetricsSource & { readonly pubsub: PubSubMetricsSource };
  readonly keyspace: KeyspaceMetricsSource;
  readonly logins: AuthMetricsSource;
  readonly access: AccessMetricsSource;
  readonly audit: AuditMetricsSource;
  readonly certificates: CertificatesView;
  readonly http: HttpMetricsSource;
  readonly latency: LatencyMetricsSource;
  readonly disk: DiskMetricsSource;
  readonly backups: BackupMetricsSource;
  readonly answers: SemanticCacheFacts;
  readonly answerCounts: SemanticCacheCounts;
  /** Absent if there is no vector set index. */
  readonly elements?: ElementIndex | null;
  /** Absent where there are no search indexes. */
  readonly search?: DocumentIndexes | null;
  /** Absent without encryption at rest. */
  readonly atRest?: AtRestMetricsSource | null;
  /** Absent where there are no links to other nodes. */
  readonly peers?: PeerMetricsSource | null;
  /** Absent where there is no gossip. */
  readonly gossip?: GossipMetricsSource | null;
  /** Absent if the failure detector is off. */
  readonly probes?: ProbeMetricsSource | null;
  /** Absent for a server that cannot be part of a sharded cluster. */
  readonly shards?: ShardMetricsSource | null;
}

export function createMetricsRegistry(sources: MetricsSources): Registry {
  const registry = new Registry();
  registerProcessMetrics(registry, { version: sources.server.ferriteVersion });
  registerMetrics(registry, [
    ...raftMetrics(sources.replica),
    ...serverMetrics(sources.server),
    ...pubsubMetrics(sources.server.pubsub),
    ...keyspaceMetrics(sources.keyspace),
    ...tieringMetrics(sources.replica),
    ...authMetrics(sources.logins),
    ...accessMetrics(sources.access),
    ...auditMetrics(sources.audit),
    ...certificateMetrics(sources.certificates),
    ...httpMetrics(sources.http),
    ...latencyMetrics(sources.latency),
    ...diskMetrics(sources.disk),
    ...backupMetrics(sources.backups),
    ...answersMetrics(sources.answers),
    ...answerQueriesMetrics(sources.answerCounts),
    ...atRestMetrics(sources.atRest ?? AT_REST_OFF),
    ...(sources.elements ? elementIndexMetrics(sources.elements) : []),
    ...(sources.search ? searchMetrics(sources.search) : []),
    ...(sources.peers ? peerMetrics(sources.peers) : []),
    ...(sources.gossip ? gossipMetrics(sources.gossip) : []),
    ...(sources.probes ? probeMetrics(sources.probes) : []),
    ...(sources.shards ? shardMetrics(sources.shards) : []),
  ]);
  return registry;
}
