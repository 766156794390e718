import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { UsersProposal } from "../../../src/engine/state-machine/internal-writes.ts";
import { DEFAULT_REPLICA_LIMITS } from "../../../src/cluster/replica/options.ts";
import { TestCluster, type TestNode, type Pending } from "./cluster.ts";

const BOUND_MS = 3000;
const BOB: UsersProposal = { kind: "set", name: "bob", rules: ["on", "+incr", "+set", "~n"] };
const NO_BOB: UsersProposal = { kind: "delete", names: ["bob"] };

let cluster: TestCluster;

beforeEach(() => {
  cluster = new TestCluster(3, { aclMaxStalenessMs: BOUND_MS, electionTimeoutMs: 200 });
  cluster.settle();
});

afterEach(() => {
  for (const node of cluster.nodes) if (node.isUp) node.replica.stop();
});

function ended<T>(pending: Pending<T>): T {
  cluster.runUntil("an outcome", () => pending.outcome !== null);
  return pending.outcome!;
}

/** Creates the user bob on all nodes and returns its ID. */
function makeBob(): number {
  expect(ended(cluster.nodes[0].propose(BOB))).toMatchObject({ ok: true, count: 1 });
  return cluster.nodes[0].replica.access.users().get("bob")!.id;
}

function counter(node: TestNode): number {
  const { keyspace } = node.replica;
  const key = Buffer.from("n");
  const ref = keyspace.find(key, 0, key.length, 0);
  if (ref === 0) return 0;
  const start = keyspace.valueStart(ref);
  const end = start + keyspace.valueLength(ref);
  return Number(Buffer.from(keyspace.valueBuffer(ref).subarray(start, end)).toString());
}

function refusals(): (string | undefined)[] {
  return cluster.nodes.map((node) => node.replica.access.credentialsRefusal()?.split(" ")[0]);
}

