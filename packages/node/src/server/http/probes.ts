/** Health probes and metrics. They need no authentication, so no response contains keys, values or credentials. */
import type { FastifyInstance } from "fastify";
import type { Registry } from "prom-client";
import type { Readiness, Check } from "../../cluster/replica/readiness.ts";
import { sendText } from "./send-text.ts";
import { metricsText, SharedScrape } from "./metrics-text.ts";
import { checkLiveness, LOG_WORKER_REPLY_MS_MAX, type LivenessSource } from "./liveness.ts";

export interface ProbesOptions {
  readonly registry: Registry;
  readonly readiness: Readiness;
  readonly liveness: LivenessSource;
  /** The unfinished startup step, or null. */
  startupProblem(): string | null;
  /** Default LOG_WORKER_REPLY_MS_MAX. */
  readonly livenessTimeoutMs?: number;
}

export function addProbes(server: FastifyInstance, options: ProbesOptions): void {
  server.get("/health", (_request, reply) => sendText(reply, 200, "ok\n"));

  addStartupProbe(server, () => options.startupProblem());

  server.get("/livez", async (_request, reply) => {
    const timeoutMs = options.livenessTimeoutMs ?? LOG_WORKER_REPLY_MS_MAX;
    const failure = await checkLiveness(options.liveness, timeoutMs);
    return failure === null ? sendText(reply, 200, "ok\n") : sendText(reply, 503, `${failure}\n`);
  });

  server.get<{ Querystring: { verbose?: unknown } }>("/readyz", (request, reply) => {
    const checks = options.readiness.checks();
    const ready = checks.every((check) => check.failure === null);
    const warns = checks.some((check) => check.warning !== undefined);
    const short = ready && !warns && request.query.verbose === undefined;
    return sendText(reply, ready ? 200 : 503, short ? "ok\n" : formatChecks("readyz", checks));
  });

  const { registry } = options;
  const scrape = new SharedScrape(() => metricsText(registry));
  server.get("/metrics", async (_request, reply) => {
    const text = await scrape.text();
    return reply
      .header("content-type", registry.contentType)
      .header("cache-control", "no-store")
      .send(text);
  });
}

/** Formats the checks as Kubernetes' own endpoints do. */
export function formatChecks(endpoint: string, checks: readonly Check[]): string {
  const lines = checks.map(({ name, failure, warning }) => {
    if (failure !== null) return `[-]${name} failed: ${failure}`;
    return warning === undefined ? `[+]${name} ok` : `[+]${name} ok, with a warning: ${warning}`;
  });
  const passed = checks.every(({ failure }) => failure === null);
  return [...lines, `${endpoint} check ${passed ? "passed" : "failed"}`, ""].join("\n");
}

/** Adds `/startupz`. `problem` returns the current startup step and its progress, or null once startup is complete. */
export function addStartupProbe(server: FastifyInstance, problem: () => string | null): void {
  server.get("/startupz", (_request, reply) => {
    const text = problem();
    return text === null ? sendText(reply, 200, "ok\n") : sendText(reply, 503, `${text}\n`);
  });
}
