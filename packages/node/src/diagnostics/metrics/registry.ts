/** Collects the metrics of all subsystems. Each node has its own registry, because several nodes may share a process. */
import { Registry } from "prom-client";
import { AT_REST_OFF } from "../../security/encryption-at-rest/at-rest-view.ts";
import * as security from "./security-metrics.ts";
import * as search from "./search-metrics.ts";
import type { SemanticCacheCounts } from "../../server/http/semantic-cache/cache-counts.ts";
import * as storage from "./storage-metrics.ts";
import type { CertificatesView } from "../../server/commands/server-view.ts";
import { certificateMetrics } from "./certificate-metrics.ts";
import * as server from "./server-metrics.ts";
import * as peer from "./peer-metrics.ts";
import { registerMetrics } from "./metric.ts";
import { registerProcessMetrics } from "./process-metrics.ts";
import { raftMetrics, type RaftMetricsSource } from "./raft-metrics.ts";
import { shardMetrics, type ShardMetricsSource } from "./shard-metrics.ts";
import { tenantMetrics, type TenantMetricsSource } from "./tenant-metrics.ts";
import type { ElementIndex } from "../../search/vector-set-index/element-index.ts";
import type { DocumentIndexes } from "../../search/document-index/document-indexes.ts";
import type { SemanticCacheFacts } from "../../search/semantic-cache/cache-index.ts";

export interface MetricsSources {
  readonly replica: RaftMetricsSource & storage.TieringMetricsSource;
  readonly server: server.ServerMetricsSource & { readonly pubsub: server.PubSubMetricsSource };
  readonly keyspace: storage.KeyspaceMetricsSource;
  readonly tenants: TenantMetricsSource;
  readonly logins: security.AuthMetricsSource;
  readonly access: security.AccessMetricsSource;
  readonly audit: security.AuditMetricsSource;
  readonly certificates: CertificatesView;
  readonly http: server.HttpMetricsSource;
  readonly latency: server.LatencyMetricsSource;
  readonly disk: storage.DiskMetricsSource;
  readonly backups: storage.BackupMetricsSource;
  readonly answers: SemanticCacheFacts;
  readonly answerCounts: SemanticCacheCounts;
  /** Absent if there is no vector set index. */
  readonly elements?: ElementIndex | null;
  /** Absent where there are no search indexes. */
  readonly search?: DocumentIndexes | null;
  /** Absent without encryption at rest. */
  readonly atRest?: storage.AtRestMetricsSource | null;
  /** Absent where there are no links to other nodes. */
  readonly peers?: peer.PeerMetricsSource | null;
  /** Absent where there is no gossip. */
  readonly gossip?: peer.GossipMetricsSource | null;
  /** Absent if the failure detector is off. */
  readonly probes?: peer.ProbeMetricsSource | null;
  /** Absent for a server that cannot be part of a sharded cluster. */
  readonly shards?: ShardMetricsSource | null;
}

export function createMetricsRegistry(sources: MetricsSources): Registry {
  const registry = new Registry();
  registerProcessMetrics(registry, { version: sources.server.ferriteVersion });
  registerMetrics(registry, [
    ...raftMetrics(sources.replica),
    ...server.serverMetrics(sources.server),
    ...server.pubsubMetrics(sources.server.pubsub),
    ...storage.keyspaceMetrics(sources.keyspace),
    ...storage.tieringMetrics(sources.replica),
    ...tenantMetrics(sources.tenants),
    ...security.authMetrics(sources.logins),
    ...security.accessMetrics(sources.access),
    ...security.auditMetrics(sources.audit),
    ...certificateMetrics(sources.certificates),
    ...server.httpMetrics(sources.http),
    ...server.latencyMetrics(sources.latency),
    ...storage.diskMetrics(sources.disk),
    ...storage.backupMetrics(sources.backups),
    ...search.answersMetrics(sources.answers),
    ...search.answerQueriesMetrics(sources.answerCounts),
    ...storage.atRestMetrics(sources.atRest ?? AT_REST_OFF),
    ...(sources.elements ? search.elementIndexMetrics(sources.elements) : []),
    ...(sources.search ? search.searchMetrics(sources.search) : []),
    ...(sources.peers ? peer.peerMetrics(sources.peers) : []),
    ...(sources.gossip ? peer.gossipMetrics(sources.gossip) : []),
    ...(sources.probes ? peer.probeMetrics(sources.probes) : []),
    ...(sources.shards ? shardMetrics(sources.shards) : []),
  ]);
  return registry;
}
