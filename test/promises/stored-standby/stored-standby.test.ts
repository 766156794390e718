import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { NodeFileSystem } from "@ferrite/storage";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { embeddedConfig } from "../../../packages/cli/src/embedding/start-node.ts";
import { leaveCluster } from "../../../packages/node/src/app/promotion/leave-cluster.ts";
import { loadOrder } from "../../../packages/node/src/app/startup/identity/promotion-files.ts";
import { silentLogger } from "../../../packages/node/src/app/startup/start-node.ts";
import { ORDER_LIFETIME_MS } from "../../../packages/node/src/cluster/standby/promotion.ts";
import { startNode } from "../../../packages/node/src/index.ts";
import { RespClient } from "../../e2e/harness/resp-client.ts";
import { unpack } from "../stored-data/unpack.ts";

const [SOURCE, OTHER] = ["s0n3", "s0n4"];
let folder: string;

const stored = (name: string, file: string) =>
  JSON.parse(readFileSync(join(folder, name, file), "utf8"));
const configOf = (name: string) => embeddedConfig({ "node-name": name, dir: join(folder, name) });
const orderOf = (name: string) => loadOrder(new NodeFileSystem(), join(folder, name), name);

describe.each(["efd6799", "fcab50c"])(
  "with the promotion order that commit %s stored,",
  (commit) => {
    beforeEach(() => {
      folder = mkdtempSync(join(tmpdir(), "ferrite-stored-standby-"));
      unpack(join(import.meta.dirname, `${commit}.tar.gz`), folder);
      vi.spyOn(Date, "now").mockReturnValue(stored(SOURCE, "promotion.json").orderedAtMs);
    });
    afterEach(() => {
      vi.restoreAllMocks();
      rmSync(folder, { recursive: true, force: true });
    });

    it("the standby node that supplies the data forms a new cluster only once and keeps its keys", async () => {
      const clusterIds = [stored(SOURCE, "genesis.json").clusterId];
      for (let start = 0; start < 2; start++) {
        const node = await startNode({ config: configOf(SOURCE) });
        const client = await RespClient.connect(Number(node.addresses.resp[0].split(":")[1]));
        const reply = await client.call("GET", "greeting");
        client.close();
        await node.stop();
        expect(reply).toBe("hello");
        clusterIds.push(node.clusterId);
      }
      expect([clusterIds[1] === clusterIds[0], clusterIds[1] === clusterIds[2]]).toEqual([
        false,
        true,
      ]);
    });

    it("a standby node that does not supply the data keeps its identity until it knows the promoted cluster, and can finish an interrupted switch to that cluster", async () => {
      const before = stored(OTHER, "identity.json");
      await leaveCluster(orderOf(OTHER)!, configOf(OTHER), silentLogger());
      expect(stored(OTHER, "identity.json")).toEqual(before);
      await leaveCluster(orderOf(SOURCE)!, configOf(SOURCE), silentLogger());
      const { clusterId, members } = stored(SOURCE, "genesis.json");
      const order = { ...orderOf(OTHER)!, genesis: { clusterId, members } };
      await leaveCluster(order, configOf(OTHER), silentLogger());
      const after = stored(OTHER, "identity.json");
      expect(after).toMatchObject({ hasLog: false, formerIds: [before.id] });
      // Simulate a crash before the last rename, which leaves the new identity file in recovered/.
      mkdirSync(join(folder, OTHER, "recovered"));
      renameSync(
        join(folder, OTHER, "identity.json"),
        join(folder, OTHER, "recovered/identity.json"),
      );
      await leaveCluster(order, configOf(OTHER), silentLogger());
      expect([stored(OTHER, "identity.json"), stored(OTHER, "genesis.json").clusterId]).toEqual([
        after,
        clusterId,
      ]);
      expect([
        existsSync(join(folder, OTHER, "log")),
        existsSync(join(folder, OTHER, "before-recovery-1/log")),
      ]).toEqual([false, true]);
    });

    it("the order expires after ORDER_LIFETIME_MS on the node that supplies the data, but not on the other standby node", () => {
      vi.spyOn(Date, "now").mockReturnValue(
        stored(SOURCE, "promotion.json").orderedAtMs + ORDER_LIFETIME_MS + 60_000,
      );
      expect(orderOf(SOURCE)).toBeNull();
      expect(orderOf(OTHER)).not.toBeNull();
    });
  },
);
