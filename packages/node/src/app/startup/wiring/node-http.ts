/**
 * Starts a node's HTTP servers, including the temporary one that serves health probes during startup. Fastify and the
 * metrics load on demand, so a node without an HTTP port starts faster and uses less memory.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Logger } from "pino";
import { hasEvictable } from "../../../engine/commands/memory-refusals.ts";
import type { AtRestService } from "../../../security/encryption-at-rest/at-rest-service.ts";
import type { AuditService } from "../../../security/audit/audit-service.ts";
import type { NodeConfig } from "../../../config/node-config.ts";
import type { Settings } from "../../../config/settings.ts";
import type { HandleRequest } from "../../../server/http/api/api-server.ts";
import { SemanticCacheCounts } from "../../../server/http/semantic-cache/cache-counts.ts";
import { HttpRefusals } from "../../../server/http/counters.ts";
import type { HttpServerHandle } from "../../../server/http/listener.ts";
import type * as HttpServer from "../../../server/http/http-server.ts";
import type * as Metrics from "../../../diagnostics/metrics/registry.ts";
import { HTTP_LIMITS } from "../../../server/http/limits.ts";
import { TokenRegistry } from "../../../server/http/tokens/token-registry.ts";
import { tokenFileProblem } from "../../../server/http/tokens/token-file.ts";
import type {
  GossipMetricsSource,
  PeerMetricsSource,
  ProbeMetricsSource,
} from "../../../diagnostics/metrics/peer-metrics.ts";
import type { Readiness } from "../../../cluster/replica/readiness.ts";
import type { ShardMetricsSource } from "../../../diagnostics/metrics/shard-metrics.ts";
import type { RespServer } from "../../../server/redis/server.ts";
import { httpConnectionLimit } from "./client-limits.ts";
import { httpTls } from "./client-tls.ts";
import type { Draining } from "../shutdown/draining.ts";
import { diskSpace } from "../../../platform/os/disk-space.ts";
import { httpNode } from "./http-node.ts";
import type { LiveReplicaView } from "./live-replica-view.ts";
import type { NodeAccess } from "./node-access.ts";
import type { NodeCertificates } from "./node-certificates.ts";
import type { RunningReplica } from "../boot/open-replica.ts";
import type { StartProgress } from "../boot/start-progress.ts";
import type { SemanticCacheIndex } from "../../../search/semantic-cache/cache-index.ts";

/** Serves health probes on `http-port` during startup. Does nothing unless the port is fixed. */
export async function waitingServer(parts: {
  readonly config: NodeConfig;
  readonly settings: Settings;
  readonly certificates: NodeCertificates;
  readonly logger: Logger;
  problem(): string;
  startupProblem(): string | null;
}): Promise<{ close(): Promise<void> }> {
  const { config, settings, certificates, logger } = parts;
  if (config.httpPort === null || config.httpPort === 0) return { close: () => Promise.resolve() };
  const { startWaitingServer } = await import("../../../server/http/http-server.ts");
  return await startWaitingServer({
    host: config.httpBind,
    port: config.httpPort,
    tls: httpTls(settings, certificates),
    problem: () => parts.problem(),
    startupProblem: () => parts.startupProblem(),
    onError: (error) => logger.error({ err: error }, "an HTTP request failed"),
  });
}

/** A faster start opens no temporary server. */
const PROBES_AFTER_MS = 1_000;

/** Serves health probes while `work` is pending, if it takes long. */
export async function withStartupProbes<T>(
  work: Promise<T>,
  ports: { readonly open: () => Promise<{ close(): Promise<void> }>; readonly logger: Logger },
): Promise<T> {
  let probeServer: Promise<{ close(): Promise<void> } | null> = Promise.resolve(null);
  const timer = setTimeout(() => {
    // Only a warning: the real server needs the same port soon, and then fails the start with the cause.
    probeServer = ports.open().catch((error: unknown) => {
      ports.logger.warn(
        { err: error },
        "health probes are not served while the node reads its data from disk",
      );
      return null;
    });
  }, PROBES_AFTER_MS);
  try {
    return await work;
  } finally {
    clearTimeout(timer);
    await (await probeServer)?.close();
  }
}

export function loadHttpModules(): Promise<[typeof HttpServer, typeof Metrics]> {
  return Promise.all([
    import("../../../server/http/http-server.ts"),
    import("../../../diagnostics/metrics/registry.ts"),
  ]);
}

