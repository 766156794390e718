/** Tests what happens to blocked clients (BLPOP) and to writes on a member that is being removed from the cluster. */
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import {
  DEPARTURE_PAUSE_MS,
  pauseAtDeparture,
} from "../../../src/app/startup/shutdown/draining.ts";
import { pair, waitAt, type WaitingClient } from "../../cluster/replica/waiting-client.ts";
import { change, MemberCluster, type MemberNode } from "./member-cluster.ts";

/**
 * The time between two pushed jobs. It must not be a multiple of the network latency, or the last log entries before the removal
 * might contain no write from the departing member.
 */
const JOB_INTERVAL_MS = 0.7;

let cluster: MemberCluster;
beforeEach(() => {
  cluster = new MemberCluster(3).settle();
});
afterEach(() => {
  vi.useRealTimers();
  for (const { node } of cluster.nodes) if (node.isUp) node.replica.stop();
});

const followers = (): MemberNode[] => cluster.nodes.filter((node) => node !== cluster.leader());

const blpop = ({ node }: MemberNode, timeoutMs?: number): WaitingClient =>
  waitAt(cluster.timers, node, ["BLPOP", "q", "0"], timeoutMs);

function write({ node }: MemberNode, ...words: string[]): string | null {
  const pending = node.write(0, ...words);
  cluster.timers.runUntil("a write", () => pending.outcome !== null);
  return pending.outcome;
}

it.each([
  ["remove", "follower"],
  ["remove", "leader"],
  ["replace", "follower"],
] as const)(
  "no list element is lost to BLPOP clients of the departing member when the membership change `%s` removes a %s",
  (kind, role) => {
    const [staying, follower] = followers();
    const departing = role === "leader" ? cluster.leader() : follower;
    const newcomer = kind === "replace" ? cluster.newDisk("node4").name : null;
    cluster.ask(change({ kind, name: departing.name, newcomer }), staying);
    const workers = Array.from({ length: 20 }, () => blpop(departing));
    let pushed = 0;
    for (; !staying.table.isRemoved(departing.id) && pushed < 5000; pushed++) {
      staying.node.write(0, "RPUSH", "q", "job");
      workers.push(blpop(departing));
      cluster.timers.run(JOB_INTERVAL_MS);
    }
    expect(staying.table.isRemoved(departing.id)).toBe(true);
    const given = workers.filter(({ answer }) => answer === pair("q", "job")).length;
    expect(given).toBeGreaterThan(0);
    expect(write(staying, "RPUSH", "q", "last")).toBe(`:${pushed - given + 1}\r\n`);
  },
);

/**
 * Starts to remove a follower, and runs until that follower knows of it. The returned `giveUp` aborts the removal by stopping the
 * other follower, which takes away the quorum.
 */
function beginRemoval(): { readonly departing: MemberNode; readonly giveUp: () => void } {
  const [departing, other] = followers();
  cluster.ask(change({ kind: "remove", name: departing.name }));
  cluster.timers.runUntil("the notice", () => departing.table.change?.phase === "changing");
  const giveUp = (): void => {
    other.stop();
    expect(cluster.end(1)).toMatchObject({ phase: "refused" });
    cluster.timers.run(200);
  };
  return { departing, giveUp };
}

it("blocked clients of a departing member are not served during its removal but can time out, and are served once the removal is aborted", () => {
  const leader = cluster.leader();
  const early = blpop(followers()[0]);
  const { departing, giveUp } = beginRemoval();
  const [late, hasty] = [blpop(departing), blpop(departing, 50)];
  cluster.timers.run(100);
  write(leader, "RPUSH", "q", "job", "job");
  cluster.timers.run(50);
  expect([early.answer, late.answer, hasty.answer]).toEqual([null, null, "*-1\r\n"]);
  giveUp();
  expect([early.answer, late.answer]).toEqual([pair("q", "job"), pair("q", "job")]);
});

it("a blocked client that lost its permission during its member's removal gets NOPERM when the removal is aborted", () => {
  write(cluster.leader(), "RPUSH", "q", "job");
  const { departing, giveUp } = beginRemoval();
  const worker = blpop(departing);
  cluster.leader().node.propose({ kind: "set", name: "default", rules: ["-blpop"] });
  cluster.timers.run(50);
  giveUp();
  expect(worker.answer).toMatch(/^-NOPERM /);
});

/** Tracks the names of the members that have paused their writes. */
function watchPauses(): ReadonlySet<string> {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const holding = new Set<string>();
  for (const { name, node } of cluster.nodes) {
    pauseAtDeparture(node.replica, {
      holdWrites: (isHolding) => void (isHolding ? holding.add(name) : holding.delete(name)),
    });
  }
  cluster.timers.run(2000);
  return holding;
}

it("only the departing member pauses its writes, until the removal is aborted", () => {
  const holding = watchPauses();
  const { departing, giveUp } = beginRemoval();
  expect([...holding]).toEqual([departing.name]);
  giveUp();
  expect([...holding]).toEqual([]);
});

it("the departing member's writes stay paused after the removal completes", () => {
  const { members, service } = cluster.leader().node.replica;
  const holdWrites = vi.fn<(isHolding: boolean) => void>();
  // Watch the leader's member table, because the departing member is never sent the log entry that removes it.
  pauseAtDeparture({ nodeId: followers()[0].id, members, service }, { holdWrites });
  beginRemoval();
  expect(cluster.end(1)).toMatchObject({ phase: "done" });
  expect(holdWrites).toHaveBeenLastCalledWith(true);
});

it("a member that never learns the outcome of its removal accepts writes again after DEPARTURE_PAUSE_MS", () => {
  const holding = watchPauses();
  beginRemoval();
  vi.advanceTimersByTime(DEPARTURE_PAUSE_MS - 1);
  expect(holding.size).toBe(1);
  vi.advanceTimersByTime(1);
  expect(holding.size).toBe(0);
});
