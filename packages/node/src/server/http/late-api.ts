/** Loads the API on its first request, or some time after the start, and forwards requests to it. */
import type { FastifyInstance } from "fastify";
import type { HandleRequest } from "./api/api-server.ts";
import { takeFirst } from "./listener.ts";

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

/** Paths that are certainly valid. Fastify handles the others, and reports invalid ones. */
const PLAIN_PATH = /^\/[\w/-]+$/;

/** Forwards each request that `server` has no route for to the API, before its body is read. */
export function handOver(server: FastifyInstance, options: LateApiOptions): void {
  const api = new LateApi(options);
  const { pathOf = (url) => url } = options;
  server.addHook("onRequest", async (request, reply) => {
    if (!request.is404) return;
    const handle = await api.get();
    reply.hijack();
    request.raw.url = pathOf(request.raw.url ?? "");
    handle(request.raw, reply.raw);
  });
  server.addHook("onListen", async () => api.loadLater());
  server.addHook("preClose", async () => api.close());
  passBy(server, api, pathOf);
}

/** Probes use GET, so a POST skips the listener's router, which costs as much as a cache lookup. */
function passBy(server: FastifyInstance, api: LateApi, pathOf: (url: string) => string): void {
  takeFirst(server.server, (request, response) => {
    const { method, url = "" } = request;
    const handle = method === "POST" && PLAIN_PATH.test(url) ? api.loaded : null;
    if (handle === null) return false;
    request.url = pathOf(url);
    handle(request, response);
    return true;
  });
}

class LateApi {
  readonly #options: LateApiOptions;
  #loading: Promise<HandleRequest> | null = null;
  #loaded: HandleRequest | null = null;
  #timer: NodeJS.Timeout | null = null;
  #isClosing = false;

  constructor(options: LateApiOptions) {
    this.#options = options;
  }

  /** Null before the API is loaded and while the server is closing. */
  get loaded(): HandleRequest | null {
    return this.#loaded;
  }

  /** A failed load is retried with the next request. */
  get(): Promise<HandleRequest> {
    this.#loading ??= this.#load().catch((error: unknown) => {
      this.#loading = null;
      throw error;
    });
    return this.#loading;
  }

  loadLater(): void {
    const beginsAfterMs = API_LOADED_AFTER_MS - MOMENT_MS;
    const moments = (API_LOADED_WITHIN_MS - beginsAfterMs) / MOMENT_MS;
    this.#timer = setTimeout(() => this.#loadWhenQuiet(moments), beginsAfterMs).unref();
  }

  #loadWhenQuiet(momentsLeft: number): void {
    const before = performance.eventLoopUtilization();
    this.#timer = setTimeout(() => {
      const isBusy = performance.eventLoopUtilization(before).utilization >= QUIET_UTILIZATION;
      if (isBusy && momentsLeft > 1) this.#loadWhenQuiet(momentsLeft - 1);
      else this.get().catch((error: unknown) => this.#options.onError?.(error as Error));
    }, MOMENT_MS).unref();
  }

  close(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#isClosing = true;
    this.#loaded = null;
  }

  async #load(): Promise<HandleRequest> {
    const handle = await this.#options.load();
    if (!this.#isClosing) this.#loaded = handle;
    return handle;
  }
}
