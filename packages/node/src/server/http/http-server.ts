/**
 * The HTTP servers of a starting and of a running node. Probes and metrics work at once and need no authentication, so none of their
 * responses contains keys, values or credentials. The other routes are loaded lazily.
 */
import type { HandleRequest } from "./api/api-server.ts";
import { handOver } from "./late-api.ts";
import {
  createListener,
  listen,
  sendText,
  type HttpServerHandle,
  type ListenOptions,
} from "./listener.ts";
import type { FastifyInstance } from "fastify";
import type { Registry } from "prom-client";
import type { Readiness, Check } from "../../cluster/replica/readiness.ts";
import { metricsText, SharedScrape } from "./metrics-text.ts";
import { checkLiveness, LOG_WORKER_REPLY_MS_MAX, type LivenessSource } from "./liveness.ts";

export interface WaitingServerOptions extends ListenOptions {
  /** A description of what the node is waiting for. */
  problem(): string;
  /** The unfinished startup step, or null if the node only waits. */
  startupProblem(): string | null;
}

/**
 * Stands in for `startHttpServer`: reports that the node is alive but not ready, and why. Close it before starting the
 * real server.
 */
export async function startWaitingServer(options: WaitingServerOptions): Promise<HttpServerHandle> {
  const server = createListener(options.tls ?? null);
  for (const path of ["/health", "/livez"]) addProbe(server, path);
  addProbe(server, "/startupz", () => options.startupProblem());
  server.get("/readyz", (_request, reply) => {
    const checks = [{ name: "cluster", failure: options.problem() }];
    return sendText(reply, 503, formatChecks("readyz", checks));
  });
  server.get("/metrics", (_request, reply) =>
    sendText(reply, 503, "Metrics are not available until the node has joined a cluster.\n"),
  );
  server.all("/*", (_request, reply) => reply.code(503).send({ error: options.problem() }));
  return await listen(server, options);
}

interface ProbesOptions {
  readonly registry: Registry;
  readonly readiness: Readiness;
  readonly liveness: LivenessSource;
  /** The unfinished startup step, or null. */
  startupProblem(): string | null;
  /** Default LOG_WORKER_REPLY_MS_MAX. */
  readonly livenessTimeoutMs?: number;
}

function addProbes(server: FastifyInstance, options: ProbesOptions): void {
  addProbe(server, "/health");

  addProbe(server, "/startupz", () => options.startupProblem());

  const timeoutMs = options.livenessTimeoutMs ?? LOG_WORKER_REPLY_MS_MAX;
  addProbe(server, "/livez", () => checkLiveness(options.liveness, timeoutMs));

  server.get<{ Querystring: { verbose?: unknown } }>("/readyz", (request, reply) => {
    const checks = options.readiness.checks();
    const ready = checks.every((check) => check.failure === null);
    const warns = checks.some((check) => check.warning !== undefined);
    const short = ready && !warns && request.query.verbose === undefined;
    return sendText(reply, ready ? 200 : 503, short ? "ok\n" : formatChecks("readyz", checks));
  });

  addMetrics(server, options.registry, { "cache-control": "no-store" });
}

export function addMetrics(
  server: FastifyInstance,
  registry: Registry,
  headers: Record<string, string> = {},
): void {
  const scrape = new SharedScrape(() => metricsText(registry));
  server.get("/metrics", async (_request, reply) => {
    const text = await scrape.text();
    return reply.type(registry.contentType).headers(headers).send(text);
  });
}

/** Formats the checks as Kubernetes' own endpoints do. */
function formatChecks(endpoint: string, checks: readonly Check[]): string {
  const lines = checks.map(({ name, failure, warning }) => {
    if (failure !== null) return `[-]${name} failed: ${failure}`;
    return warning === undefined ? `[+]${name} ok` : `[+]${name} ok, with a warning: ${warning}`;
  });
  const passed = checks.every(({ failure }) => failure === null);
  return [...lines, `${endpoint} check ${passed ? "passed" : "failed"}`, ""].join("\n");
}

/** Adds a probe that fails while `problem` returns a text. */
function addProbe(
  server: FastifyInstance,
  path: string,
  problem: () => string | null | Promise<string | null> = () => null,
): void {
  server.get(path, async (_request, reply) => {
    const text = await problem();
    return sendText(reply, text === null ? 200 : 503, `${text ?? "ok"}\n`);
  });
}

export interface HttpServerOptions extends ListenOptions, ProbesOptions {
  /** Default HTTP_LIMITS.requestTimeoutMs. */
  readonly requestTimeoutMs?: number;
  /** Loads the handler for all other routes. If absent, only probes are served. */
  readonly loadApi?: () => Promise<HandleRequest>;
}

/** Rejects with Node's error (EADDRINUSE, EACCES) if it cannot listen. */
export async function startHttpServer(options: HttpServerOptions): Promise<HttpServerHandle> {
  const server = createListener(options.tls ?? null, options.requestTimeoutMs);
  addProbes(server, options);
  const { loadApi, onError } = options;
  if (loadApi !== undefined) handOver(server, { load: loadApi, onError });
  return await listen(server, options);
}
