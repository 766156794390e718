import { appendFileSync } from "node:fs";
import { expect, it } from "vitest";
import { COMMAND_THREW } from "../../packages/node/src/server/redis/dispatch/command-runner.ts";
import { TestCluster } from "./harness/cluster.ts";

it("the test harness fails a test if a node has logged an exception from a command", async () => {
  const cluster = await TestCluster.start({ nodes: 1 });
  await cluster.endAll();
  appendFileSync(cluster.nodes[0].logFile, `${COMMAND_THREW}\n`);
  await expect(cluster.close()).rejects.toThrow(COMMAND_THREW);
});
