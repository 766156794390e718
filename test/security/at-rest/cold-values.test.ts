/** Encryption at rest and key rotation cover the values that `maxdisk` has moved to disk (S40). */
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { until } from "../../e2e/harness/cluster.ts";
import {
  atRestStatus,
  encrypted,
  failedStart,
  fill,
  filesWith,
  prepareCluster,
  rewritten,
} from "./disk-world.ts";

const CANARY = "canary-of-cold-values-71e0";
const NODES = [0, 1, 2];
const COUNT = 600;

it("encrypts existing and new segments, drops the old key, and reads every value after a restart (S40)", async () => {
  const world = await prepareCluster(NODES.length);
  const { cluster } = world;
  onTestFinished(() => cluster.close());
  const dataOf = (node: number): string => cluster.nodes[node].dataDir;
  const segmentsOf = (node: number): string[] =>
    readdirSync(dataOf(node), { recursive: true, encoding: "utf8" }).filter((path) =>
      /^cold\/values-[^.]+$/.test(path),
    );
  const spill = async (prefix: string): Promise<void> => {
    const before = NODES.map((node) => segmentsOf(node).length);
    await fill(cluster, 0, { prefix, text: `${CANARY}-${prefix}`, count: COUNT });
    await until("every node has more segments", () =>
      NODES.every((node) => segmentsOf(node).length >= before[node] + 2),
    );
  };

  await world.start({});
  const tiering = ["maxmemory", "16mb", "maxdisk", "1gb", "debug-spill-bytes", "256"];
  expect(await cluster.call(0, "CONFIG", "SET", ...tiering)).toBe("OK");
  await spill("plain");
  await world.stop();
  for (const node of NODES) expect(filesWith(join(dataOf(node), "cold"), CANARY)).not.toEqual([]);

  await world.start();
  await spill("encrypted");
  for (const node of NODES) {
    await rewritten(cluster, node);
    expect(filesWith(dataOf(node), CANARY)).toEqual([]);
  }

  const rotate = (node: number): Promise<unknown> => cluster.call(node, "FERRITE.ATREST", "ROTATE");
  const [, ...replies] = await Promise.all([spill("rotating"), ...NODES.map(rotate)]);
  expect(replies).toEqual(["OK", "OK", "OK"]);
  for (const node of NODES) {
    await rewritten(cluster, node);
    const segments = segmentsOf(node).length;
    const facts = await atRestStatus(cluster, node);
    expect(facts.get("node_keys")).toEqual([2]);
    expect([facts.get("outdated_files"), facts.get("plain_files")]).toEqual([0, 0]);
    expect(facts.get("encrypted_files")).toBeGreaterThan(segments);
  }

  await Promise.all(NODES.map((node) => cluster.end(node, "SIGKILL")));
  await world.start();
  for (const node of NODES) {
    for (const prefix of ["plain", "encrypted", "rotating"]) {
      const keys = Array.from({ length: COUNT }, (_, at) => `${prefix}:${at}`);
      const value = `${CANARY}-${prefix} `.repeat(64);
      expect(await cluster.call(node, "MGET", ...keys)).toEqual(keys.map(() => value));
    }
    expect(filesWith(dataOf(node), CANARY)).toEqual([]);
    // A file that the node could not decrypt would have been logged by name and fetched from a peer.
    expect(cluster.log(node)).not.toContain("cold/values-");
  }

  await world.stop();
  for (const name of readdirSync(dataOf(0)).filter((each) => each !== "cold")) {
    rmSync(join(dataOf(0), name), { recursive: true });
  }
  const { said } = await failedStart(world, 0, encrypted(world.keyFile));
  expect(said).toMatch(/at-rest\.json is missing, but \S+cold\/values-\S+ is encrypted/);
});
