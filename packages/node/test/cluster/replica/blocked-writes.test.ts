import { describe, expect, it } from "vitest";
import { FEATURE_LEVEL_MAX } from "../../../src/engine/feature-level.ts";
import { CLAIM_STANDS_MS } from "../../../src/engine/state-machine/waiting-service.ts";
import { TestCluster, type TestNode } from "./cluster.ts";
import { pair, waitAt, type WaitingClient } from "./waiting-client.ts";

const DEFAULT_USER_ID = 0;
const NOTHING = "*-1\r\n";

function readyCluster(): TestCluster {
  const cluster = new TestCluster(3, { timeoutMs: 2000 });
  cluster.settleAtLevel(FEATURE_LEVEL_MAX);
  return cluster;
}

function push(cluster: TestCluster, node: TestNode, ...elements: readonly string[]): void {
  const pushed = node.write(DEFAULT_USER_ID, "RPUSH", "q", ...elements);
  cluster.runUntil("a push", () => pushed.outcome !== null);
  expect(pushed.outcome).toMatch(/^:\d+\r\n$/);
}

/** Waits until every running node has `count` blocked clients. */
function untilBlocked(cluster: TestCluster, count: number): void {
  cluster.runUntil(`${count} in line`, () =>
    cluster.nodes
      .filter(({ isUp }) => isUp)
      .every(({ replica }) => replica.machine.waiting.clients.count === count),
  );
}

function elementsOn({ replica }: TestNode): string[] {
  const { keyspace, timeMs } = replica.machine;
  const ref = keyspace.find(Buffer.from("q"), 0, 1, timeMs);
  const elements: string[] = [];
  if (ref === 0) return elements;
  const reply = {
    bulkRange: (buffer: Uint8Array, start: number, end: number) =>
      elements.push(Buffer.from(buffer.subarray(start, end)).toString()),
  };
  keyspace.lists.read(ref, 0, keyspace.lists.length(ref), reply);
  return elements;
}

/** Lets the cluster catch up, expects all running nodes to have the same state hash, and stops them. */
function expectSameState(cluster: TestCluster): void {
  cluster.settle();
  const up = cluster.nodes.filter(({ isUp }) => isUp);
  expect(new Set(up.map(({ replica }) => replica.machine.stateHash())).size).toBe(1);
  for (const node of up) node.replica.stop();
}

const blpop = (cluster: TestCluster, node: TestNode, timeoutMs?: number): WaitingClient =>
  waitAt(cluster, node, ["BLPOP", "q", "0"], timeoutMs);

it("clients blocked on 20,000 keys are served in order, from the key that has elements", () => {
  const cluster = readyCluster();
  const others = Array.from({ length: 20_000 }, (_, at) => `other ${at}`);
  const [one, two] = cluster.followers();
  const first = waitAt(cluster, one, ["BLPOP", ...others, "q", "q", "0"]);
  untilBlocked(cluster, 1);
  const second = waitAt(cluster, two, ["BRPOP", "q", ...others, "0"]);
  untilBlocked(cluster, 2);
  push(cluster, one, "a", "b", "c");
  untilBlocked(cluster, 0);
  expect([first.answer, second.answer]).toEqual([pair("q", "a"), pair("q", "c")]);
  expectSameState(cluster);
});

describe("when a node stops, its blocked clients", () => {
  it("get CLUSTERDOWN if it is certain that they were not served", () => {
    const cluster = readyCluster();
    const waiting = blpop(cluster, cluster.followers()[0]);
    untilBlocked(cluster, 1);
    cluster.followers()[0].replica.stop();
    expect(waiting.answer).toBe(
      "-CLUSTERDOWN this node is stopping; the client was not served\r\n",
    );
  });

  it("get UNKNOWNOUTCOME if a push that is still pending on that node may have served them", () => {
    const cluster = readyCluster();
    const [node] = cluster.followers();
    const waiting = blpop(cluster, node);
    untilBlocked(cluster, 1);
    node.write(DEFAULT_USER_ID, "RPUSH", "q", "a");
    const leader = cluster.leader();
    cluster.runUntil("the others have served", () => {
      return leader.replica.machine.waiting.clients.count === 0;
    });
    expect(waiting.answer).toBeNull();
    node.replica.stop();
    expect(waiting.answer).toMatch(/^-UNKNOWNOUTCOME /);
    expect(elementsOn(leader)).toEqual([]);
  });
});

