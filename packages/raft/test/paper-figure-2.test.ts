/** Tests the rules in figures 2 and 13 and sections 6 and 7 of the Raft paper that no other file covers. */
import { describe, expect, test } from "vitest";
import { encodeConfiguration, enterJoint, EntryKind } from "../src/index.ts";
import {
  append,
  appendResponse,
  Bench,
  chunk,
  heartbeat,
  heartbeatResponse,
  vote,
  voteRequest,
} from "./harness/bench.ts";
import { bytesOf, ELECTION_TICKS, entriesOf, simpleConfiguration } from "./harness/options.ts";

const OLD = simpleConfiguration(["a", "b", "c"]);

describe("figure 2, state", () => {
  test("a node starts for the first time with term 0, no vote, commit index 0 and nothing applied", () => {
    const node = new Bench({ id: "a" });
    expect(node.core.status()).toMatchObject({
      term: 0,
      vote: null,
      commitIndex: 0,
      appliedIndex: 0,
    });
  });

  test("a new leader initializes nextIndex to its last index + 1 and matchIndex to 0", () => {
    const leader = new Bench({ id: "a", entries: entriesOf([1, 1, 1]) }).makeLeader();
    for (const peer of ["b", "c"]) {
      expect(leader.core.status().progress.get(peer)).toMatchObject({
        nextIndex: 4,
        matchIndex: 0,
      });
    }
  });

  test("a leader's match indexes are reset after each election", () => {
    const leader = new Bench({ id: "a" }).makeLeader().acknowledge("b").acknowledge("c");
    leader.step(heartbeat({ from: "b", to: "a", term: 2 })).tick(3 * ELECTION_TICKS);
    leader.makeLeader();
    expect(leader.core.status().progress.get("b")?.matchIndex).toBe(0);
  });

  test("commit index and applied index only grow", () => {
    const node = new Bench({ id: "a" });
    node.step(append({ from: "b", to: "a", term: 1, entries: entriesOf([1, 1, 1]), commit: 3 }));
    node.step(
      append({ from: "b", to: "a", term: 1, previousIndex: 3, previousTerm: 1, commit: 1 }),
    );
    node.step(heartbeat({ from: "b", to: "a", term: 1, commit: 2 }));
    expect(node.core.status()).toMatchObject({ commitIndex: 3, appliedIndex: 3 });
  });
});

describe("figure 2, rules for servers", () => {
  test("upon election the leader sends an append to each server at once, before any heartbeat is due", () => {
    const leader = new Bench({ id: "a" }).makeLeader();
    expect(leader.take("append").map(({ to, term }) => `${to} ${term}`)).toEqual(["b 1", "c 1"]);
  });

  test("an idle leader repeats its heartbeats, so that no follower campaigns", () => {
    const leader = new Bench({ id: "a" }).makeLeader();
    const follower = new Bench({ id: "b" });
    follower.step(...leader.take("append").filter(({ to }) => to === "b"));
    leader.step(...follower.take("appendResponse"));
    for (let tick = 0; tick < 5 * ELECTION_TICKS; tick += 1) {
      leader.forget().tick();
      follower.tick();
      for (const beat of leader.take("heartbeat").filter(({ to }) => to === "b")) {
        follower.step(beat);
        leader.step(heartbeatResponse({ from: "b", to: "a", term: 1 }));
      }
    }
    expect(follower.core.role()).toBe("follower");
    expect(leader.core.role()).toBe("leader");
  });

  test("granting a vote resets the election timer", () => {
    const node = new Bench({ id: "a" }).tick(ELECTION_TICKS - 1);
    node.step(voteRequest({ from: "b", to: "a", term: 1 }));
    node.tick(ELECTION_TICKS - 1);
    expect(node.core.role()).toBe("follower");
  });

  test("refusing a vote does not reset the election timer", () => {
    const entries = entriesOf([1, 1]);
    const usual = new Bench({ id: "a", entries });
    const asked = new Bench({ id: "a", entries });
    const ticks = (node: Bench): number => {
      let count = 0;
      while (node.core.role() === "follower") {
        node.tick();
        count += 1;
        if (count === 5 && node === asked) {
          node.step(voteRequest({ from: "b", to: "a", term: 2 }));
        }
      }
      return count;
    };
    expect(ticks(asked)).toBe(ticks(usual));
  });

  test("becoming a candidate resets the election timer", () => {
    const node = new Bench({ id: "a" }).tickUntilCampaign();
    node.step(vote({ kind: "preVoteResponse", from: "b", to: "a", term: 1 }));
    expect(node.core.role()).toBe("candidate");
    node.tick(ELECTION_TICKS - 1);
    expect(node.core.role()).toBe("candidate");
  });

  test("a successful append advances nextIndex and matchIndex, and a rejected append lowers nextIndex and is retried", () => {
    const leader = new Bench({ id: "a", entries: entriesOf([1, 1, 1]) }).makeLeader().forget();
    const ends = { from: "b", to: "a", term: 2 } as const;
    leader.step(
      appendResponse({ ...ends, success: false, rejectedIndex: 3, hintIndex: 1, hintTerm: 1 }),
    );
    const [retry] = leader.take("append");
    expect(retry).toMatchObject({ to: "b", previousIndex: 1 });
    leader.step(appendResponse({ ...ends, matchIndex: 4 }));
    expect(leader.core.status().progress.get("b")).toMatchObject({ matchIndex: 4, nextIndex: 5 });
  });

  test("index N of the current term commits only when a majority has matchIndex >= N", () => {
    const leader = new Bench({ id: "a", voters: ["a", "b", "c", "d", "e"] }).makeLeader();
    leader.propose().acknowledge("b", 2);
    expect(leader.core.commitIndex()).toBe(0);
    leader.acknowledge("c", 1);
    expect(leader.core.commitIndex()).toBe(1);
    leader.acknowledge("d", 2);
    expect(leader.core.commitIndex()).toBe(2);
  });
});

