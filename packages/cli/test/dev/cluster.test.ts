/** How long a development cluster is given to come up. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { DevCluster, START_TIMEOUT_MS } from "../../src/dev/cluster.ts";
import { planCluster } from "../../src/dev/plan.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";

/** Says that it reads its data, then something that the test hears, and serves a little later. */
const NODE = `
  const status = { nodeId: "a", role: "leader", term: 1, leaderId: "a", notReady: null };
  process.on("message", ({ kind }) => {
    if (kind === "stop") process.exit(0);
    process.send({ kind: "status", status });
  });
  process.on("disconnect", () => process.exit(0));
  process.send({ kind: "starting" });
  process.send({ kind: "warning", line: "{}" });
  setTimeout(() => process.send({ kind: "started" }), 300);
`;

it("waits for a node that reads its data, however long that takes", async () => {
  const dataDirectory = mkdtempSync(join(tmpdir(), "ferrite-cluster-"));
  onTestFinished(() => rmSync(dataDirectory, { recursive: true, force: true }));
  const clock = vi.spyOn(performance, "now").mockReturnValue(0);
  onTestFinished(() => clock.mockRestore());
  const plan = planCluster({
    nodes: 1,
    shards: 1,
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
  const led = cluster.untilLed(new AbortController().signal);
  clock.mockReturnValue(0.9 * START_TIMEOUT_MS);
  expect(await led).toMatchObject([{ term: 1 }]);
});