export async function startHttp(parts: {
  readonly config: NodeConfig;
  readonly settings: Settings;
  readonly view: LiveReplicaView;
  readonly running: RunningReplica;
  readonly peers: PeerMetricsSource;
  readonly gossip: GossipMetricsSource | null;
  readonly probes: ProbeMetricsSource | null;
  readonly server: RespServer;
  readonly shards: ShardMetricsSource;
  readonly access: NodeAccess;
  readonly audit: AuditService;
  readonly certificates: NodeCertificates;
  readonly atRest: AtRestService | null;
  readonly readiness: Readiness;
  readonly draining: Draining;
  readonly progress: StartProgress;
  readonly openFilesMax: number | null;
  readonly answers: SemanticCacheIndex;
  readonly logger: Logger;
}): Promise<HttpServerHandle | null> {
  const { config, settings, view, running, server, access, audit, logger } = parts;
  const { certificates } = parts;
  if (config.httpPort === null) return null;
  const [{ startHttpServer }, { createMetricsRegistry }] = await loadHttpModules();
  const onError = (error: Error): void => logger.error({ err: error }, "an HTTP request failed");
  const monotonicNowMs = (): number => performance.now();
  const tokens = await TokenRegistry.open({
    settings: () => settings.current(),
    audit,
    logger,
    monotonicNowMs,
  });
  settings.checkBefore(["authTokenFile"], (next) => tokenFileProblem(next));
  settings.onChange((_config, changed) => {
    if (changed.has("authTokenFile")) void tokens.look();
  });
  const refusals = new HttpRefusals();
  const places = {
    countMax: () => httpConnectionLimit(settings.current(), parts.openFilesMax),
    isLeaving: () =>
      parts.draining.isDraining || parts.draining.isDrained || parts.readiness.isCutOff(),
    onRefusal: () => void refusals.connections++,
  };
  const answerCounts = new SemanticCacheCounts();
  const createHandler = async (): Promise<HandleRequest> => {
    const { loadApiModules } = await import("../../../server/http/load-api-modules.ts");
    const { createApi } = await loadApiModules();
    const { ConsoleSessions } = await import("../../../server/http/console/sessions.ts");
    const sessions = new ConsoleSessions(view.nodeId, monotonicNowMs);
    return await createApi({
      node: httpNode({ ...parts, replica: running.replica, tokens, sessions, answerCounts }),
      gate: {
        tokens,
        sessions,
        throttle: access.throttle,
        access: access.access.view,
        audit,
        refusals,
        requestsPerSecondMax: HTTP_LIMITS.requestsPerSecondMax,
        monotonicNowMs,
        sleep: (ms) => sleep(ms),
      },
      onError,
    });
  };
  // Both ports share one handler, and thus its sessions and clients.
  let handler: Promise<HandleRequest> | null = null;
  const loadApi = (): Promise<HandleRequest> => {
    handler ??= createHandler().catch((error: unknown) => {
      handler = null;
      throw error;
    });
    return handler;
  };
  const tls = httpTls(settings, certificates);
  const listening = { host: config.httpBind, tls, places, loadApi, onError };
  const http = await startHttpServer({
    ...listening,
    port: config.httpPort,
    registry: createMetricsRegistry({
      replica: view,
      server,
      keyspace: {
        keyspace: () => view.keyspace,
        memoryLimitBytes: () => settings.current().maxMemoryBytes,
        hasEvictable: () => hasEvictable(view.settings.current.maxMemoryPolicy, view.keyspace),
      },
      logins: access.loginSource(),
      access: { users: () => view.access.users(), denials: access.access.guard.counters },
      audit: audit.log,
      certificates,
      http: { refusals, tokenFileRefusal: () => tokens.refusal },
      latency: { writes: running.replica.writeDurations, commands: server.statistics.durations },
      disk: {
        space: () => diskSpace(config.dataDir),
        isShort: () => running.replica.service.isDiskFull,
      },
      backups: running.replica.snapshots.backups,
      answers: parts.answers,
      answerCounts,
      shards: parts.shards,
      elements: server.elements,
      search: server.documents,
      atRest: parts.atRest,
      peers: parts.peers,
      gossip: parts.gossip,
      probes: parts.probes,
    }),
    readiness: parts.readiness,
    startupProblem: () => parts.progress.problem,
    liveness: { pingLogWorker: (onAnswer) => running.disk.log.ping(onAnswer) },
  });
  if (config.answersPort === null) return http;
  try {
    const [{ startFerrocacheServer }, { createFerrocacheRegistry }] = await Promise.all([
      import("../../../server/http/ferrocache-server.ts"),
      import("../../../diagnostics/metrics/ferrocache-metrics.ts"),
    ]);
    const entryCount = (): number => parts.answers.count;
    const ferrocache = await startFerrocacheServer({
      ...listening,
      port: config.answersPort,
      nodeId: view.nodeId,
      entryCount,
      registry: createFerrocacheRegistry({
        counts: answerCounts,
        entryCount,
        compactions: () => running.replica.snapshots.takenCount,
        members: () => view.members(),
      }),
    });
    return {
      address: http.address,
      close: async () => void (await Promise.all([ferrocache.close(), http.close()])),
    };
  } catch (error) {
    await http.close();
    throw error;
  }
}
