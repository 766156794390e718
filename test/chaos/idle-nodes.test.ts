import { expect, it } from "vitest";
import { report } from "../e2e/harness/cluster.ts";
import { measureIdleNodes } from "./idle-nodes/measure.ts";

/**
 * Processor time is reported and not judged, as other programs make a node's work dearer: `pnpm bench idle` measures it. A
 * node that looks every 10 ms whether there is something to do wakes up more than a hundred times.
 */
const WAKES_PER_SECOND_MAX = 80;

it("three nodes that serve nobody let the machine sleep", async () => {
  const nodes = await measureIdleNodes({ settleSeconds: 15, seconds: 15, settings: {} });
  for (const { name, corePercent, wakesPerSecond } of nodes) {
    report(`${name}: ${corePercent.toFixed(2)} % of a core, ${wakesPerSecond.toFixed(0)} wakes/s`);
  }
  expect(Math.max(...nodes.map(({ wakesPerSecond }) => wakesPerSecond))).toBeLessThan(
    WAKES_PER_SECOND_MAX,
  );
});