describe("an ACL change in a cluster", () => {
  it.each([0, 1, 2])(
    "made on node %i is applied by all nodes before it is acknowledged (S09)",
    (at) => {
      for (let round = 0; round < 5; round++) {
        expect(ended(cluster.nodes[at].propose(BOB))).toMatchObject({ ok: true });
        expect(cluster.nodes.map((node) => node.userNames())).toEqual(
          Array.from({ length: 3 }, () => ["bob", "default"]),
        );
        expect(ended(cluster.nodes[at].propose(NO_BOB))).toMatchObject({ ok: true, count: 1 });
        expect(cluster.nodes.map((node) => node.userNames())).toEqual(
          Array.from({ length: 3 }, () => ["default"]),
        );
      }
    },
  );

  it("that rehashes a password succeeds only once if two nodes propose it, and fails if the password was changed or the user deleted", () => {
    const stored = (iterations: number, salt: string): string =>
      `pbkdf2-sha256$${iterations}$${salt.repeat(16)}$${"ab".repeat(32)}`;
    const [old, better, other, changed] = [
      stored(100_000, "01"),
      stored(600_000, "02"),
      stored(600_000, "03"),
      stored(600_000, "04"),
    ];
    const rules = (...given: string[]): UsersProposal => ({
      kind: "set",
      name: "bob",
      rules: given,
    });
    const passwords = (): unknown =>
      cluster.nodes.map((node) => node.replica.access.users().get("bob")?.passwords);
    const everywhere = (...forms: string[]): unknown => [forms, forms, forms];
    ended(cluster.nodes[0].propose(rules("on", `#${old}`)));
    const replacements = [better, other].map((form, at) =>
      cluster.nodes[at + 1].propose(rules(`!${old}`, `#${form}`)),
    );
    expect(replacements.filter((pending) => ended(pending).ok).length).toBe(1);
    expect([everywhere(better), everywhere(other)]).toContainEqual(passwords());

    ended(cluster.nodes[0].propose(rules("resetpass", `#${changed}`)));
    expect(ended(cluster.nodes[1].propose(rules(`!${old}`, `#${better}`))).ok).toBe(false);
    expect(passwords()).toEqual(everywhere(changed));
    ended(cluster.nodes[0].propose(NO_BOB));
    expect(ended(cluster.nodes[1].propose(rules(`!${changed}`, `#${better}`))).ok).toBe(false);
    expect(passwords()).toEqual([undefined, undefined, undefined]);
  });

  it("is acknowledged only when the slowest reachable member has applied it (S09)", () => {
    const leader = cluster.leader();
    const [origin, slow] = cluster.followers();
    // Simulates a member that lags in applying entries: it acknowledges them, but never learns that they are committed.
    const before = slow.appliedIndex;
    cluster.rewrite = (to, payload) => {
      if (to !== slow.id || payload.kind !== "raft") return payload;
      const { message } = payload;
      if (message.kind !== "append" && message.kind !== "heartbeat") return payload;
      return { kind: "raft", message: { ...message, commit: Math.min(message.commit, before) } };
    };
    const pending = origin.propose(BOB);
    cluster.run(1000);
    expect(leader.userNames()).toEqual(["bob", "default"]);
    expect([pending.outcome, slow.userNames()]).toEqual([null, ["default"]]);
    cluster.rewrite = (_to, payload) => payload;
    expect(ended(pending)).toMatchObject({ ok: true });
    expect(slow.userNames()).toEqual(["bob", "default"]);
  });

  it("does not wait for a lagging member, and that member rejects all credentials until it has the change (S09)", () => {
    const leader = cluster.leader();
    const [origin, slow] = cluster.followers();
    makeBob();
    // The member is reachable but gets no entries, as if it were receiving a snapshot.
    cluster.drops = (_from, to, payload) =>
      to === slow.id && payload.kind === "raft" && payload.message.kind === "append";
    ended(origin.write(0, "SET", "k", "v"));
    cluster.runUntil("refused", () => slow.replica.access.credentialsRefusal() !== null);
    expect(leader.replica.core.status().progress.get(slow.id)?.active).toBe(true);
    const startedAtMs = cluster.nowMs;
    const pending = origin.propose(NO_BOB);
    expect(ended(pending)).toMatchObject({ ok: true });
    expect(pending.endedAtMs - startedAtMs).toBeLessThan(100);
    expect(slow.userNames()).toContain("bob");
    cluster.drops = () => false;
    cluster.runUntil(
      "credentials accepted",
      () => slow.replica.access.credentialsRefusal() === null,
    );
    expect(slow.userNames()).toEqual(["default"]);
  });

  it("fails with an error that names the rule if a rule is invalid, and changes nothing", () => {
    expect(ended(cluster.nodes[1].propose({ ...BOB, rules: ["nonsense"] }))).toEqual({
      ok: false,
      errorText: "ERR Error in ACL SETUSER modifier 'nonsense': Syntax error",
    });
    expect(cluster.nodes.map((node) => node.replica.access.users().revision)).toEqual([0, 0, 0]);
  });

  it("is acknowledged promptly while a member is down", () => {
    const [origin, gone] = cluster.followers();
    gone.kill();
    cluster.run(1000);
    const startedAtMs = cluster.nowMs;
    const pending = origin.propose(BOB);
    expect(ended(pending)).toMatchObject({ ok: true });
    expect(pending.endedAtMs - startedAtMs).toBeLessThan(300);
  });

  it("is applied only once even if it is resent and responses are lost", () => {
    const [origin] = cluster.followers();
    let lost = 0;
    cluster.drops = (_from, _to, payload) =>
      (payload.kind === "settleAnswer" || payload.kind === "appliedAnswer") && lost++ < 3;
    const changes: string[] = [];
    for (const node of cluster.nodes) {
      node.replica.access.onUsersChanged((change) => void changes.push(change?.kind ?? "snapshot"));
    }
    const pending = origin.propose(BOB);
    origin.replica.onConnected(cluster.leader().id);
    cluster.run(1);
    origin.replica.onConnected(cluster.leader().id);
    expect(ended(pending)).toMatchObject({ ok: true });
    cluster.run(3000);
    expect(changes).toEqual(["set", "set", "set"]);
    expect(cluster.nodes.map((node) => node.replica.access.users().revision)).toEqual([1, 1, 1]);
    expect(lost).toBeGreaterThan(2);
  });

  it("is still acknowledged if the leader dies before all members have confirmed it", () => {
    const [origin, other] = cluster.followers();
    const leader = cluster.leader();
    cluster.drops = (_from, _to, payload) => payload.kind === "appliedAnswer";
    const pending = origin.propose(BOB);
    cluster.runUntil("applied", () => origin.userNames().includes("bob"));
    cluster.run(50);
    expect(pending.outcome).toBeNull();
    leader.kill();
    cluster.drops = () => false;
    const killedAtMs = cluster.nowMs;
    expect(ended(pending)).toMatchObject({ ok: true });
    expect(other.userNames()).toEqual(["bob", "default"]);
    expect(pending.endedAtMs - killedAtMs).toBeLessThan(BOUND_MS);
  });

  it("is acknowledged only after acl-max-staleness-ms if no member's confirmation arrives (S09)", () => {
    const [origin, other] = cluster.followers();
    cluster.drops = (_from, _to, payload) => payload.kind === "appliedAnswer";
    const startedAtMs = cluster.nowMs;
    const pending = origin.propose(BOB);
    expect(ended(pending)).toMatchObject({ ok: true });
    expect(pending.endedAtMs - startedAtMs).toBeGreaterThanOrEqual(BOUND_MS);
    expect(pending.endedAtMs - startedAtMs).toBeLessThan(BOUND_MS * 1.1);
    expect(other.userNames()).toEqual(["bob", "default"]);
  });

  it("gets UNKNOWNOUTCOME if the node stops before all members have confirmed it", () => {
    const [origin] = cluster.followers();
    cluster.drops = (_from, _to, payload) => payload.kind === "appliedAnswer";
    const pending = origin.propose(BOB);
    cluster.runUntil("applied", () => origin.userNames().includes("bob"));
    origin.replica.stop();
    expect(pending.outcome).toMatchObject({
      ok: false,
      errorText: expect.stringMatching(/^UNKNOWNOUTCOME/),
    });
    expect(ended(origin.propose(NO_BOB))).toMatchObject({
      ok: false,
      errorText: expect.stringMatching(/^CLUSTERDOWN/),
    });
  });

  it("that creates the initial users takes effect only once if all nodes propose their own list at the same time", () => {
    const pending = cluster.nodes.map((node, at) =>
      node.propose({
        kind: "seed",
        lines: ["user default on nopass ~* &* +@all", `user from${at} on`],
      }),
    );
    const outcomes = pending.map(ended);
    expect(outcomes.every(({ ok }) => ok)).toBe(true);
    const names = cluster.nodes.map((node) => node.userNames().join(" "));
    expect(new Set(names).size).toBe(1);
    expect(cluster.nodes[0].userNames()).toHaveLength(2);
    expect(cluster.nodes.map((node) => node.replica.access.users().revision)).toEqual([1, 1, 1]);
  });

  it("that gives a user an expiry time removes the user on all nodes at that time", () => {
    const atSeconds = 1_700_000_000 + Math.floor(cluster.nowMs / 1000) + 3;
    const leftMs = atSeconds * 1000 - 1_700_000_000_000 - cluster.nowMs;
    const rules = ["on", `expire-at=${atSeconds}`];
    expect(ended(cluster.nodes[2].propose({ kind: "set", name: "bob", rules })).ok).toBe(true);
    cluster.run(leftMs - 200);
    expect(cluster.nodes.map((node) => node.userNames().length)).toEqual([2, 2, 2]);
    cluster.run(500);
    expect(cluster.nodes.map((node) => node.userNames().length)).toEqual([1, 1, 1]);
  });
});

