import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { NodeFileSystem } from "@ferrite/storage";
import { expect, it, onTestFinished } from "vitest";
import { newLineage } from "../../../src/app/promotion/leave-cluster.ts";
import { startNode } from "../../../src/app/promotion/start-node.ts";
import { storeOrder } from "../../../src/app/startup/identity/promotion-files.ts";
import { parseConfig } from "../../../src/config/index.ts";

it("a standby node that starts the promoted cluster reports the promotion as startup progress, takes the plan's region, and refuses a region change while a planned node is missing", async () => {
  const directory = mkdtempSync(join(tmpdir(), "ferrite-promoted-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const given = {
    dir: directory,
    port: "auto",
    bind: "127.0.0.1",
    "http-port": "no",
    "peer-port": "no",
  };
  const flags = Object.entries(given).map(([name, value]) => ({ name, value, flag: `--${name}` }));
  const host = { hostname: "alone", workingDirectory: directory, isTerminal: false };
  const { config } = parseConfig({ flags }, host);
  const first = await startNode({ config });
  const { clusterId } = first.replica;
  await first.stop();
  const source = config.nodeName;
  const nodes = [source, "missing"].map((name) => ({ name, peerAddress: "127.0.0.1:1" }));
  const plan = {
    id: "a",
    without: [],
    region: "west",
    shards: [{ id: 0, clusterId, source, nodes }],
  };
  storeOrder(new NodeFileSystem(), directory, { plan, orderedAtMs: Date.now(), genesis: null });
  const steps: (string | null)[] = [];
  const second = await startNode({ config, onProgress: (step) => steps.push(step) });
  onTestFinished(() => second.stop());
  expect(second.replica.clusterId).not.toBe(clusterId);
  expect(steps[0]).toBe("promoting the standby");
  expect(second.replica.members()[0].location?.region).toBe("west");
  const socket = connect(Number(second.addresses.resp[0].split(":")[1]), "127.0.0.1");
  onTestFinished(() => void socket.destroy());
  socket.write("CONFIG SET region north\r\n");
  expect(String(await once(socket, "data"))).toContain("takes part in a standby's promotion");
});

it("a rehearsed promotion and a later real promotion of the same region get different lineage IDs, so that their shards do not accept each other", () => {
  const lineageOf = (id: string) =>
    newLineage("old", { id, region: "west", without: [], shards: [] });
  expect(lineageOf("rehearsal")).not.toBe(lineageOf("disaster"));
});
