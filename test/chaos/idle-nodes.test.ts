import { expect, it } from "vitest";
import { report } from "../e2e/harness/cluster.ts";
import { measureIdleNodes } from "./idle-nodes/measure.ts";

/**
 * The test limits wake-ups: a node that polled for work every 10 ms would wake up more than 100 times per second. CPU time is only
 * reported, because other processes inflate it; `pnpm bench idle` measures it properly.
 */
const WAKES_PER_SECOND_MAX = 80;

it("each of three idle nodes wakes up fewer than 80 times per second", async () => {
  const nodes = await measureIdleNodes({ settleSeconds: 15, seconds: 15, settings: {} });
  for (const { name, corePercent, wakesPerSecond } of nodes) {
    report(`${name}: ${corePercent.toFixed(2)} % of a core, ${wakesPerSecond.toFixed(0)} wakes/s`);
  }
  expect(Math.max(...nodes.map(({ wakesPerSecond }) => wakesPerSecond))).toBeLessThan(
    WAKES_PER_SECOND_MAX,
  );
});
