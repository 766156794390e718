import { beforeEach, expect, it } from "vitest";
import type { SnapshotCallback } from "../../../src/cluster/replica/snapshots/saves.ts";
import { TestCluster, type TestNode } from "./cluster.ts";

let cluster: TestCluster;
let node: TestNode;

beforeEach(() => {
  cluster = new TestCluster(1);
  node = cluster.leader();
  cluster.settle();
});

function write(key: string): void {
  const { id } = node.replica.access.users().get("default")!;
  const written = node.write(id, "SET", key, "v");
  cluster.runUntil("the write", () => written.outcome !== null);
}

function ask(): SnapshotCallback[] {
  const results: SnapshotCallback[] = [];
  node.replica.snapshots.ask((result) => results.push(result));
  return results;
}

it("a requested snapshot is on disk by the time the request completes, and is reused by a second request if nothing has changed", () => {
  write("a");
  const index = node.appliedIndex;
  const results = ask();
  expect(results).toEqual([]);
  cluster.runUntil("an answer", () => results.length === 1);
  const [result] = results;
  expect(result).toMatchObject({ ok: true, snapshot: { keys: 1, meta: { index } } });
  expect(node.disk.snapshot?.meta.index).toBe(index);
  expect(node.disk.entries.every((entry) => entry.index > index)).toBe(true);
  expect(ask()).toEqual([result]);
});

it("a snapshot request that arrives while a snapshot is being taken gets the next snapshot, which includes all writes before the request", () => {
  write("a");
  const early = ask();
  write("b");
  const index = node.appliedIndex;
  const late = ask();
  cluster.runUntil("both answers", () => early.length === 1 && late.length === 1);
  expect(late[0]).toMatchObject({ ok: true, snapshot: { keys: 2 } });
  expect(late[0].ok && late[0].snapshot.meta.index).toBeGreaterThanOrEqual(index);
});

it("a pending snapshot request fails when the node stops", () => {
  write("a");
  const results = ask();
  node.replica.stop();
  expect(results).toEqual([{ ok: false, errorText: "the node is being stopped" }]);
});