describe("a blocked client whose wait is cancelled", () => {
  it("either gets the element that was moved for it, or is released with nothing moved", () => {
    const outcomes = new Set<string>();
    for (let afterMs = 0; afterMs < 6; afterMs += 0.5) {
      const cluster = readyCluster();
      const [node, other] = cluster.followers();
      const client = waitAt(cluster, node, ["BRPOPLPUSH", "q", "taken", "0"]);
      untilBlocked(cluster, 1);
      other.write(DEFAULT_USER_ID, "RPUSH", "q", "a");
      cluster.run(afterMs);
      if (client.answer !== null) continue;
      let released = 0;
      client.request.withdraw(() => released++);
      cluster.run(100);
      outcomes.add(JSON.stringify([client.answer, released, elementsOn(other)]));
      untilBlocked(cluster, 0);
      expectSameState(cluster);
    }
    expect([...outcomes]).toEqual(['[null,1,["a"]]', '["$1\\r\\na\\r\\n",0,[]]']);
  });

  it("is released without an error while its node's disk is full, and is removed from the wait queue once the node can write again", () => {
    const cluster = readyCluster();
    const [node] = cluster.followers();
    const client = blpop(cluster, node);
    untilBlocked(cluster, 1);
    node.replica.service.shortage = "room";
    let released = 0;
    client.request.withdraw(() => released++);
    expect(released).toBe(1);
    cluster.run(1000);
    node.replica.service.shortage = null;
    untilBlocked(cluster, 0);
    expect([client.answer, released]).toEqual([null, 1]);
    expectSameState(cluster);
  });
});

