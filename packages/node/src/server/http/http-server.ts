/** The HTTP server of a running node. Probes work at once; the other routes are loaded lazily. */
import type { HandleRequest } from "./api/api-server.ts";
import { handOver } from "./late-api.ts";
import { createListener, listen, type HttpServerHandle, type ListenOptions } from "./listener.ts";
import { addProbes, type ProbesOptions } from "./probes.ts";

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
