/**
 * Renders all metrics, yielding to the event loop in between: in one go it blocks for 4 ms or more, and 20 ms the first
 * time. Metrics of one subsystem (`ferrite_raft_...`) are read together, so that they are consistent.
 */
import { setTimeout as pause } from "node:timers/promises";
import type { Registry } from "prom-client";
import { eventLoop, type EventLoop } from "../../platform/os/event-loop.ts";
import { HTTP_LIMITS } from "./limits.ts";

/** Returns the same text as `registry.metrics()`. */
export async function metricsText(
  registry: Registry,
  loop: Pick<EventLoop, "nowMs" | "soon"> = eventLoop,
): Promise<string> {
  const { scrapeSliceMs, scrapeYieldingMsMax } = HTTP_LIMITS;
  const beganAtMs = loop.nowMs();
  let sliceBeganAtMs = beganAtMs;
  let before = "";
  const texts: string[] = [];
  for (const { name } of registry.getMetricsAsArray()) {
    const subsystem = name.split("_", 2).join("_");
    const nowMs = loop.nowMs();
    const mayYield = subsystem !== before && nowMs - beganAtMs < scrapeYieldingMsMax;
    if (mayYield && nowMs - sliceBeganAtMs >= scrapeSliceMs) {
      await new Promise<void>((resolve) => loop.soon(resolve));
      sliceBeganAtMs = loop.nowMs();
    }
    before = subsystem;
    texts.push(await registry.getSingleMetricAsString(name));
  }
  return `${texts.join("\n\n")}\n`;
}

/**
 * Coalesces scrapes, which need no authentication and cost as much as a hundred other requests. Concurrent requests
 * share the next collection, so none gets data from before it asked. A pause between collections bounds their share of
 * the CPU.
 */
export class SharedScrape {
  readonly #read: () => Promise<string>;
  #next: Promise<Buffer> | null = null;
  /** Resolves after the last collection and its pause. */
  #idled: Promise<unknown> = Promise.resolve();

  constructor(read: () => Promise<string>) {
    this.#read = read;
  }

  text(): Promise<Buffer> {
    this.#next ??= this.#idled.then(() => this.#gather());
    return this.#next;
  }

  async #gather(): Promise<Buffer> {
    this.#next = null;
    const { promise, resolve } = Promise.withResolvers<unknown>();
    this.#idled = promise;
    try {
      return Buffer.from(await this.#read());
    } finally {
      resolve(pause(HTTP_LIMITS.scrapePauseMs));
    }
  }
}
