/**
 * A port for programs and dashboards made for ferrocache, another semantic cache server. It serves /health, /metrics,
 * /stats and /cluster/status in ferrocache's formats; all other routes are those of the main HTTP port.
 */
import type { Registry } from "prom-client";
import type { HandleRequest } from "./api/api-server.ts";
import { handOver } from "./late-api.ts";
import { createListener, listen, type HttpServerHandle, type ListenOptions } from "./listener.ts";
import { addMetrics } from "./http-server.ts";
import { FERROCACHE_STATS_PATH } from "./semantic-cache/semantic-cache-backend.ts";

export interface FerrocacheServerOptions extends ListenOptions {
  readonly nodeId: string;
  /** The number of semantic cache entries on this node. */
  readonly entryCount: () => number;
  /** Metrics under ferrocache's names. */
  readonly registry: Registry;
  readonly loadApi: () => Promise<HandleRequest>;
}

const STATS = /^\/stats(?=$|\?)/;
const STATUS = /^(\/cluster\/status)(\?.*)?$/;

/** Rejects with Node's error (EADDRINUSE, EACCES) if it cannot listen. */
export async function startFerrocacheServer(
  options: FerrocacheServerOptions,
): Promise<HttpServerHandle> {
  const { nodeId, entryCount, registry } = options;
  const server = createListener(options.tls ?? null);
  // Both routes are unauthenticated, as in ferrocache. Neither names a tenant.
  server.get("/health", (_request, reply) =>
    reply.send({ status: "ok", node_id: nodeId, entry_count: entryCount() }),
  );
  addMetrics(server, registry);
  handOver(server, {
    load: options.loadApi,
    onError: options.onError,
    pathOf: (url) =>
      url.replace(STATS, FERROCACHE_STATS_PATH).replace(STATUS, "$1?ferrocache=true"),
  });
  return await listen(server, options);
}
