/**
 * A port for programs and dashboards that were made for ferrocache. What that calls /health, /metrics and /stats is something else on
 * Ferrite's own port; all other routes are the same.
 */
import type { Registry } from "prom-client";
import type { HandleRequest } from "./api/api-server.ts";
import { FERROCACHE_STATS_PATH } from "./semantic-cache/stats-path.ts";
import { handOver } from "./late-api.ts";
import { createListener, listen, type HttpServerHandle, type ListenOptions } from "./listener.ts";
import { metricsText, SharedScrape } from "./metrics-text.ts";

export interface FerrocacheServerOptions extends ListenOptions {
  readonly nodeId: string;
  /** Answers that this node has. */
  readonly entryCount: () => number;
  /** Of metrics under ferrocache's names. */
  readonly registry: Registry;
  readonly loadApi: () => Promise<HandleRequest>;
}

const STATS = /^\/stats(?=$|\?)/;
const STATUS = /^(\/cluster\/status)(\?.*)?$/;

/** Rejects with Node's own error (EADDRINUSE, EACCES) when it can not listen. */
export async function startFerrocacheServer(
  options: FerrocacheServerOptions,
): Promise<HttpServerHandle> {
  const { nodeId, entryCount, registry } = options;
  const server = createListener(options.tls ?? null);
  // Open to everybody, as there: neither names a tenant.
  server.get("/health", (_request, reply) =>
    reply.send({ status: "ok", node_id: nodeId, entry_count: entryCount() }),
  );
  const scrape = new SharedScrape(() => metricsText(registry));
  server.get("/metrics", async (_request, reply) => {
    const text = await scrape.text();
    return reply.header("content-type", registry.contentType).send(text);
  });
  handOver(server, {
    load: options.loadApi,
    onError: options.onError,
    pathOf: (url) =>
      url.replace(STATS, FERROCACHE_STATS_PATH).replace(STATUS, "$1?ferrocache=true"),
  });
  return await listen(server, options);
}
