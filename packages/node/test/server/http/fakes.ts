import { Keyspace } from "@ferrite/storage";
import { MemoryQuotas } from "../../../src/engine/commands/memory-quotas.ts";
import type { DiskFacts } from "../../../src/cluster/replica/disk/disk-watch.ts";
import { CommandCounts } from "../../../src/server/monitoring/statistics.ts";
import type { Registry } from "prom-client";
import { startHttpServer, type HttpServerOptions } from "../../../src/server/http/http-server.ts";
import type { HttpServerHandle } from "../../../src/server/http/listener.ts";
import type { CredentialHealth } from "../../../src/platform/tls/live-credentials.ts";
import { DurationCounts } from "../../../src/platform/os/duration-counts.ts";
import type { DiskMetricsSource } from "../../../src/diagnostics/metrics/storage-metrics.ts";
import { TlsStatistics } from "../../../src/server/monitoring/tls-statistics.ts";
import { AuditOff } from "../../../src/security/audit/audit-service.ts";
import { SemanticCacheCounts } from "../../../src/server/http/semantic-cache/cache-counts.ts";
import { Readiness } from "../../../src/cluster/replica/readiness.ts";
import { TIERING_OFF } from "../../../src/cluster/replica/tiering/tiering-facts.ts";
import { HttpRefusals } from "../../../src/server/http/counters.ts";
import {
  createMetricsRegistry,
  type MetricsSources,
} from "../../../src/diagnostics/metrics/registry.ts";

/** A node's state as the HTTP server sees it; tests change the fields. */
export class FakeNode {
  leader: string | null = "id-1";
  commit = 50;
  applied = 50;
  catchingUp = false;
  forming = false;
  lacksKeys = false;
  draining = false;
  diskFull = false;
  disk: DiskFacts = { stalledMs: null, stalls: 0, damages: 0, missingUpTo: null };
  writeRefusal: string | null = null;
  usersRefusal: string | null = null;
  startupProblem: string | null = null;
  certificateWarnings: readonly string[] = [];
  certificates: readonly CredentialHealth[] = [];
  /** The log worker's response to a ping. */
  ping: (onAnswer: () => void) => void = (onAnswer) => onAnswer();

  readonly counters = {
    connectionsReceived: 3,
    commandsProcessed: 1234,
    rejectedConnections: 1,
    reads: 0,
    writes: 0,
    netInputBytes: 1000,
    netOutputBytes: 2000,
    lookups: { hits: 5, misses: 6 },
    keyspaceHits: 5,
    keyspaceHitsBeforeReset: 0,
    keyspaceMisses: 6,
    expiredKeys: 7,
    evictedKeys: 0,
    errorReplies: 8,
    protocolErrors: 9,
  };

  readonly tls = new TlsStatistics(() => 2);
  readonly writes = new DurationCounts();
  space: DiskMetricsSource["space"] = () => Promise.resolve({ freeBytes: 3, sizeBytes: 10 });

