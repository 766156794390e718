/**
 * Starts a node's HTTP servers, including the temporary one that serves health probes during startup. Fastify and the
 * metrics load on demand, so a node without an HTTP port starts faster and uses less memory.
 */
import { dataLimitOf } from "../../../config/max-memory.ts";
import { setTimeout as sleep } from "node:timers/promises";
import type { Logger } from "pino";
import { hasEvictable } from "../../../engine/commands/memory-refusals.ts";
import type { HandleRequest } from "../../../server/http/api/api-server.ts";
import { SemanticCacheCounts } from "../../../server/http/semantic-cache/cache-counts.ts";
import { HttpRefusals } from "../../../server/http/counters.ts";
import type { HttpServerHandle, HttpTls } from "../../../server/http/listener.ts";
import type * as HttpServer from "../../../server/http/http-server.ts";
import type * as Metrics from "../../../diagnostics/metrics/registry.ts";
import { HTTP_LIMITS } from "../../../server/http/limits.ts";
import { TokenRegistry } from "../../../server/http/tokens/token-registry.ts";
import { tokenFileProblem } from "../../../server/http/tokens/token-file.ts";
import type { GossipMetricsSource } from "../../../diagnostics/metrics/peer-metrics.ts";
import type { Readiness } from "../../../cluster/replica/readiness.ts";
import type { ShardMetricsSource } from "../../../diagnostics/metrics/shard-metrics.ts";
import type { RespServer } from "../../../server/redis/server.ts";
import { httpConnectionLimit } from "../boot/client-limits.ts";
import { diskSpace } from "../../../platform/os/disk-space.ts";
import type { NodeAccess } from "./node-access.ts";
import type { SemanticCacheIndex } from "../../../search/semantic-cache/cache-index.ts";
import { serverContextOptions, TLS_CONTEXT_FIELDS } from "../../../server/redis/tls/tls-context.ts";
import { SemanticCacheService } from "../../../server/http/semantic-cache/cache-service.ts";
import type { DrainControl, HttpNode, ReloadedFiles } from "../../../server/http/api/http-node.ts";
import type { ConsoleSessions } from "../../../server/http/console/sessions.ts";
import { semanticCacheBackend, consoleBackend, consoleData } from "./http-backends.ts";
import type { RunningNode } from "./running-node.ts";
import type { LocalNode } from "../boot/join-cluster.ts";

/** Returns null if HTTP does not use TLS. */
function httpTls({ settings, certificates: { clients: credentials } }: LocalNode): HttpTls | null {
  const { httpTls: isOn, tlsHandshakeTimeoutMs: handshakeTimeoutMs } = settings.current();
  if (!isOn || credentials === null) return null;
  return {
    context: () => serverContextOptions(settings.current(), credentials.current()),
    onChange(listener) {
      const endings = [
        credentials.onChange(listener),
        settings.onChange((_config, changed) => {
          if (TLS_CONTEXT_FIELDS.some((field) => changed.has(field))) listener();
        }),
      ];
      return () => {
        for (const end of endings) end();
      };
    },
    handshakeTimeoutMs,
  };
}

/** A node with everything that serves its RESP clients. */
export interface ServingNode extends RunningNode {
  readonly server: RespServer;
  readonly shards: ShardMetricsSource;
  readonly access: NodeAccess;
  readonly readiness: Readiness;
  readonly answers: SemanticCacheIndex;
  readonly gossip: GossipMetricsSource | null;
}

/** Connects the HTTP API to the components of a running node. */
function httpNode(
  node: ServingNode,
  tokens: TokenRegistry,
  sessions: ConsoleSessions,
  counts: SemanticCacheCounts,
): HttpNode {
  const { config, replica, server, audit } = node;
  return {
    server,
    audit,
    dataDirectory: config.dataDir,
    snapshotsTaken: () => replica.snapshots.takenCount,
    takeSnapshot: (done) => replica.snapshots.ask(done),
    reloadFiles: () => reloadFiles(node, tokens),
    drain: drainControl(node),
    answers: new SemanticCacheService({
      view: node.answers,
      backend: semanticCacheBackend(server),
      nowMs: () => server.nowMs(),
      counts,
    }),
    console: { backend: consoleBackend(server), sessions, data: () => consoleData(server) },
  };
}

