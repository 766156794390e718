/** Clients that wait for keys at a member that is taken out of the cluster. */
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import {
  DEPARTURE_PAUSE_MS,
  pauseAtDeparture,
} from "../../../src/app/startup/shutdown/draining.ts";
import { pair, waitAt, type WaitingClient } from "../../cluster/replica/waiting-client.ts";
import { change, MemberCluster, type MemberNode } from "./member-cluster.ts";

/** Out of step with the network: in step, the last entries before the removal may hold nothing of the member that goes. */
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
] as const)("every job is with a worker or in its list: %s a %s", (kind, role) => {
  const [staying, follower] = followers();
  const going = role === "leader" ? cluster.leader() : follower;
  const newcomer = kind === "replace" ? cluster.newDisk("node4").name : null;
  cluster.ask(change({ kind, name: going.name, newcomer }), staying);
  const workers = Array.from({ length: 20 }, () => blpop(going));
  let pushed = 0;
  for (; !staying.table.isRemoved(going.id) && pushed < 5000; pushed++) {
    staying.node.write(0, "RPUSH", "q", "job");
    workers.push(blpop(going));
    cluster.timers.run(JOB_INTERVAL_MS);
  }
  expect(staying.table.isRemoved(going.id)).toBe(true);
  const given = workers.filter(({ answer }) => answer === pair("q", "job")).length;
  expect(given).toBeGreaterThan(0);
  expect(write(staying, "RPUSH", "q", "last")).toBe(`:${pushed - given + 1}\r\n`);
});

/** Until a follower knows that it is to go; `giveUp` takes from the change the majority that it needs. */
function giveNotice(): { readonly going: MemberNode; readonly giveUp: () => void } {
  const [going, other] = followers();
  cluster.ask(change({ kind: "remove", name: going.name }));
  cluster.timers.runUntil("the notice", () => going.table.change?.phase === "changing");
  const giveUp = (): void => {
    other.stop();
    expect(cluster.end(1)).toMatchObject({ phase: "refused" });
    cluster.timers.run(200);
  };
  return { going, giveUp };
}

it("their time runs meanwhile, and they are served when the member stays after all", () => {
  const leader = cluster.leader();
  const early = blpop(followers()[0]);
  const { going, giveUp } = giveNotice();
  const [late, hasty] = [blpop(going), blpop(going, 50)];
  cluster.timers.run(100);
  write(leader, "RPUSH", "q", "job", "job");
  cluster.timers.run(50);
  expect([early.answer, late.answer, hasty.answer]).toEqual([null, null, "*-1\r\n"]);
  giveUp();
  expect([early.answer, late.answer]).toEqual([pair("q", "job"), pair("q", "job")]);
});

it("who has lost the right meanwhile gets nothing", () => {
  write(cluster.leader(), "RPUSH", "q", "job");
  const { going, giveUp } = giveNotice();
  const worker = blpop(going);
  cluster.leader().node.propose({ kind: "set", name: "default", rules: ["-blpop"] });
  cluster.timers.run(50);
  giveUp();
  expect(worker.answer).toMatch(/^-NOPERM /);
});

/** The names of those that hold writes back, from now on. */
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

it("only the member that goes holds writes back, until that is given up", () => {
  const holding = watchPauses();
  const { going, giveUp } = giveNotice();
  expect([...holding]).toEqual([going.name]);
  giveUp();
  expect([...holding]).toEqual([]);
});

it("the removal itself does not end that", () => {
  const { members, service } = cluster.leader().node.replica;
  const holdWrites = vi.fn<(isHolding: boolean) => void>();
  // The leader's table, as the member is not sent the entry that removes it.
  pauseAtDeparture({ nodeId: followers()[0].id, members, service }, { holdWrites });
  giveNotice();
  expect(cluster.end(1)).toMatchObject({ phase: "done" });
  expect(holdWrites).toHaveBeenLastCalledWith(true);
});

it("a member that hears no more of it takes writes again (limit: DEPARTURE_PAUSE_MS)", () => {
  const holding = watchPauses();
  giveNotice();
  vi.advanceTimersByTime(DEPARTURE_PAUSE_MS - 1);
  expect(holding.size).toBe(1);
  vi.advanceTimersByTime(1);
  expect(holding.size).toBe(0);
});
