/**
 * All metrics as text, with clients served in between: at once they would wait for 4 ms and more, the first time for 20. Those of one
 * subsystem (`ferrite_raft_...`) are read together, so that they can be compared with each other.
 */
import { setTimeout as pause } from "node:timers/promises";
import type { Registry } from "prom-client";
import { eventLoop, type EventLoop } from "../../platform/os/event-loop.ts";
import { HTTP_LIMITS } from "./limits.ts";

/** The same as `registry.metrics()` gives. */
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
 * Metrics are open to everybody, and gathering them costs as much as a hundred other requests. So all who ask meanwhile share the next
 * gathering, which none of them sees begun before it has asked, and that takes only a part of the node's time.
 */
export class SharedScrape {
  readonly #read: () => Promise<string>;
  #next: Promise<Buffer> | null = null;
  /** Over when the last gathering is, and the rest behind it. */
  #rested: Promise<unknown> = Promise.resolve();

  constructor(read: () => Promise<string>) {
    this.#read = read;
  }

  text(): Promise<Buffer> {
    this.#next ??= this.#rested.then(() => this.#gather());
    return this.#next;
  }

  async #gather(): Promise<Buffer> {
    this.#next = null;
    const { promise, resolve } = Promise.withResolvers<unknown>();
    this.#rested = promise;
    try {
      return Buffer.from(await this.#read());
    } finally {
      resolve(pause(HTTP_LIMITS.scrapeRestMs));
    }
  }
}
