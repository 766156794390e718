/** Encryption at rest and key rotation cover the values that `maxdisk` has moved to disk (S40). */
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { until } from "../../e2e/harness/cluster.ts";
import { onDisk, segmentFiles } from "../../e2e/tiering/tiered-data.ts";
import {
  atRestStatus,
  encrypted,
  failedStart,
  fill,
  filesWith,
  prepareCluster,
  rewritten,
} from "./at-rest-cluster.ts";

const CANARY = "canary-of-cold-values-71e0";
const NODES = [0, 1, 2];
const COUNT = 600;
const TIERING = ["maxmemory", "16mb", "maxdisk", "1gb", "debug-spill-bytes", "256"];

it("the nodes encrypt existing and new files of values on disk, drop the old key after a rotation, and read every value after a restart (S40)", async () => {
  const fixture = await prepareCluster(NODES.length);
  const { cluster } = fixture;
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

  await fixture.start({});
  expect(await cluster.call(0, "CONFIG", "SET", ...TIERING)).toBe("OK");
  await spill("plain");
  await fixture.stop();
  for (const node of NODES) expect(filesWith(join(dataOf(node), "cold"), CANARY)).not.toEqual([]);

  await fixture.start();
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
  await fixture.start();
  for (const node of NODES) {
    for (const prefix of ["plain", "encrypted", "rotating"]) {
      const keys = Array.from({ length: COUNT }, (_, at) => `${prefix}:${at}`);
      const value = `${CANARY}-${prefix} `.repeat(64);
      expect(await cluster.call(node, "MGET", ...keys)).toEqual(keys.map(() => value));
    }
    expect(filesWith(dataOf(node), CANARY)).toEqual([]);
    // Check that no value came from a peer: a node would have logged the name of any file that it could not decrypt and had to
    // fetch.
    expect(cluster.log(node)).not.toContain("cold/values-");
  }

  await fixture.stop();
  for (const name of readdirSync(dataOf(0)).filter((each) => each !== "cold")) {
    rmSync(join(dataOf(0), name), { recursive: true });
  }
  const { output } = await failedStart(fixture, 0, encrypted(fixture.keyFile));
  expect(output).toMatch(/at-rest\.json is missing, but \S+cold\/values-\S+ is encrypted/);
});

it("a node fetches a corrupt file of on-disk values again from a peer, so that encryption or a key rotation can finish (S40)", async () => {
  const fixture = await prepareCluster(NODES.length);
  const { cluster } = fixture;
  onTestFinished(() => cluster.close());
  // Corrupts the node's newest segment file. In the oldest file, background verification would find the corruption before the
  // encryption does.
  const corruptSegment = async (node: number, position: number): Promise<void> => {
    // Takes a snapshot, so that replaying the log does not read the segment.
    for (const each of NODES) expect(await cluster.call(each, "SAVE")).toBe("OK");
    await fixture.stop();
    const path = segmentFiles(cluster, node).at(-1)!;
    const bytes = readFileSync(path);
    bytes[position] ^= 1;
    writeFileSync(path, bytes);
  };
  const expectRepair = async (node: number, keyId: number): Promise<void> => {
    await rewritten(cluster, node);
    expect((await atRestStatus(cluster, node)).get("node_keys")).toEqual([keyId]);
    expect((await cluster.info(node, "tiering")).get("tiering_fetched_segments")).toBe("1");
    expect(filesWith(cluster.nodes[node].dataDir, CANARY)).toEqual([]);
  };
  await fixture.start({});
  expect(await cluster.call(0, "CONFIG", "SET", ...TIERING)).toBe("OK");
  await fill(cluster, 0, { prefix: "plain", text: CANARY, count: 4 * COUNT });
  await onDisk(cluster);

  const inValue = 600;
  await corruptSegment(0, inValue);
  await fixture.start();
  await expectRepair(0, 1);
  await rewritten(cluster, 1);

  const inKeySlot = 300;
  await corruptSegment(1, inKeySlot);
  await fixture.start();
  expect(await cluster.call(1, "FERRITE.ATREST", "ROTATE")).toBe("OK");
  await expectRepair(1, 2);
});