  sources(): MetricsSources {
    return {
      tenants: {
        userAccounts: () => [],
        quotas: () => new MemoryQuotas(new Keyspace({ hashSeed: 1 })),
      },
      answers: {
        knownCacheEntries: 3,
        knownNamespaces: 2,
        tableBytes: 128,
        vectorBytes: 400,
        vectorLosses: 0,
        searchRefusal: null,
        searchDurations: new DurationCounts(),
      },
      answerCounts: new SemanticCacheCounts(),
      replica: {
        leases: () => ({ holders: [], suspended: [], suspensionCount: 0 }),
        clockOffsetMs: () => -1500,
        role: () => "leader",
        term: () => 4,
        leaderId: () => this.leader,
        commitIndex: () => this.commit,
        appliedIndex: () => this.applied,
        lastIndex: () => 60,
        firstIndex: () => 11,
        snapshotIndex: () => 10,
        logBytes: () => 4096,
        members: () => [
          {
            id: "id-1",
            name: "n1",
            peerAddress: "h:1",
            clientAddress: "h:2",
            learner: false,
            isSelf: true,
            isLeader: true,
            connected: true,
            matchIndex: 60,
          },
          {
            id: "id-2",
            name: "n2",
            peerAddress: "h:3",
            clientAddress: "h:4",
            learner: false,
            isSelf: false,
            isLeader: false,
            connected: false,
            matchIndex: null,
          },
        ],
        membership: { change: () => null, featureLevel: () => 1 },
        snapshotInProgress: () => false,
        snapshotBytesSent: () => 0,
        tiering: () => TIERING_OFF,
        logBytesRead: () => 0,
        disk: () => this.disk,
        checks: { verdict: null, check: () => undefined },
        leaderSilenceMs: () => 1500,
        writeRefusal: () => this.writeRefusal,
      },
      server: {
        counters: this.counters,
        tls: this.tls,
        pubsub: {
          counters: {
            published: 1,
            delivered: 2,
            unconfirmed: 0,
            withheld: 0,
            droppedClients: 0,
            interruptedClients: 0,
          },
          size: () => 3,
        },
        clientCount: 2,
        watch: { slowLog: { total: 3 } },
        reservedClientCount: 1,
        startedAtMs: 1_700_000_000_000,
        ferriteVersion: "0.1.0",
        statistics: {
          commands: () => [
            Object.assign(new CommandCounts("get"), {
              calls: 11,
              timedCalls: 11,
              timedMicroseconds: 5,
              rejectedCalls: 1,
              failedCalls: 2,
            }),
          ],
          errors: () => [["ERR", 8]],
        },
      },
      keyspace: {
        keyspace: () => ({
          size: 100,
          volatileSize: 20,
          dataBytes: 8192,
          blockBytes: 4096,
          blockBytesMax: 16_384,
        }),
        memoryLimitBytes: () => 0,
        hasEvictable: () => false,
      },
      logins: {
        counters: {
          accepted: 4,
          refused: 3,
          throttled: 2,
          busy: 1,
          failed: 0,
          fromCache: 1,
          rehashed: 0,
        },
        delayedUsers: () => 1,
        delayedAddresses: () => 0,
        hashingQueue: () => 0,
        hashingRestarts: () => 0,
        unauthenticatedClients: () => 5,
      },
      access: {
        users: () => ({ revision: 7, size: 2 }),
        denials: { deniedCommands: 6, deniedKeys: 0, deniedChannels: 0, deniedCertificates: 0 },
      },
      audit: new AuditOff(),
      certificates: { health: () => this.certificates },
      http: { refusals: new HttpRefusals(), tokenFileRefusal: () => null },
      latency: { writes: this.writes, commands: new DurationCounts() },
      disk: { space: this.space, isShort: () => this.diskFull },
      backups: { lastStoredMs: () => 0, archiveDueMs: () => 0 },
    };
  }

  readonly readiness: Readiness = new Readiness({
    replica: {
      leaderId: () => this.leader,
      writeRefusal: () => this.writeRefusal,
      commitIndex: () => this.commit,
      appliedIndex: () => this.applied,
      isCatchingUp: () => this.catchingUp,
      disk: () => this.disk,
    },
    isDraining: () => this.draining,
    lacksKeys: () => this.lacksKeys,
    awaitsRaise: () => this.forming,
    shortage: () => (this.diskFull ? "room" : null),
    credentialsRefusal: () => this.usersRefusal,
    certificateWarnings: () => this.certificateWarnings,
  });

  /** Simulates a node that has had no leader for so long that it refuses writes. */
  loseLeader(): void {
    this.leader = null;
    this.writeRefusal = "CLUSTERDOWN no leader for 10000 ms; the write was not applied";
  }

  registry(): Registry {
    return createMetricsRegistry(this.sources());
  }

  start(options: Partial<HttpServerOptions> = {}): Promise<HttpServerHandle> {
    return startHttpServer({
      host: "127.0.0.1",
      port: 0,
      registry: this.registry(),
      readiness: this.readiness,
      startupProblem: () => this.startupProblem,
      liveness: { pingLogWorker: (onAnswer) => this.ping(onAnswer) },
      ...options,
    });
  }
}
