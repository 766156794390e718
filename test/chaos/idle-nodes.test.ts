import { expect, it } from "vitest";
import { report } from "../e2e/harness/cluster.ts";
import { measureIdleNodes } from "./idle-nodes/measure.ts";

/**
 * CPU time is reported but not asserted, because other processes inflate it; `pnpm bench idle` measures it. A node that polled for work
 * every 10 ms would wake up more than 100 times per second.
 */
const WAKES_PER_SECOND_MAX = 80;

it("three idle nodes rarely wake up", async () => {
  const nodes = await measureIdleNodes({ settleSeconds: 15, seconds: 15, settings: {} });
  for (const { name, corePercent, wakesPerSecond } of nodes) {
    report(`${name}: ${corePercent.toFixed(2)} % of a core, ${wakesPerSecond.toFixed(0)} wakes/s`);
  }
  expect(Math.max(...nodes.map(({ wakesPerSecond }) => wakesPerSecond))).toBeLessThan(
    WAKES_PER_SECOND_MAX,
  );
});
