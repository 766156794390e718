/** Raft paper, section 5.2: leader election, with pre-vote (thesis 9.6). */
import { describe, expect, test } from "vitest";
import { encodeConfiguration, EntryKind } from "../src/index.ts";
import { append, Bench, heartbeat, vote, voteRequest } from "./harness/bench.ts";
import { ELECTION_TICKS, simpleConfiguration } from "./harness/options.ts";

function candidate(voters: readonly string[] = ["a", "b", "c"]): Bench {
  const node = new Bench({ id: "a", voters });
  node.tickUntilCampaign();
  for (const request of node.take("preVoteRequest")) {
    node.step(vote({ kind: "preVoteResponse", from: request.to, to: "a", term: request.term }));
  }
  expect(node.core.role()).toBe("candidate");
  return node;
}

describe("paper 5.2: leader election", () => {
  test("a follower does not campaign while it keeps hearing from a leader", () => {
    const node = new Bench({ id: "a" });
    for (let round = 0; round < 10; round += 1) {
      node.step(heartbeat({ from: "b", to: "a", term: 1 })).tick(ELECTION_TICKS - 1);
    }
    expect(node.core.role()).toBe("follower");
  });

  test("a leader sends heartbeats to all followers at every heartbeat interval", () => {
    const leader = new Bench({ id: "a" }).makeLeader().forget();
    leader.tick(2);
    expect(leader.take("heartbeat").map((beat) => beat.to)).toEqual(["b", "c"]);
  });

  test("a follower that hears from no leader for an election timeout begins an election", () => {
    const node = new Bench({ id: "a" });
    node.tick(ELECTION_TICKS - 1);
    expect(node.core.role()).toBe("follower");
    node.tickUntilCampaign();
    expect(node.take("preVoteRequest").map((request) => request.to)).toEqual(["b", "c"]);
  });

  test("a candidate increments its term, votes for itself and requests votes from all other voters", () => {
    const node = candidate();
    expect(node.core.status()).toMatchObject({ term: 1, vote: "a" });
    expect(node.take("voteRequest")).toMatchObject([
      { to: "b", term: 1, transfer: false },
      { to: "c", term: 1, transfer: false },
    ]);
  });

  test("the candidate's own vote counts only when it is on disk", () => {
    const node = new Bench({ id: "a" });
    node.tickUntilCampaign();
    node.holdWrites = true;
    node.step(vote({ kind: "preVoteResponse", from: "b", to: "a", term: 1 }));
    node.step(vote({ from: "b", to: "a", term: 1 }));
    expect(node.core.role()).toBe("candidate");
    expect(node.take("voteRequest")).toEqual([]);
    node.persist();
    expect(node.core.role()).toBe("leader");
    expect(node.hardStates.at(-1)).toMatchObject({ term: 1, vote: "a" });
  });

  test.each([3, 10])(
    "a single voter is elected even if each disk write takes %i election timeouts",
    (slow) => {
      const node = new Bench({ id: "a", voters: ["a"] });
      node.holdWrites = true;
      node.tickUntilCampaign();
      for (let writes = 0; writes < 10 && node.core.role() !== "leader"; writes += 1) {
        node.tick(slow * ELECTION_TICKS).persistOldest();
      }
      expect(node.core.role()).toBe("leader");
    },
  );

  test("a candidate's election timeout, lengthened by slow disk writes, returns to normal once its own vote is persisted in time", () => {
    const node = new Bench({ id: "a" });
    const campaign = (): void => {
      node.step(vote({ kind: "preVoteResponse", from: "b", to: "a", term: node.core.term() + 1 }));
      expect(node.core.role()).toBe("candidate");
    };
    node.tickUntilCampaign().holdWrites = true;
    for (const timeouts of [1, 2]) {
      campaign();
      node.tick(timeouts * 2 * ELECTION_TICKS);
    }
    campaign();
    node.persist().tick(2 * ELECTION_TICKS);
    campaign();
    expect(node.tick(2 * ELECTION_TICKS).core.role()).toBe("preCandidate");
  });

  test("a candidate whose vote never reaches the disk doubles its timeout, up to a limit", () => {
    const node = new Bench({ id: "a", voters: ["a"] });
    node.holdWrites = true;
    node.tickUntilCampaign();
    for (const timeouts of [1, 2, 4, 8, 16, 32, 64, 64, 64]) {
      const term = node.core.term();
      node.tick(timeouts * ELECTION_TICKS - 1);
      expect(node.core.term()).toBe(term);
      for (let left = timeouts * ELECTION_TICKS; left > 0 && node.core.term() === term; left -= 1) {
        node.tick();
      }
      expect(node.core.term()).toBe(term + 1);
    }
  });

  test.each([
    { voters: ["a", "b", "c"], grants: ["b"], role: "leader" },
    { voters: ["a", "b", "c"], grants: [], role: "candidate" },
    { voters: ["a", "b", "c", "d", "e"], grants: ["b", "c"], role: "leader" },
    { voters: ["a", "b", "c", "d", "e"], grants: ["b"], role: "candidate" },
    { voters: ["a", "b", "c", "d", "e"], grants: ["b", "b", "b"], role: "candidate" },
    { voters: ["a", "b", "c"], grants: ["x", "y"], role: "candidate" },
  ])(
    "with the voters $voters and votes from $grants, a candidate ends up as a $role",
    ({ voters, grants, role }) => {
      const node = candidate(voters);
      grants.forEach((from) => node.step(vote({ from, to: "a", term: 1 })));
      expect(node.core.role()).toBe(role);
    },
  );

  test("a majority of rejections ends the candidacy", () => {
    const node = candidate();
    node.step(vote({ from: "b", to: "a", term: 1, granted: false }));
    expect(node.core.role()).toBe("candidate");
    node.step(vote({ from: "c", to: "a", term: 1, granted: false }));
    expect(node.core.role()).toBe("follower");
  });

  test("each server votes for at most one candidate per term, first come first served", () => {
    const node = new Bench({ id: "a" });
    node.step(
      voteRequest({ from: "b", to: "a", term: 1 }),
      voteRequest({ from: "c", to: "a", term: 1 }),
    );
    const granted = node.take("voteResponse").map((response) => [response.to, response.granted]);
    expect(granted).toContainEqual(["b", true]);
    expect(granted).toContainEqual(["c", false]);
  });

  test("a repeated request from the same candidate is granted again", () => {
    const node = new Bench({ id: "a" });
    node.step(
      voteRequest({ from: "b", to: "a", term: 1 }),
      voteRequest({ from: "b", to: "a", term: 1 }),
    );
    expect(node.take("voteResponse")).toMatchObject([{ granted: true }, { granted: true }]);
  });

  test("a vote is on disk before the response is sent, and survives a restart", () => {
    const node = new Bench({ id: "a" });
    node.holdWrites = true;
    node.step(voteRequest({ from: "b", to: "a", term: 1 }));
    expect(node.take("voteResponse")).toEqual([]);
    node.persist();
    expect(node.take("voteResponse")).toMatchObject([{ granted: true }]);
    const hardState = node.hardStates.at(-1);
    expect(hardState).toMatchObject({ term: 1, vote: "b" });
    const again = new Bench({
      id: "a",
      hardState: hardState ?? { term: 0, vote: null, commit: 0 },
    });
    again.step(voteRequest({ from: "c", to: "a", term: 1 }));
    expect(again.take("voteResponse")).toMatchObject([{ granted: false }]);
  });

  test("a candidate that hears from the leader of its term follows it", () => {
    const node = candidate();
    node.step(append({ from: "b", to: "a", term: 1 }));
    expect(node.core.status()).toMatchObject({ role: "follower", term: 1, leader: "b" });
  });

  test("a candidate rejects a leader of an older term and stays a candidate", () => {
    const node = candidate();
    node.step(append({ from: "b", to: "a", term: 0 }));
    expect(node.core.role()).toBe("candidate");
    expect(node.take("appendResponse")).toMatchObject([{ term: 1, success: false }]);
  });

  test("a candidate that neither wins nor loses begins another election after its timeout", () => {
    const node = candidate().forget();
    node.tick(2 * ELECTION_TICKS);
    for (const request of node.take("preVoteRequest")) {
      node.step(vote({ kind: "preVoteResponse", from: request.to, to: "a", term: request.term }));
    }
    expect(node.core.term()).toBe(2);
  });

  test("election timeouts are drawn from [timeout, 2 x timeout), and every value in that range occurs", () => {
    const drawn = new Set<number>();
    for (let seed = 0; seed < 400; seed += 1) {
      const node = new Bench({ id: "a", seed });
      let ticks = 0;
      while (node.core.role() === "follower") {
        node.tick();
        ticks += 1;
      }
      drawn.add(ticks);
    }
    expect(Math.min(...drawn)).toBe(ELECTION_TICKS);
    expect(Math.max(...drawn)).toBe(2 * ELECTION_TICKS - 1);
    expect(drawn.size).toBe(ELECTION_TICKS);
  });

  test("nodes that share a random seed by mistake still have different election timeouts", () => {
    const ticksOf = (id: string): number => {
      const node = new Bench({ id, seed: 1 });
      let ticks = 0;
      while (node.core.role() === "follower") {
        node.tick();
        ticks += 1;
      }
      return ticks;
    };
    expect(new Set(["a", "b", "c"].map(ticksOf)).size).toBeGreaterThan(1);
  });

  test("a single voter elects itself on the first tick and commits when its log is on disk", () => {
    const node = new Bench({ id: "a", voters: ["a"] });
    node.holdWrites = true;
    node.tick();
    expect(node.core.role()).toBe("candidate");
    node.persist();
    expect(node.core.role()).toBe("leader");
    expect(node.core.commitIndex()).toBe(0);
    node.persist();
    expect(node.core.commitIndex()).toBe(1);
  });

  test.each([
    { log: ["a", "b"], bootstrap: ["a"], role: "follower" },
    { log: ["a"], bootstrap: ["a", "b"], role: "leader" },
  ])(
    "after a restart, the voters in the log ($log), not the bootstrap list, decide whether a node can lead alone",
    (given) => {
      const data = encodeConfiguration(simpleConfiguration(given.log));
      const node = new Bench({
        id: "a",
        voters: given.bootstrap,
        hardState: { term: 1, vote: "a", commit: 0 },
        entries: [{ index: 1, term: 1, kind: EntryKind.Configuration, data }],
      });
      node.tick();
      expect(node.core.role()).toBe(given.role);
    },
  );
});

