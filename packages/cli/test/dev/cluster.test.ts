/** Tests the startup timeouts of the local cluster that `ferrite dev` runs. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { DevCluster, START_TIMEOUT_MS } from "../../src/dev/cluster.ts";
import { planCluster } from "../../src/dev/plan.ts";
import { BALANCE_STALL_MS_MAX, untilBalanced } from "../../src/start/shard-balance.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";

/**
 * The script of a fake node. It reports that it is starting, sends a warning (on which the test advances the clock), and is ready
 * 300 ms later.
 */
const NODE = `
  const status = { nodeId: "a", role: "leader", term: 1, leaderId: "a", notReady: null };
  status.balance = { declaredCount: 2, revision: 1, isSettled: true, failure: null };
  process.on("message", ({ kind }) => {
    if (kind === "stop") process.exit(0);
    process.send({ kind: "status", status });
  });
  process.on("disconnect", () => process.exit(0));
  process.send({ kind: "starting" });
  process.send({ kind: "warning", line: "{}" });
  setTimeout(() => process.send({ kind: "started" }), 300);
`;

it("the startup of a development cluster does not time out while a node is loading its data or hash slots are being rebalanced", async () => {
  const dataDirectory = mkdtempSync(join(tmpdir(), "ferrite-cluster-"));
  onTestFinished(() => rmSync(dataDirectory, { recursive: true, force: true }));
  const clock = vi.spyOn(performance, "now").mockReturnValue(0);
  onTestFinished(() => clock.mockRestore());
  const plan = planCluster({
    nodes: 1,
    shards: 2,
    basePort: 20_000,
    dataDirectory,
    tls: false,
    settings: [],
  });
  const world = Object.assign(new FakeWorld(), {
    self: { executable: process.execPath, args: ["-e", NODE, "--"] },
  });
  const cluster = new DevCluster(plan, world, {
    onWarning: () => clock.mockReturnValue(1.5 * START_TIMEOUT_MS),
    onExit: () => undefined,
  });
  onTestFinished(() => cluster.stop());
  const led = cluster.untilLeadersKnown(new AbortController().signal);
  clock.mockReturnValue(0.9 * START_TIMEOUT_MS);
  expect(await led).toMatchObject([{ term: 1 }, { term: 1 }]);
  clock.mockReturnValue(10 * START_TIMEOUT_MS);
  await cluster.untilBalanced(new AbortController().signal);
  expect(await cluster.untilLeadersKnown(new AbortController().signal)).toHaveLength(2);
});

it("untilBalanced() gives up once the slot map has not changed for BALANCE_STALL_MS_MAX", async () => {
  const clock = vi.spyOn(performance, "now").mockReturnValue(0);
  onTestFinished(() => clock.mockRestore());
  const revisions = [1, 2, 3, 3, 3, 3];
  const balance = await untilBalanced(2, () => {
    clock.mockReturnValue(performance.now() + 0.6 * BALANCE_STALL_MS_MAX);
    const revision = revisions.shift()!;
    return Promise.resolve([{ declaredCount: 2, revision, isSettled: false, failure: null }]);
  });
  expect([balance, revisions]).toEqual([null, [3]]);
});
