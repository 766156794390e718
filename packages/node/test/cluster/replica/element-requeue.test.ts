/** Tests that an element is pushed back to its list or sorted set if the client for which it was popped has disconnected. */
import { beforeEach, expect, it } from "vitest";
import { FEATURE_LEVEL_MAX } from "../../../src/engine/feature-level.ts";
import { GIVE_BACK_GATHER_MS } from "../../../src/cluster/replica/blocking/element-requeue.ts";
import { PORTION_BYTES_MAX } from "../../../src/cluster/replica/blocking/taken-elements.ts";
import { encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import { TestCluster, type TestNode } from "./cluster.ts";
import { pair, waitAt } from "./waiting-client.ts";

const DEFAULT_USER_ID = 0;
const COMMAND_BYTES_MAX = 2 * PORTION_BYTES_MAX;

let cluster: TestCluster;
let node: TestNode;
beforeEach(() => {
  cluster = new TestCluster(3, { timeoutMs: 2000, commandBytesMax: COMMAND_BYTES_MAX });
  cluster.settleAtLevel(FEATURE_LEVEL_MAX);
  [node] = cluster.followers();
});

function write(...words: string[]): string | null {
  const pending = node.write(DEFAULT_USER_ID, ...words);
  cluster.runUntil("a write", () => pending.outcome !== null);
  return pending.outcome;
}

const abandon = (request: string): void =>
  waitAt(cluster, node, request.split(" ")).request.leave();
const runUntilPushedBack = (): void =>
  cluster.runUntil("nothing owed", () => !node.replica.mayOweElements);
const listOf = (words: readonly string[]): string => encodeRequest(words).toString();

/**
 * 40 elements that together are too large to be pushed back in one write. Element 17 alone exceeds PORTION_BYTES_MAX, the size at
 * which such writes are split.
 */
const LARGE = Array.from({ length: 40 }, (_, at) =>
  String(at).padEnd(at === 17 ? PORTION_BYTES_MAX + 1 : PORTION_BYTES_MAX / 10, "."),
);

it("a sorted set member that is pushed back after a disconnect does not overwrite a score that was written after the pop", () => {
  write("ZADD", "q", "1", "moved", "2", "other");
  abandon("BZMPOP 0 1 q MIN COUNT 2");
  write("ZADD", "q", "9", "moved");
  runUntilPushedBack();
  expect(write("ZPOPMIN", "q", "2")).toBe(listOf(["other", "2", "moved", "9"]));
});

it.each([0, 0.5, 1.5])(
  "a list regains its original order when clients that popped from it disconnect %d ms apart, before their replies",
  (apartMs) => {
    const jobs = ["a", "b", "c", "d", "e", "f", "g", "h"];
    write("RPUSH", "q", ...jobs);
    for (const pop of ["BLPOP", "BLPOP", "BRPOP", "BLPOP", "BRPOP", "BLPOP"]) {
      abandon(`${pop} q 0`);
      cluster.run(apartMs);
    }
    runUntilPushedBack();
    expect(write("LPOP", "q", "100")).toBe(listOf(jobs));
  },
);

it("a list keeps its order when blocked clients disconnect just as elements are pushed for them", () => {
  const workers = [1, 2, 3].map(() => waitAt(cluster, node, ["BLPOP", "q", "0"]));
  cluster.run(100);
  node.write(DEFAULT_USER_ID, "RPUSH", "q", "a", "b", "c", "d");
  for (const { request } of workers) request.leave();
  runUntilPushedBack();
  expect(write("LPOP", "q", "100")).toBe(listOf(["a", "b", "c", "d"]));
});

it("a popped element is pushed back within twice GIVE_BACK_GATHER_MS, even if other blocked clients keep disconnecting", () => {
  write("RPUSH", "q", "a");
  abandon("BLPOP q 0");
  const next = waitAt(cluster, node, ["BLPOP", "q", "0"]);
  for (let passedMs = 0; passedMs < 2 * GIVE_BACK_GATHER_MS; passedMs++) {
    abandon("BLPOP empty 0");
    cluster.run(1);
  }
  expect(next.answer).toBe(pair("q", "a"));
});

it.each(["LEFT", "RIGHT"])(
  "popped elements that do not fit into one write are all pushed back to the %s end of their list, even if the disk is full for a while (limit: PORTION_BYTES_MAX)",
  (end) => {
    for (const element of LARGE) write("RPUSH", "q", element);
    abandon(`BLMPOP 0 1 q ${end} COUNT 39`);
    write("SET", "behind", "the pop");
    node.replica.service.shortage = "room";
    cluster.run(500);
    expect(node.replica.mayOweElements).toBe(true);
    node.replica.service.shortage = null;
    runUntilPushedBack();
    expect(write("LPOP", "q", "100")?.replaceAll(/\.+/g, "")).toBe(
      listOf(LARGE).replaceAll(/\.+/g, ""),
    );
  },
);

it("sorted set members that do not fit into one write are all pushed back with their scores", () => {
  for (const [at, member] of LARGE.entries()) write("ZADD", "q", String(at), member);
  abandon("BZMPOP 0 1 q MAX COUNT 40");
  runUntilPushedBack();
  const scores = LARGE.map((member) => write("ZADD", "q", "XX", "INCR", "0", member));
  expect(scores).toEqual(LARGE.map((_, at) => `$${String(at).length}\r\n${at}\r\n`));
});

it("an element that is too large to be pushed back is reported as a failure, and the other elements are still pushed back", () => {
  write("RPUSH", "q", "a");
  write("RPUSH", "q", ".".repeat(COMMAND_BYTES_MAX - 40));
  write("RPUSH", "q", "b");
  abandon("BLMPOP 0 1 q LEFT COUNT 3");
  runUntilPushedBack();
  expect(node.failedGiveBacks).toEqual([expect.stringContaining("the limit for a write")]);
  expect(write("LPOP", "q", "100")).toBe(listOf(["a", "b"]));
});
