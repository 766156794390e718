import { beforeEach, expect, it } from "vitest";
import type { SnapshotCallback } from "../../../src/cluster/replica/snapshots/snapshot-requests.ts";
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
  const answers: SnapshotCallback[] = [];
  node.replica.snapshots.ask((answer) => answers.push(answer));
  return answers;
}

it("a snapshot that was asked for is durable when it is told of, and is not taken twice", () => {
  write("a");
  const index = node.appliedIndex;
  const answers = ask();
  expect(answers).toEqual([]);
  cluster.runUntil("an answer", () => answers.length === 1);
  const [answer] = answers;
  expect(answer).toMatchObject({ ok: true, snapshot: { keys: 1, meta: { index } } });
  expect(node.disk.snapshot?.meta.index).toBe(index);
  expect(node.disk.entries.every((entry) => entry.index > index)).toBe(true);
  expect(ask()).toEqual([answer]);
});

it("who asks while one is taken gets the next: what was written before is in it", () => {
  write("a");
  const early = ask();
  write("b");
  const index = node.appliedIndex;
  const late = ask();
  cluster.runUntil("both answers", () => early.length === 1 && late.length === 1);
  expect(late[0]).toMatchObject({ ok: true, snapshot: { keys: 2 } });
  expect(late[0].ok && late[0].snapshot.meta.index).toBeGreaterThanOrEqual(index);
});

it("who waits when the node stops is told so", () => {
  write("a");
  const answers = ask();
  node.replica.stop();
  expect(answers).toEqual([{ ok: false, errorText: "the node is being stopped" }]);
});
