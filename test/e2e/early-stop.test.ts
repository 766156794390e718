import { expect, it, onTestFinished } from "vitest";
import { TestCluster } from "./harness/cluster.ts";

const PRELOAD = new URL("./harness/early-stop-preload.ts", import.meta.url).href;

it("a node that is stopped during startup reports no disk or thread failure", async () => {
  const environment = { NODE_OPTIONS: `--import=${PRELOAD}` };
  const cluster = await TestCluster.prepare({ nodes: 1, environment });
  onTestFinished(() => cluster.close());
  cluster.spawn(0);
  expect(await cluster.ended(0)).toBe(143);
  expect(cluster.log(0)).toContain("starting");
  expect(cluster.log(0)).not.toMatch(/deviceFailed|unexpectedly/);
});
