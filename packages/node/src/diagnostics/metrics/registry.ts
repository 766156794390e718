/** Puts the metrics of all subsystems into one registry of the node's own: several nodes may live in one process. */
import { Registry } from "prom-client";
import { AT_REST_OFF } from "../../security/encryption-at-rest/at-rest-off.ts";
import { registerAccessMetrics, type AccessMetricsSource } from "./access-metrics.ts";
import { registerAnswerQueriesMetrics } from "./answer-queries-metrics.ts";
import { registerAnswersMetrics, type AnswersMetricsSource } from "./answers-metrics.ts";
import {
  registerElementIndexMetrics,
  type ElementIndexMetricsSource,
} from "./element-index-metrics.ts";
import type { AnswerCounts } from "../../server/http/semantic-cache/answer-counts.ts";
import { registerAtRestMetrics, type AtRestMetricsSource } from "./at-rest-metrics.ts";
import { registerAuditMetrics, type AuditMetricsSource } from "./audit-metrics.ts";
import { registerAuthMetrics, type AuthMetricsSource } from "./auth-metrics.ts";
import { registerBackupMetrics, type BackupMetricsSource } from "./backup-metrics.ts";
import type { CertificatesView } from "../../engine/commands/views/certificates-view.ts";
import { registerCertificateMetrics } from "./certificate-metrics.ts";
import { registerDiskMetrics, type DiskMetricsSource } from "./disk-metrics.ts";
import { registerHttpMetrics, type HttpMetricsSource } from "./http-metrics.ts";
import { registerGossipMetrics, type GossipMetricsSource } from "./gossip-metrics.ts";
import { registerKeyspaceMetrics, type KeyspaceMetricsSource } from "./keyspace-metrics.ts";
import { registerLatencyMetrics, type LatencyMetricsSource } from "./latency-metrics.ts";
import { registerPeerMetrics, type PeerMetricsSource } from "./peer-metrics.ts";
import { registerProbeMetrics, type ProbeMetricsSource } from "./probe-metrics.ts";
import { registerProcessMetrics } from "./process-metrics.ts";
import { registerPubSubMetrics, type PubSubMetricsSource } from "./pubsub-metrics.ts";
import { registerRaftMetrics, type RaftMetricsSource } from "./raft-metrics.ts";
import { registerSearchMetrics, type SearchMetricsSource } from "./search-metrics.ts";
import { registerServerMetrics, type ServerMetricsSource } from "./server-metrics.ts";
import { registerShardMetrics, type ShardMetricsSource } from "./shard-metrics.ts";

export interface MetricsSources {
  readonly replica: RaftMetricsSource;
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
  readonly answers: AnswersMetricsSource;
  readonly answerCounts: AnswerCounts;
  /** Absent where searches look at every element. */
  readonly elements?: ElementIndexMetricsSource;
  /** Absent where there are no search indexes. */
  readonly search?: SearchMetricsSource;
  /** Absent: nothing is encrypted on disk. */
  readonly atRest?: AtRestMetricsSource;
  /** Absent where there are no links to other nodes. */
  readonly peers?: PeerMetricsSource;
  /** Absent where there is no gossip. */
  readonly gossip?: GossipMetricsSource;
  /** Absent where nobody is pinged. */
  readonly probes?: ProbeMetricsSource;
  /** Absent for a server that cannot be part of a sharded cluster. */
  readonly shards?: ShardMetricsSource;
}

/** A registry with everything a node measures. Values are read when it is scraped. */
export function createMetricsRegistry(sources: MetricsSources): Registry {
  const registry = new Registry();
  registerProcessMetrics(registry, { version: sources.server.ferriteVersion });
  registerRaftMetrics(registry, sources.replica);
  registerServerMetrics(registry, sources.server);
  registerPubSubMetrics(registry, sources.server.pubsub);
  registerKeyspaceMetrics(registry, sources.keyspace);
  registerAuthMetrics(registry, sources.logins);
  registerAccessMetrics(registry, sources.access);
  registerAuditMetrics(registry, sources.audit);
  registerCertificateMetrics(registry, sources.certificates);
  registerHttpMetrics(registry, sources.http);
  registerLatencyMetrics(registry, sources.latency);
  registerDiskMetrics(registry, sources.disk);
  registerBackupMetrics(registry, sources.backups);
  registerAnswersMetrics(registry, sources.answers);
  registerAnswerQueriesMetrics(registry, sources.answerCounts);
  registerAtRestMetrics(registry, sources.atRest ?? AT_REST_OFF);
  if (sources.elements !== undefined) registerElementIndexMetrics(registry, sources.elements);
  if (sources.search !== undefined) registerSearchMetrics(registry, sources.search);
  if (sources.peers !== undefined) registerPeerMetrics(registry, sources.peers);
  if (sources.gossip !== undefined) registerGossipMetrics(registry, sources.gossip);
  if (sources.probes !== undefined) registerProbeMetrics(registry, sources.probes);
  if (sources.shards !== undefined) registerShardMetrics(registry, sources.shards);
  return registry;
}