describe("thesis 9.6: pre-vote", () => {
  test("a pre-vote changes no node's term or vote", () => {
    const node = new Bench({ id: "a" }).tickUntilCampaign();
    expect(node.core.status()).toMatchObject({ role: "preCandidate", term: 0, vote: null });
    const voter = new Bench({ id: "b" });
    voter.step(...node.take("preVoteRequest").filter((request) => request.to === "b"));
    expect(voter.take("preVoteResponse")).toMatchObject([{ granted: true, term: 1 }]);
    expect(voter.core.status()).toMatchObject({ term: 0, vote: null });
    expect(voter.hardStates).toEqual([]);
  });

  test("a partitioned node keeps its term, so it cannot depose the leader when it returns", () => {
    const partitioned = new Bench({ id: "a", hardState: { term: 3, vote: null, commit: 0 } });
    partitioned.tick(20 * ELECTION_TICKS);
    expect(partitioned.core.term()).toBe(3);
  });

  test("a pre-vote is refused for a term that is not above the voter's", () => {
    const voter = new Bench({
      id: "a",
      hardState: { term: 4, vote: null, commit: 0 },
      entries: [],
    });
    voter.step(append({ from: "b", to: "a", term: 4, entries: [] })).tick(ELECTION_TICKS);
    voter.forget();
    voter.step(voteRequest({ kind: "preVoteRequest", from: "c", to: "a", term: 4, lastIndex: 0 }));
    expect(voter.take("preVoteResponse")).toMatchObject([{ granted: false, term: 4 }]);
  });

  test("of two nodes that campaign at once with equal logs, only one gets the other's pre-vote", () => {
    const one = new Bench({ id: "a" }).tickUntilCampaign();
    const other = new Bench({ id: "b" }).tickUntilCampaign();
    const requestsOfOne = one.take("preVoteRequest").filter((request) => request.to === "b");
    const requestsOfOther = other.take("preVoteRequest").filter((request) => request.to === "a");
    one.step(...requestsOfOther);
    other.step(...requestsOfOne);
    expect(one.take("preVoteResponse")).toMatchObject([{ granted: false }]);
    expect(other.take("preVoteResponse")).toMatchObject([{ granted: true }]);
  });

  test("a pre-vote response for another term does not count", () => {
    const node = new Bench({ id: "a", hardState: { term: 2, vote: null, commit: 0 } });
    node.tickUntilCampaign();
    node.step(vote({ kind: "preVoteResponse", from: "b", to: "a", term: 4 }));
    expect(node.core.role()).toBe("preCandidate");
    node.step(vote({ kind: "preVoteResponse", from: "b", to: "a", term: 3 }));
    expect(node.core.role()).toBe("candidate");
  });
});
