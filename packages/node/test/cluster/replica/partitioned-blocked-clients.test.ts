/** Tests blocked clients of a node that cannot write, or that receives no messages for longer than the write timeout. */
import { beforeEach, expect, it } from "vitest";
import { FEATURE_LEVEL_MAX } from "../../../src/engine/feature-level.ts";
import { TestCluster, type TestNode } from "./cluster.ts";
import { waitAt, type WaitingClient } from "./waiting-client.ts";

const DEFAULT_USER_ID = 0;
const TIMEOUT_MS = 2000;

let cluster: TestCluster;
let node: TestNode;
let worker: WaitingClient;
beforeEach(() => {
  cluster = new TestCluster(3, {
    timeoutMs: TIMEOUT_MS,
    snapshotLogBytes: 4096,
    logCacheBytesMax: 4096,
  });
  cluster.settleAtLevel(FEATURE_LEVEL_MAX);
  [node] = cluster.followers();
  worker = waitAt(cluster, node, ["BLPOP", "q", "0"]);
  cluster.run(100);
  cluster.drops = (_from, to) => to === node.id;
});

function healLater(): void {
  cluster.run(2 * TIMEOUT_MS);
  cluster.drops = () => false;
  cluster.run(2 * TIMEOUT_MS);
}

it("a disconnected client is cleaned up even if its removal from the wait queue timed out", () => {
  worker.request.leave();
  healLater();
  expect(node.replica.mayOweElements).toBe(false);
});

it("on a partitioned node, CLIENT UNBLOCK gets exactly one reply, and an element that was popped for the client meanwhile is pushed back", () => {
  const replies: boolean[] = [];
  node.write(DEFAULT_USER_ID, "RPUSH", "q", "job");
  worker.request.unblock("timeout", (hasEnded) => replies.push(hasEnded));
  healLater();
  const popped = node.write(DEFAULT_USER_ID, "LPOP", "q");
  cluster.run(100);
  expect([replies, popped.outcome]).toEqual([[false], "$3\r\njob\r\n"]);
});

it("when they time out on a node with a full disk, a blocking pop gets NOSPACE because it can be undone, and a blocking move gets UNKNOWNOUTCOME", () => {
  cluster.drops = () => false;
  const [pops, moves] = [
    ["BLPOP", "jobs", "0"],
    ["BRPOPLPUSH", "jobs", "taken", "0"],
  ].map((words) => waitAt(cluster, node, words, 200));
  cluster.run(100);
  node.replica.service.shortage = "room";
  cluster.run(200);
  expect(pops.answer).toMatch(/^-NOSPACE /);
  expect(moves.answer).toMatch(/^-UNKNOWNOUTCOME .*\(NOSPACE\)/);
  node.replica.service.shortage = null;
  node.write(DEFAULT_USER_ID, "RPUSH", "jobs", "first", "last");
  cluster.run(200);
  const popped = ["jobs", "taken"].map((list) => node.write(DEFAULT_USER_ID, "LPOP", list));
  cluster.run(100);
  expect(popped.map(({ outcome }) => outcome)).toEqual(["$5\r\nfirst\r\n", "$4\r\nlast\r\n"]);
});

it("a blocked client gets UNKNOWNOUTCOME if its node installs a snapshot whose wait queue no longer contains that client", () => {
  cluster.isolate(node);
  cluster.run(2 * TIMEOUT_MS);
  for (let at = 0; at < 200; at++) {
    cluster.leader().write(DEFAULT_USER_ID, "SET", "k", "x".repeat(20_000));
    cluster.run(10);
  }
  cluster.heal();
  healLater();
  expect(worker.answer).toMatch(/^-UNKNOWNOUTCOME the client may have been served/);
});