describe("clients that block on the same list, on any node,", () => {
  it("share one cluster-wide wait queue and are served in the order in which they blocked", () => {
    const cluster = readyCluster();
    const waiting: WaitingClient[] = [];
    for (let round = 0; round < 3; round++) {
      for (const node of cluster.nodes) {
        waiting.push(blpop(cluster, node));
        untilBlocked(cluster, waiting.length);
      }
    }
    push(cluster, cluster.nodes[1], ..."abcdefghijk".split(""));
    cluster.runUntil("all answers", () => waiting.every(({ answer }) => answer !== null));
    expect(waiting.map(({ answer }) => answer)).toEqual(
      "abcdefghi".split("").map((e) => pair("q", e)),
    );
    untilBlocked(cluster, 0);
    expect(elementsOn(cluster.nodes[2])).toEqual(["j", "k"]);
    expectSameState(cluster);
  });

  it("are served without an additional log entry if the push comes from their own node", () => {
    const cluster = readyCluster();
    const [, node] = cluster.followers();
    const client = blpop(cluster, node);
    untilBlocked(cluster, 1);
    const before = cluster.leader().appliedIndex;
    push(cluster, node, "a");
    expect(client.answer).toBe(pair("q", "a"));
    expect(cluster.leader().appliedIndex).toBe(before + 1);
    expectSameState(cluster);
  });

  it("get a null reply on timeout, and a later element goes to the next client", () => {
    const cluster = readyCluster();
    const [first, second] = cluster.followers();
    const late = blpop(cluster, first, 300);
    untilBlocked(cluster, 1);
    const next = blpop(cluster, second);
    untilBlocked(cluster, 2);
    const sinceMs = cluster.nowMs;
    cluster.runUntil("a timeout", () => late.answer !== null);
    expect(late.answer).toBe(NOTHING);
    expect(late.answeredAtMs - sinceMs).toBeLessThan(350);
    push(cluster, first, "a");
    cluster.runUntil("an answer", () => next.answer !== null);
    expect(next.answer).toBe(pair("q", "a"));
    expectSameState(cluster);
  });

  it("are released by CLIENT UNBLOCK, which reports whether they were still blocked", () => {
    const cluster = readyCluster();
    const [node] = cluster.followers();
    const clients = [blpop(cluster, node), blpop(cluster, node), blpop(cluster, node)];
    untilBlocked(cluster, 3);
    const outcomes: boolean[] = [];
    clients[0].request.unblock("timeout", (hasEnded) => outcomes.push(hasEnded));
    clients[1].request.unblock("error", (hasEnded) => outcomes.push(hasEnded));
    cluster.runUntil("two outcomes", () => outcomes.length === 2);
    push(cluster, node, "a");
    clients[2].request.unblock("error", (hasEnded) => outcomes.push(hasEnded));
    cluster.runUntil("the last outcome", () => outcomes.length === 3);
    expect(outcomes).toEqual([true, true, false]);
    expect(clients.map(({ answer }) => answer)).toEqual([
      NOTHING,
      "-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n",
      pair("q", "a"),
    ]);
    expectSameState(cluster);
  });

  it("get each element at most once when a node is killed, and lose no element if that node had not yet received the push", () => {
    for (let killedAfterMs = 0; killedAfterMs < 12; killedAfterMs += 1) {
      const cluster = readyCluster();
      const leader = cluster.leader();
      const [dying, other] = cluster.followers();
      const lost = blpop(cluster, dying);
      untilBlocked(cluster, 1);
      const next = blpop(cluster, other);
      untilBlocked(cluster, 2);
      const before = dying.replica.core.lastIndex();
      const pushed = leader.write(DEFAULT_USER_ID, "RPUSH", "q", "a");
      cluster.run(killedAfterMs + 0.5);
      const hadReceived = dying.replica.core.lastIndex() > before;
      dying.kill();
      cluster.runUntil("a push", () => pushed.outcome !== null);
      push(cluster, leader, "b");
      cluster.runUntil("an answer", () => next.answer !== null);
      cluster.run(2000);
      const given = [next.answer, lost.answer].filter((answer) => answer !== null);
      const all = [...given, ...elementsOn(leader).map((element) => pair("q", element))];
      expect(new Set(all).size).toBe(all.length);
      // If the killed node had received the push, it may have popped the element for its client. That element is then lost, as with
      // any LPOP whose node dies.
      if (!hadReceived) expect(all.toSorted()).toEqual([pair("q", "a"), pair("q", "b")]);
      expect(all.length).toBeGreaterThan(0);
      expectSameState(cluster);
    }
  });

  it("leave the wait queue when their node is partitioned, and rejoin it when the node returns", () => {
    const cluster = readyCluster();
    const [away, other] = cluster.followers();
    const client = blpop(cluster, away);
    untilBlocked(cluster, 1);
    cluster.isolate(away);
    push(cluster, other, "a");
    const next = blpop(cluster, other);
    cluster.runUntil("an answer", () => next.answer !== null);
    expect(next.answer).toBe(pair("q", "a"));
    cluster.heal();
    untilBlocked(cluster, 1);
    push(cluster, other, "b");
    cluster.runUntil("the other answer", () => client.answer !== null);
    expect(client.answer).toBe(pair("q", "b"));
    expectSameState(cluster);
  });

  it("are served after the leader has died", () => {
    const cluster = readyCluster();
    const leader = cluster.leader();
    const [first, second] = cluster.followers();
    const clients = [blpop(cluster, first), blpop(cluster, second)];
    untilBlocked(cluster, 2);
    leader.kill();
    cluster.leader();
    push(cluster, first, "a", "b");
    cluster.runUntil("both answers", () => clients.every(({ answer }) => answer !== null));
    const answers = new Set(clients.map(({ answer }) => answer));
    expect(answers).toEqual(new Set([pair("q", "a"), pair("q", "b")]));
    expectSameState(cluster);
  });

  it("are removed from the wait queue when their node restarts", () => {
    const cluster = readyCluster();
    const [node, other] = cluster.followers();
    blpop(cluster, node);
    untilBlocked(cluster, 1);
    node.kill();
    node.start();
    untilBlocked(cluster, 0);
    push(cluster, other, "a");
    cluster.settle();
    expect(elementsOn(node)).toEqual(["a"]);
    expectSameState(cluster);
  });

  it("are served in order even if the first client's node is late in requesting the element for its client (limit: CLAIM_STANDS_MS)", () => {
    const cluster = readyCluster();
    const leader = cluster.leader();
    const [slow, quick] = cluster.followers();
    const first = blpop(cluster, slow);
    untilBlocked(cluster, 1);
    const second = blpop(cluster, quick);
    untilBlocked(cluster, 2);
    cluster.drops = (from, _to, payload) => from === slow.id && payload.kind === "forward";
    const sinceMs = cluster.nowMs;
    push(cluster, leader, "a", "b");
    cluster.run(2 * CLAIM_STANDS_MS);
    expect([first.answer, second.answer]).toEqual([null, null]);
    cluster.drops = () => false;
    cluster.runUntil("both answers", () => first.answer !== null && second.answer !== null);
    expect([first.answer, second.answer]).toEqual([pair("q", "a"), pair("q", "b")]);
    expect(first.answeredAtMs - sinceMs).toBeGreaterThan(CLAIM_STANDS_MS);
    expectSameState(cluster);
  });

  it("consume no element if they disconnect before the reply, however far the delivery has progressed", () => {
    for (let leftAfterMs = 0; leftAfterMs < 12; leftAfterMs += 1) {
      const cluster = readyCluster();
      const [node, other] = cluster.followers();
      const leaving = blpop(cluster, node);
      untilBlocked(cluster, 1);
      const from = leftAfterMs % 2 === 0 ? node : other;
      const pushed = from.write(DEFAULT_USER_ID, "RPUSH", "q", "a", "b");
      cluster.run(leftAfterMs / 2);
      const wasServed = leaving.answer !== null;
      leaving.request.leave();
      expect(node.replica.mayOweElements).toBe(!wasServed);
      cluster.runUntil("nothing owed", () => !node.replica.mayOweElements);
      cluster.runUntil("a push", () => pushed.outcome !== null);
      untilBlocked(cluster, 0);
      cluster.run(100);
      expect(elementsOn(other)).toEqual(wasServed ? ["b"] : ["a", "b"]);
      expect(leaving.answer).toBe(wasServed ? pair("q", "a") : null);
      expectSameState(cluster);
    }
  });

  it("have an element that was popped for them pushed back if they disconnected, once their node can write again", () => {
    const cluster = readyCluster();
    const [node, other] = cluster.followers();
    const leaving = blpop(cluster, node);
    untilBlocked(cluster, 1);
    push(cluster, other, "a");
    const { waiting } = cluster.leader().replica.machine;
    cluster.runUntil("the claim", () => waiting.clients.count === 0);
    leaving.request.leave();
    node.replica.service.shortage = "room";
    cluster.run(1000);
    expect([leaving.answer, elementsOn(other)]).toEqual([null, []]);
    expect(node.replica.mayOweElements).toBe(true);
    node.replica.service.shortage = null;
    cluster.run(1000);
    expect(elementsOn(other)).toEqual(["a"]);
    expect(node.replica.mayOweElements).toBe(false);
    expectSameState(cluster);
  });
});