/** An invalid file does not keep the others from being reloaded. */
async function reloadFiles(
  { atRest, certificates }: RunningNode,
  tokens: TokenRegistry,
): Promise<ReloadedFiles> {
  await tokens.look();
  const keyRefusal = await atRest?.lookAtKey().then(
    () => null,
    (error: unknown) => (error as Error).message,
  );
  const outcomes = await certificates.reload("request");
  const health = certificates.health();
  const refused = outcomes.map((outcome) => (outcome.result === "refused" ? outcome.text : null));
  return {
    certificates: outcomes.map(({ result }, index) => ({
      hasChanged: result === "changed",
      health: health[index],
    })),
    refusals: [tokens.refusal, keyRefusal ?? null, ...refused].filter((text) => text !== null),
  };
}

function drainControl({ config, replica, draining }: RunningNode): DrainControl {
  return {
    get isDraining() {
      return draining.isDraining || draining.isDrained;
    },
    begin() {
      draining.drain(true);
      return draining.handOver(replica, config);
    },
    end: () => draining.drain(false),
  };
}

/** Serves health probes on `http-port` during startup. Does nothing unless the port is fixed. */
export async function waitingServer(
  node: LocalNode,
  problem: () => string,
): Promise<{ close(): Promise<void> }> {
  const { config, logger } = node;
  if (config.httpPort === null || config.httpPort === 0) return { close: () => Promise.resolve() };
  const { startWaitingServer } = await import("../../../server/http/http-server.ts");
  return await startWaitingServer({
    host: config.httpBind,
    port: config.httpPort,
    tls: httpTls(node),
    problem,
    startupProblem: () => node.progress.problem,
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

export async function startHttp(node: ServingNode): Promise<HttpServerHandle | null> {
  const { config, settings, view, replica, server, access, audit, logger } = node;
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
    countMax: () => httpConnectionLimit(settings.current(), node.openFiles),
    isLeaving: () =>
      node.draining.isDraining || node.draining.isDrained || node.readiness.isCutOff(),
    onRefusal: () => void refusals.connections++,
  };
  const answerCounts = new SemanticCacheCounts();
  const createHandler = async (): Promise<HandleRequest> => {
    const { loadApiModules } = await import("../../../server/http/load-api-modules.ts");
    const { createApi } = await loadApiModules();
    const module = await import("../../../server/http/console/sessions.ts");
    const sessions = new module.ConsoleSessions(view.nodeId, monotonicNowMs);
    return await createApi({
      node: httpNode(node, tokens, sessions, answerCounts),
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
  const tls = httpTls(node);
  const listening = { host: config.httpBind, tls, places, loadApi, onError };
  const http = await startHttpServer({
    ...listening,
    port: config.httpPort,
    registry: createMetricsRegistry({
      replica: view,
      server,
      keyspace: {
        keyspace: () => view.keyspace,
        memoryLimitBytes: () => dataLimitOf(settings.current()),
        hasEvictable: () => hasEvictable(view.settings.current.maxMemoryPolicy, view.keyspace),
      },
      tenants: { userAccounts: () => server.userAccounts(), quotas: () => view.settings.quotas },
      logins: access.loginSource(),
      access: { users: () => view.access.users(), denials: access.access.guard.counters },
      audit: audit.log,
      certificates: node.certificates,
      http: { refusals, tokenFileRefusal: () => tokens.refusal },
      latency: { writes: replica.writeDurations, commands: server.statistics.durations },
      disk: {
        space: () => diskSpace(config.dataDir),
        isShort: () => replica.service.isDiskFull,
      },
      backups: replica.snapshots.backups,
      answers: node.answers,
      answerCounts,
      shards: node.shards,
      elements: server.elements,
      search: server.documents,
      atRest: node.atRest,
      peers: node.links.network,
      gossip: node.gossip,
      probes: node.probes,
    }),
    readiness: node.readiness,
    startupProblem: () => node.progress.problem,
    liveness: { pingLogWorker: (onAnswer) => node.running.disk.log.ping(onAnswer) },
  });
  if (config.answersPort === null) return http;
  try {
    const [{ startFerrocacheServer }, { createFerrocacheRegistry }] = await Promise.all([
      import("../../../server/http/ferrocache-server.ts"),
      import("../../../diagnostics/metrics/ferrocache-metrics.ts"),
    ]);
    const entryCount = (): number => node.answers.count;
    const ferrocache = await startFerrocacheServer({
      ...listening,
      port: config.answersPort,
      nodeId: view.nodeId,
      entryCount,
      registry: createFerrocacheRegistry({
        counts: answerCounts,
        entryCount,
        compactions: () => replica.snapshots.takenCount,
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
