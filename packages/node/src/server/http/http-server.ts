/** HTTP of a running node: probes at once, all other routes with the first request for one of them. */
import type { HandleRequest } from "./api/api-server.ts";
import { handOver } from "./late-api.ts";
import { createListener, listen, type HttpServerHandle, type ListenOptions } from "./listener.ts";
import { addProbes, type ProbesOptions } from "./probes.ts";

export interface HttpServerOptions extends ListenOptions, ProbesOptions {
  /** Default HTTP_LIMITS.requestTimeoutMs. */
  readonly requestTimeoutMs?: number;
  /** Loads what answers whatever is no probe. Left out: nothing does. */
  readonly loadApi?: () => Promise<HandleRequest>;
}

/** Listens. Rejects with Node's own error (EADDRINUSE, EACCES) when it can not. */
export async function startHttpServer(options: HttpServerOptions): Promise<HttpServerHandle> {
  const server = createListener(options.tls ?? null, options.requestTimeoutMs);
  addProbes(server, options);
  const { loadApi, onError } = options;
  if (loadApi !== undefined) handOver(server, { load: loadApi, onError });
  return await listen(server, options);
}
