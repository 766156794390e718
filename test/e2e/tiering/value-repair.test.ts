/**
 * Tests the repair of single values on real nodes, when every node's copy of the same segment (a file of values on disk) is
 * corrupt.
 */
import { randomBytes } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, expect, it, onTestFinished } from "vitest";
import { until, type TestCluster } from "../harness/cluster.ts";
import type { RespError } from "../harness/resp-client.ts";
import {
  expectEqualStates,
  expectValues,
  onDisk,
  range,
  segmentFiles,
  startTiered,
  tieringInfo,
  VALUE_BYTES,
  valueOf,
} from "./tiered-data.ts";

const KEYS = range(0, 15);
const NODES = [0, 1, 2];
const HEADER_BYTES = 512;

let cluster: TestCluster;
afterEach(() => cluster.close());

/** Starts nodes that each have one segment with the values of `KEYS` in order, and a snapshot that refers to that segment. */
async function start(settings: Record<string, string> = {}, nodes = 3): Promise<void> {
  const atOnce = { maxmemory: "256mb", "debug-spill-bytes": "256" };
  cluster = await startTiered({ ...atOnce, ...settings }, { nodes });
  await cluster.call(0, "MSET", ...KEYS.flatMap((key) => [`k${key}`, valueOf(key)]));
  await onDisk(cluster);
  for (const { index } of cluster.nodes) await cluster.call(index, "SAVE");
}

function flipAt(node: number, position: number): void {
  const [path] = segmentFiles(cluster, node);
  const bytes = readFileSync(path);
  bytes[position] ^= 1;
  writeFileSync(path, bytes);
}

function flip(node: number, key: number): void {
  flipAt(node, HEADER_BYTES + key * VALUE_BYTES + 100);
}

async function repaired(node: number): Promise<void> {
  await until(
    "the repair is durable",
    async () =>
      (await tieringInfo(cluster, node, "missing_segments")) === 0 &&
      (await tieringInfo(cluster, node, "cache_bytes")) === 0,
  );
}

const doctor = async (node: number): Promise<string> =>
  JSON.stringify(await cluster.call(node, "FERRITE.DOCTOR"));

it("the nodes apply writes and restore their files when each has a different flipped bit in the same segment file", async () => {
  await start();
  const intact = readFileSync(segmentFiles(cluster, 0)[0]);
  for (const node of NODES) flip(node, node);
  for (const key of [1, 2, 0])
    expect(await cluster.call(0, "APPEND", `k${key}`, "x")).toBe(VALUE_BYTES + 1);
  for (const node of NODES) {
    await expectValues(cluster, node, KEYS, (key) => valueOf(key) + (key < 3 ? "x" : ""));
    await until("the file is intact", () =>
      readFileSync(segmentFiles(cluster, node)[0]).equals(intact),
    );
  }
  await expectEqualStates(cluster);
});

it("the nodes rebuild an encrypted segment file from copies that each have a different corrupt block", async () => {
  const directory = mkdtempSync(join(tmpdir(), "ferrite-key-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const keyFile = join(directory, "kek");
  writeFileSync(keyFile, randomBytes(32).toString("base64"), { mode: 0o600 });
  await start({ "at-rest-key-file": keyFile, "at-rest-encryption": "yes" });
  // Corrupt a different block on each node. Also corrupt the last block (keys 12 to 14) on all nodes, so that its three values are
  // lost.
  for (const node of NODES) for (const key of [4 * node + 1, 13]) flip(node, key);
  for (const node of NODES) await expectValues(cluster, node, range(0, 12));
  await until("three values are lost", async () => (await doctor(0)).includes("3 cold values"));
  await cluster.call(0, "DEL", "k12", "k13", "k14");
  await repaired(0);
  const before = await tieringInfo(cluster, 0, "written_bytes");
  await expectValues(cluster, 0, range(0, 12));
  expect(await tieringInfo(cluster, 0, "missing_segments")).toBe(0);
  expect(await tieringInfo(cluster, 0, "written_bytes")).toBe(before);
});

it("FERRITE.DOCTOR names the key of a value that is lost on all nodes, and a node whose segment file was deleted recovers all other values", async () => {
  await start();
  for (const node of [0, 1]) for (const key of [node, 7]) flip(node, key);
  await cluster.end(2, "SIGTERM");
  const [path] = segmentFiles(cluster, 2);
  rmSync(path);
  cluster.spawn(2);
  await cluster.ready(2);
  await until("the doctor names the key", async () => (await doctor(2)).includes('\\"k7\\"'));
  const others = KEYS.filter((key) => key !== 7);
  await until("the file has the other values", () => {
    if (statSync(path, { throwIfNoEntry: false }) === undefined) return false;
    return others.every((key) => readFileSync(path).includes(valueOf(key)));
  });
  for (const node of NODES) {
    await expectValues(cluster, node, others);
    expect(((await cluster.call(node, "GET", "k7")) as RespError).text).toMatch(/^IOERR /);
    expect(cluster.log(node)).not.toContain("k7");
  }
  await cluster.call(0, "DEL", "k7");
  for (const node of NODES) await repaired(node);
  expect(await doctor(2)).not.toContain("k7");
});

it("a single node loses no value when a segment's header is corrupt", async () => {
  await start({}, 1);
  const intact = readFileSync(segmentFiles(cluster, 0)[0]);
  flipAt(0, 17);
  await expectValues(cluster, 0, KEYS);
  await until("the file is intact", () => readFileSync(segmentFiles(cluster, 0)[0]).equals(intact));
});
