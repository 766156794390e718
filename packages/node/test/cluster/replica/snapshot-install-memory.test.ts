/** Tests a follower whose current keys and the keys of a received snapshot would together exceed maxmemory. */
import { describe, expect, it } from "vitest";
import type { SnapshotCallback } from "../../../src/cluster/replica/snapshots/saves.ts";
import { Argv } from "../../../src/engine/resp/argv.ts";
import { RespReply } from "../../../src/engine/resp/encoder.ts";
import { TestCluster, type TestNode } from "./cluster.ts";
import { basicCost } from "../../../src/engine/commands/costs.ts";

const OLD_KEYS = 30;
const NEW_KEYS = 40;
const LOADING = "LOADING Redis is loading the dataset in memory";

interface Scene {
  readonly cluster: TestCluster;
  readonly leader: TestNode;
  readonly follower: TestNode;
}

function write({ cluster, leader }: Scene, keys: number): void {
  for (let number = 0; number < keys; number++) {
    const pending = leader.write(0, "SET", `key:${number}`, "v".repeat(1000));
    cluster.runUntil("a write", () => pending.outcome !== null);
  }
  cluster.run(500);
}

/**
 * Returns a cluster with a follower that lags so far behind that it is about to be sent a snapshot. The follower's memory limit is
 * `limitFactor` times the size of its data, and 0 means no limit.
 */
function behind(limitFactor: number): Scene {
  const cluster = new TestCluster(3, { logCacheBytesMax: 8000, snapshotChunkBytes: 2000 });
  cluster.settle();
  const scene = { cluster, leader: cluster.leader(), follower: cluster.followers()[0] };
  const { replica } = scene.follower;
  write(scene, OLD_KEYS);
  replica.eviction.limits.own = Math.floor(replica.keyspace.dataBytes * limitFactor);
  cluster.isolate(scene.follower);
  write(scene, NEW_KEYS);
  cluster.heal();
  return scene;
}

/** Runs the cluster until the snapshot is on the follower's disk, but has not been loaded yet. */
function received(limitFactor: number): Scene {
  const scene = behind(limitFactor);
  scene.cluster.runUntil("a snapshot", () => scene.follower.disk.snapshot !== null);
  return scene;
}

/** Counts the node's keys with a read that goes straight to the replica, as if it had already passed the server's checks. */
function countKeys({ replica }: TestNode): string {
  const reply = new RespReply();
  replica.runRead(
    { cost: basicCost, run: ({ keyspace }) => reply.integer(keyspace.size) },
    new Argv(),
    reply,
  );
  return reply.takePending().toString().trim();
}

function expectServing({ cluster, leader, follower }: Scene): void {
  cluster.settle();
  expect(countKeys(follower)).toBe(`:${NEW_KEYS}`);
  expect(follower.replica.readRefusal()).toBeNull();
  expect(follower.replica.machine.stateHash()).toBe(leader.replica.machine.stateHash());
}

describe("while a follower loads a snapshot that it has received,", () => {
  it.each([
    ["there is no memory limit", 0],
    ["old and new keys fit into memory together", 2.5],
  ])("the old keys are served if %s", (_, limitFactor) => {
    const scene = received(limitFactor);
    expect(countKeys(scene.follower)).toBe(`:${OLD_KEYS}`);
    expectServing(scene);
  });

  it("the old keys are discarded if old and new keys do not fit into memory together, and clients get LOADING", () => {
    const scene = received(2.1);
    const { replica } = scene.follower;
    expect(replica.keyspace.size).toBe(0);
    expect(countKeys(scene.follower)).toBe(`-${LOADING}`);
    expect(replica.readRefusal()).toBe(LOADING);
    expect(replica.access.credentialsRefusal()).toBe(LOADING);
    expectServing(scene);
  });

  it("a request to take a snapshot returns the received snapshot, not a snapshot of the emptied keyspace", () => {
    const scene = received(1.5);
    const { snapshots } = scene.follower.replica;
    const results: SnapshotCallback[] = [];
    snapshots.ask((result) => results.push(result));
    expect(snapshots.isTaking).toBe(false);
    expectServing(scene);
    expect(results).toMatchObject([{ ok: true, snapshot: { keys: NEW_KEYS } }]);
  });

  it("the follower stops if loading fails after it has discarded its old keys, and recovers from its disk on restart", () => {
    const scene = behind(1.5);
    const { cluster, follower } = scene;
    follower.disk.readsSnapshots = false;
    expect(() => cluster.run(5000)).toThrow(
      /cannot be read .* the keys in memory were already discarded for it/,
    );
    expect(follower.replica.service.isStopped).toBe(true);
    cluster.failures.length = 0;
    follower.disk.readsSnapshots = true;
    follower.kill();
    follower.start();
    cluster.runUntil("its start", () => follower.isUp);
    expectServing(scene);
  });
});

it.each([0, 1.5])(
  "a node no longer reports that it is taking a snapshot once a received snapshot supersedes that one (maxmemory: %d times the data size)",
  (limitFactor) => {
    const scene = behind(limitFactor);
    const { disk, replica } = scene.follower;
    scene.cluster.isolate(scene.follower);
    disk.keepsSnapshots = false;
    replica.snapshots.takeNow();
    scene.cluster.run(100);
    expect(replica.snapshots.saves.facts().takesMs).toBeGreaterThan(0);
    disk.keepsSnapshots = true;
    scene.cluster.heal();
    expectServing(scene);
    expect(replica.snapshots.saves.facts().takesMs).toBeNull();
  },
);
