/** Loads the API on its first request, or some time after the start, and forwards requests to it. */
import type { FastifyInstance } from "fastify";
import type { HandleRequest } from "./api/api-server.ts";

/**
 * Late enough not to slow the start, but before an upgrade replaces the files on disk and then asks the old process to
 * drain.
 */
export const API_LOADED_AFTER_MS = 10_000;
/**
 * Loading blocks the event loop a dozen times, so a busy node waits for a quiet moment, at most until this long after
 * its start.
 */
export const API_LOADED_WITHIN_MS = 120_000;
/** A moment of this length is quiet if event loop utilization stays below `QUIET_UTILIZATION`. */
export const MOMENT_MS = 1000;
export const QUIET_UTILIZATION = 0.25;

export interface LateApiOptions {
  readonly load: () => Promise<HandleRequest>;
  /** Reports a failed background load. */
  readonly onError: ((error: Error) => void) | undefined;
  /** Rewrites paths that have other names on this listener. */
  readonly pathOf?: (url: string) => string;
}

/** Forwards each request that `server` has no route for to the API, before its body is read. */
export function handOver(server: FastifyInstance, options: LateApiOptions): void {
  const { pathOf = (url) => url } = options;
  let loading: Promise<HandleRequest> | null = null;
  let timer: NodeJS.Timeout | undefined;
  // A failed load is retried with the next request.
  const load = (): Promise<HandleRequest> =>
    (loading ??= options.load().catch((error: unknown) => {
      loading = null;
      throw error;
    }));
  const loadWhenQuiet = (sinceStartMs: number): void => {
    const before = performance.eventLoopUtilization();
    timer = setTimeout(() => {
      const isBusy = performance.eventLoopUtilization(before).utilization >= QUIET_UTILIZATION;
      if (isBusy && sinceStartMs < API_LOADED_WITHIN_MS) loadWhenQuiet(sinceStartMs + MOMENT_MS);
      else load().catch((error: unknown) => options.onError?.(error as Error));
    }, MOMENT_MS).unref();
  };
  server.addHook("onRequest", async (request, reply) => {
    if (!request.is404) return;
    const handle = await load();
    reply.hijack();
    request.raw.url = pathOf(request.raw.url ?? "");
    handle(request.raw, reply.raw);
  });
  server.addHook("onListen", async () => {
    timer = setTimeout(loadWhenQuiet, API_LOADED_AFTER_MS - MOMENT_MS, API_LOADED_AFTER_MS).unref();
  });
  server.addHook("preClose", async () => clearTimeout(timer));
}
