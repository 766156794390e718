/** All routes but the few that a listener answers by itself: loaded with the first request for one, or a while after the start. */
import type { FastifyInstance } from "fastify";
import type { HandleRequest } from "./api/api-server.ts";
import { takeFirst } from "./listener.ts";

/**
 * After the start, which is not made slower by it, and before an upgrade has replaced the files that would be loaded: the node
 * of before is asked to drain then.
 */
export const API_LOADED_AFTER_MS = 10_000;
/** Loading holds the loop a dozen times. A node that is busy waits for a quiet moment, until it is so old and its own code is compiled. */
export const API_LOADED_WITHIN_MS = 120_000;
/** A moment is so long, and quiet when the loop has worked for less than this part of it. */
export const MOMENT_MS = 1000;
export const QUIET_UTILIZATION = 0.25;

export interface LateApiOptions {
  readonly load: () => Promise<HandleRequest>;
  /** Told when it could not be loaded though nobody has asked. */
  readonly onError: ((error: Error) => void) | undefined;
  /** Other names for paths, where this listener has them. */
  readonly pathOf?: (url: string) => string;
}

/** Surely a URL, whose other forms the server has words for. */
const PLAIN_PATH = /^\/[\w/-]+$/;

/** Gives it each request that no route of `server` is for, before a byte of the body is read. */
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

/** Probes are asked by GET. What is posted need not be looked for among them: that takes as long as to find an answer. */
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

  /** Null: it is not there yet, or the server ends and refuses what still comes. */
  get loaded(): HandleRequest | null {
    return this.#loaded;
  }

  /** What failed is tried again with the next request. */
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