describe("writes that are in flight", () => {
  it("are not applied after their user's deletion, whichever node they come from (S03, S09)", () => {
    const bob = makeBob();
    const writers = cluster.followers();
    const atDeletion: number[] = [];
    for (const node of cluster.nodes) {
      node.replica.access.onUsersChanged(() => void atDeletion.push(counter(node)));
    }
    const writes: Pending<string>[] = [];
    let deletion: Pending<unknown> | null = null;
    for (let round = 0; round < 60; round++) {
      for (const node of writers) {
        // Like the real server, the test submits no write for a user that this node knows to be deleted.
        const users = node.replica.access.users();
        if (users.byId(bob) !== undefined) writes.push(node.write(bob, "INCR", "n"));
      }
      if (round === 20) deletion = cluster.leader().propose(NO_BOB);
      cluster.run(0.2);
    }
    expect(ended(deletion!)).toMatchObject({ ok: true });
    const atOk = cluster.nodes.map(counter);
    for (const write of writes) ended(write);
    const denied = writes.filter(({ outcome }) => outcome!.startsWith("-NOPERM this user was"));
    expect(denied.length).toBeGreaterThan(3);
    const applied = writes.length - denied.length;
    expect(applied).toBeGreaterThan(3);
    const counts = [...atDeletion, ...atOk, ...cluster.nodes.map(counter)];
    expect(counts).toEqual(Array.from({ length: 9 }, () => applied));
  });

  it("are refused if their user is deleted and then created again under the same name (S03)", () => {
    const bob = makeBob();
    const [writer] = cluster.followers();
    const leader = cluster.leader();
    // Dropping the forwarded write delays it until the user has been deleted and created again.
    cluster.drops = (from, _to, payload) => from === writer.id && payload.kind === "forward";
    const late = writer.write(bob, "INCR", "n");
    cluster.run(10);
    leader.propose(NO_BOB);
    const again = leader.propose(BOB);
    cluster.runUntil("replaced", () => leader.replica.access.users().revision === 3);
    cluster.drops = () => false;
    expect(ended(late)).toMatch(/^-NOPERM this user was deleted/);
    expect(ended(again)).toMatchObject({ ok: true });
    const next = writer.replica.access.users().get("bob")!.id;
    expect(ended(writer.write(next, "INCR", "n"))).toBe(":1\r\n");
  });

  it("are refused if a client disguises them as internal log records, which only nodes may write", () => {
    const { replica } = cluster.nodes[0];
    const bytes = Buffer.from("\0*3\r\n$7\r\nacl.set\r\n$3\r\neve\r\n$2\r\non\r\n");
    const client = {
      replyForWrite: () => expect.fail("it was taken"),
      writeApplied: () => expect.fail("it was applied"),
      writeFailed: () => expect.fail("it was taken"),
    };
    expect(replica.submit(bytes, 0, bytes.length, client, 0)).toMatch(/^ERR Protocol error/);
  });
});