describe("section 6, joint consensus", () => {
  const TARGET = simpleConfiguration(["a", "d", "e"]);

  function joint(): Bench {
    const leader = new Bench({ id: "a" }).makeLeader().acknowledge("b").acknowledge("c").forget();
    leader.core.propose(encodeConfiguration(enterJoint(OLD, TARGET)), EntryKind.Configuration);
    return leader.drain();
  }

  test("log entries are replicated to all servers in both configurations", () => {
    const leader = joint();
    leader.acknowledge("b").acknowledge("c");
    leader.step(heartbeatResponse({ from: "d", to: "a", term: 1 }));
    leader.step(heartbeatResponse({ from: "e", to: "a", term: 1 }));
    const receivers = new Set(leader.take("append").map(({ to }) => to));
    expect([...receivers].toSorted()).toEqual(["b", "c", "d", "e"]);
  });

  test("any server of either configuration may serve as leader", () => {
    const configuration = enterJoint(OLD, TARGET);
    for (const id of ["b", "d"]) {
      const node = new Bench({
        id,
        snapshot: { index: 5, term: 1, configuration, sizeBytes: 0 },
        hardState: { term: 1, vote: null, commit: 5 },
      });
      expect(node.makeLeader().core.role()).toBe("leader");
    }
  });

  test("a server in neither configuration does not count towards a commit", () => {
    const leader = joint().acknowledge("b").acknowledge("c");
    leader.acknowledge("stranger").acknowledge("other");
    expect(leader.core.commitIndex()).toBe(1);
  });

  test("once the joint phase has ended, only the new configuration counts towards a commit", () => {
    const leader = joint().acknowledge("b", 2).acknowledge("d", 2);
    expect(leader.core.status().configuration).toEqual(TARGET);
    leader.acknowledge("b", 3).acknowledge("c", 3);
    expect(leader.core.commitIndex()).toBe(2);
    leader.acknowledge("e", 3);
    expect(leader.core.commitIndex()).toBe(3);
  });
});

describe("section 7, InstallSnapshot (figure 13)", () => {
  const META = { index: 5, term: 1, configuration: OLD, sizeBytes: 3 };

  test("rule 1: a chunk from a stale term is rejected with the current term and is not stored", () => {
    const node = new Bench({ id: "a", hardState: { term: 3, vote: null, commit: 0 } });
    node.step(chunk({ from: "b", to: "a", term: 2, meta: META, done: true, data: bytesOf("abc") }));
    expect(node.chunks).toEqual([]);
    expect(node.take("appendResponse")).toMatchObject([{ term: 3, success: false }]);
  });

  test("a chunk counts as contact from the leader: it raises the term and resets the election timer", () => {
    const node = new Bench({ id: "a" }).tick(ELECTION_TICKS - 1);
    node.step(chunk({ from: "b", to: "a", term: 2, meta: META, data: bytesOf("a") }));
    node.tick(ELECTION_TICKS - 1);
    expect(node.core.status()).toMatchObject({ role: "follower", term: 2, leader: "b" });
  });

  test("rule 7: the whole log is discarded if it does not contain the snapshot's last entry", () => {
    const node = new Bench({ id: "a", entries: entriesOf([1, 1]) });
    node.step(chunk({ from: "b", to: "a", term: 2, meta: META, done: true, data: bytesOf("abc") }));
    node.core.snapshotInstalled(META);
    expect(node.drain().core.status()).toMatchObject({ firstIndex: 6, lastIndex: 5 });
  });
});
