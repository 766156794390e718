/**
 * All metrics as text, with clients served in between: at once they would wait for 4 ms and more, the first time for 20. Those of one
 * subsystem (`ferrite_raft_...`) are read together, so that they can be compared with each other.
 */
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