describe("clients' credentials", () => {
  it("are refused with Redis' LOADING error while a node starts", () => {
    const [node] = cluster.followers();
    node.kill();
    node.start();
    expect(node.replica.access.credentialsRefusal()).toBe(
      "LOADING Redis is loading the dataset in memory",
    );
    cluster.settle();
  });

  it.each(["leader", "follower"] as const)(
    "are refused by a partitioned %s within acl-max-staleness-ms after it missed an ACL change, and accepted again when it reconnects (S09)",
    (role) => {
      makeBob();
      const alone = role === "leader" ? cluster.leader() : cluster.followers()[0];
      cluster.isolate(alone);
      const other = cluster.nodes.find((node) => node !== alone)!;
      cluster.runUntil("another leader", () =>
        cluster.nodes.some((node) => node !== alone && node.replica.role() === "leader"),
      );
      const deletion = other.propose(NO_BOB);
      expect(ended(deletion)).toMatchObject({ ok: true });
      const deletedAtMs = deletion.endedAtMs;
      expect(alone.userNames()).toContain("bob");
      cluster.runUntil("refused", () => alone.replica.access.credentialsRefusal() !== null);
      expect(cluster.nowMs - deletedAtMs).toBeLessThanOrEqual(BOUND_MS);
      expect(alone.replica.access.credentialsRefusal()).toMatch(
        /^CLUSTERDOWN this node has had no contact with a majority of the cluster for \d+ ms/,
      );
      cluster.run(5000);
      expect(refusals().filter((refusal) => refusal === "CLUSTERDOWN")).toHaveLength(1);
      cluster.heal();
      cluster.runUntil(
        "credentials accepted",
        () => alone.replica.access.credentialsRefusal() === null,
      );
      // The node must have applied the deletion of bob before it accepts credentials again.
      expect(alone.userNames()).toEqual(["default"]);
    },
  );

  it("are refused by a member whose responses are lost, although it receives heartbeats (S09)", () => {
    makeBob();
    const leader = cluster.leader();
    const [mute, other] = cluster.followers();
    cluster.cut(mute, leader);
    cluster.cut(mute, other);
    cluster.run(500);
    // The member gets only heartbeats from now on.
    cluster.drops = (_from, to, payload) =>
      to === mute.id && payload.kind === "raft" && payload.message.kind === "append";
    expect(ended(other.propose(NO_BOB))).toMatchObject({ ok: true });
    const deletedAtMs = cluster.nowMs;
    cluster.runUntil("refused", () => mute.replica.access.credentialsRefusal() !== null);
    expect(cluster.nowMs - deletedAtMs).toBeLessThanOrEqual(BOUND_MS);
    expect(mute.userNames()).toContain("bob");
    cluster.run(10_000);
    expect(mute.replica.access.credentialsRefusal()).toMatch(/^CLUSTERDOWN/);
  });

  it("are accepted by a member whose disk hangs, until so many entries are unacknowledged that the leader stops sending more", () => {
    const [full] = cluster.followers();
    const leader = cluster.leader();
    const credentials = (): string | null => full.replica.access.credentialsRefusal();
    full.disk.hang();
    ended(leader.write(0, "SET", "n", "1"));
    cluster.run(2 * BOUND_MS);
    expect(credentials()).toBeNull();
    const { inflightMessagesMax, waitingEntriesMax } = DEFAULT_REPLICA_LIMITS;
    for (let count = (inflightMessagesMax + 1) * (waitingEntriesMax + 1); count > 0; count--) {
      ended(leader.write(0, "INCR", "n"));
    }
    cluster.run(2 * BOUND_MS);
    expect(credentials()).toMatch(
      /^CLUSTERDOWN this node hears the leader, but has not been confirmed/,
    );
  });

  it("are still accepted during an election that takes less time than acl-max-staleness-ms", () => {
    const leader = cluster.leader();
    leader.kill();
    const up = cluster.nodes.filter((node) => node.isUp);
    for (let round = 0; round < 1000; round++) {
      for (const node of up) expect(node.replica.access.credentialsRefusal()).toBeNull();
      cluster.run(10);
    }
  });

  it("are refused sooner by a partitioned node if acl-max-staleness-ms is lowered at runtime", () => {
    const [alone] = cluster.followers();
    cluster.isolate(alone);
    alone.replica.access.maxStalenessMs = 400;
    cluster.run(500);
    expect(alone.replica.access.credentialsRefusal()).toMatch(/acl-max-staleness-ms/);
  });

  it("are always accepted in a single-node cluster", () => {
    const single = new TestCluster(1, { aclMaxStalenessMs: 100 });
    single.settle();
    single.nowMs += 60_000;
    expect(single.nodes[0].replica.access.credentialsRefusal()).toBeNull();
    const pending = single.nodes[0].propose(BOB);
    single.runUntil("an outcome", () => pending.outcome !== null);
    expect(pending.outcome).toMatchObject({ ok: true });
  });
});

describe("a node that rejoins", () => {
  it("gets the ACL users that it missed from the Raft log before it accepts credentials", () => {
    const [node] = cluster.followers();
    node.kill();
    makeBob();
    node.start();
    cluster.runUntil(
      "credentials accepted",
      () => node.replica.access.credentialsRefusal() === null,
    );
    expect(node.userNames()).toEqual(["bob", "default"]);
  });

  it("gets the ACL users that it missed from a snapshot, and notifies the listeners for user changes (S09)", () => {
    cluster = new TestCluster(3, {
      aclMaxStalenessMs: BOUND_MS,
      electionTimeoutMs: 200,
      snapshotLogBytes: 2000,
      logCacheBytesMax: 1000,
    });
    cluster.settle();
    const [away, other] = cluster.followers();
    cluster.isolate(away);
    makeBobOn(other);
    for (let write = 0; write < 60; write++)
      ended(other.write(0, "SET", `k${write}`, "x".repeat(90)));
    const before = away.replica.access.users();
    const reported: unknown[] = [];
    away.replica.access.onUsersChanged((change, index) => void reported.push([change, index]));
    cluster.heal();
    cluster.settle();
    expect(away.userNames()).toEqual(["bob", "default"]);
    expect(away.replica.access.users()).not.toBe(before);
    expect(reported[0]).toEqual([null, expect.any(Number)]);
    const hashes = cluster.nodes.map((node) => node.replica.machine.stateHash());
    expect(new Set(hashes).size).toBe(1);
  });

  function makeBobOn(node: TestNode): void {
    expect(ended(node.propose(BOB))).toMatchObject({ ok: true });
  }
});

describe("audit log anchors (checkpoints of a node's audit log that are stored in the cluster)", () => {
  it("reach all nodes, each under the ID of the node that proposed it (S50)", () => {
    const done: boolean[] = [];
    for (const [at, node] of cluster.nodes.entries()) {
      node.replica.anchors.propose({ sequence: at, head: `head${at}` }, (applied) =>
        done.push(applied),
      );
    }
    cluster.runUntil("anchored", () => done.length === 3);
    cluster.run(100);
    expect(done).toEqual([true, true, true]);
    for (const node of cluster.nodes) {
      expect(node.replica.anchors.latest()).toEqual(
        new Map(cluster.nodes.map(({ id }, at) => [id, { sequence: at, head: `head${at}` }])),
      );
    }
  });

  it("are reported as not applied if they are outdated or the node has stopped", () => {
    const [node] = cluster.nodes;
    const done: boolean[] = [];
    const propose = (sequence: number, head: string): void =>
      node.replica.anchors.propose({ sequence, head }, (applied) => done.push(applied));
    propose(5, "aa");
    propose(4, "bb");
    cluster.runUntil("answered", () => done.length === 2);
    node.replica.stop();
    propose(6, "cc");
    expect(done).toEqual([true, false, false]);
    expect(() => propose(1, "x".repeat(129))).toThrow(RangeError);
  });
});
