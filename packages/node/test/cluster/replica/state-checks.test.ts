import { describe, expect, it, vi } from "vitest";
import type { StateVerdict } from "../../../src/cluster/replica/checks/state-verdict.ts";
import { InternalWrite } from "../../../src/engine/state-machine/internal-writes.ts";
import {
  DOUBT_INTERVAL_MS,
  STATE_REPORT_TIMEOUT_MS,
  StateChecks,
} from "../../../src/cluster/replica/checks/state-checks.ts";
import { TestCluster, type TestNode } from "./cluster.ts";
import type { Replica } from "../../../src/cluster/replica/replica.ts";

/** Writes through a node and waits for the acknowledgement. */
function write(cluster: TestCluster, node: TestNode, ...words: readonly string[]): void {
  const pending = node.write(0, ...words);
  cluster.runUntil(`the answer to ${words.join(" ")}`, () => pending.outcome !== null);
  expect(pending.outcome).toBe("+OK\r\n");
}

function filled(
  size: number,
  limits: { readonly stateCheckIntervalMs?: number } = {},
): TestCluster {
  const cluster = new TestCluster(size, limits);
  cluster.settle();
  for (let at = 0; at < 300; at++)
    write(cluster, cluster.nodes[at % size], "SET", `k${at}`, `v${at}`);
  cluster.settle();
  return cluster;
}

/** Flips one bit of a value, as a hardware fault or a bug would. */
function flip(node: TestNode, key: string): void {
  const { keyspace } = node.replica.machine;
  const bytes = Buffer.from(key);
  const ref = keyspace.find(bytes, 0, bytes.length, 0);
  keyspace.valueBuffer(ref)[keyspace.valueStart(ref)] ^= 1;
}

function check(cluster: TestCluster, node: TestNode): StateVerdict {
  let outcome: StateVerdict | string | null = null;
  node.replica.checks.check((verdict) => (outcome = verdict));
  cluster.runUntil("the verdict", () => outcome !== null, 2 * STATE_REPORT_TIMEOUT_MS);
  if (typeof outcome === "string") throw new Error(outcome);
  return outcome as unknown as StateVerdict;
}

describe("a consistency check that compares the members' state hashes (R32)", () => {
  it("reports equal states whichever node requests it, even while writes are in flight", () => {
    const cluster = filled(3);
    for (const node of cluster.nodes) {
      const writes = cluster.nodes.map((each) => each.write(0, "SET", "k7", each.id));
      const verdict = check(cluster, node);
      expect(verdict.outcome).toBe("equal");
      expect(new Set(verdict.members.map(({ report }) => report)).size).toBe(1);
      cluster.runUntil("the writes", () => writes.every(({ outcome }) => outcome !== null));
    }
    expect(cluster.nodes.map((node) => node.replica.checks.verdict?.outcome)).toEqual([
      "equal",
      "equal",
      "equal",
    ]);
  });

  it("is started periodically by the leader", () => {
    const cluster = filled(3, { stateCheckIntervalMs: 30_000 });
    cluster.run(35_000);
    for (const node of cluster.nodes) expect(node.replica.checks.verdict?.outcome).toBe("equal");
  });

  it.each(["a follower", "the leader"])(
    "stops %s, and no other node, if one bit of that node's data is flipped",
    (who) => {
      const cluster = filled(3);
      const leader = cluster.leader();
      const wrong = who === "the leader" ? leader : cluster.followers()[0];
      const right = cluster.nodes.filter((node) => node !== wrong);
      flip(wrong, "k42");
      right[0].replica.checks.check(() => undefined);
      expect(() => cluster.run(10_000)).toThrow("diverged from the majority");
      expect(cluster.failures).toHaveLength(1);
      cluster.failures.length = 0;
      expect(wrong.replica.service.isStopped).toBe(true);
      expect(wrong.replica.service.writeRefusal()).toContain("stopping");
      wrong.kill();
      cluster.leader();
      cluster.runUntil("the last report is applied everywhere", () =>
        right.every((node) => node.replica.checks.verdict?.outcome !== "undecided"),
      );
      for (const node of right) {
        expect(node.replica.checks.verdict?.outcome).toBe("different");
        const states = node.replica.checks.verdict!.members;
        expect(states.find(({ id }) => id === wrong.id)?.state).toBe("different");
        expect(states.filter(({ state }) => state === "equal")).toHaveLength(2);
        write(cluster, node, "SET", "still", "served");
      }
      cluster.runUntil("the alarm is committed", () =>
        right.every((node) =>
          node.replica.machine.members.alarms().some(({ nodeId, kind }) => {
            return nodeId === wrong.id && kind === "state";
          }),
        ),
      );
    },
  );

  it("is incomplete if a member does not report, and names that member", () => {
    const cluster = filled(3);
    const silent = cluster.followers()[0];
    silent.kill();
    const verdict = check(cluster, cluster.leader());
    expect(verdict.outcome).toBe("incomplete");
    expect(verdict.members.find(({ id }) => id === silent.id)).toEqual({
      id: silent.id,
      report: null,
      state: "unknown",
    });
  });

  it("does not stop a restarted node again because of the hash that the node reported before its restart", () => {
    const cluster = filled(3);
    const wrong = cluster.followers()[0];
    flip(wrong, "k42");
    cluster.leader().replica.checks.check(() => undefined);
    expect(() => cluster.run(10_000)).toThrow("diverged from the majority");
    cluster.failures.length = 0;
    wrong.kill();
    cluster.run(2000);
    // The node rebuilds its state by replaying the log, including the check and its old report.
    wrong.start();
    cluster.settle();
    expect(wrong.replica.service.isStopped).toBe(false);
    expect(wrong.replica.checks.verdict).toBeNull();
    expect(check(cluster, wrong).outcome).toBe("equal");
    cluster.runUntil("the alarm is over", () => {
      return cluster.nodes.every((node) => node.replica.machine.members.alarms().length === 0);
    });
  });

  it("is incomplete if a member is taking a snapshot, and succeeds once that snapshot has ended", () => {
    const cluster = filled(3);
    const { keyspace } = cluster.followers()[0].replica.machine;
    const snapshot = keyspace.beginSnapshot();
    expect(check(cluster, cluster.leader()).outcome).toBe("incomplete");
    snapshot.cancel();
    expect(check(cluster, cluster.leader()).outcome).toBe("equal");
  });

  it("computes the hash in time slices, and reports the member as busy if the computation is aborted, as for a new snapshot", () => {
    const cluster = filled(3);
    const { machine } = cluster.leader().replica;
    const written: string[] = [];
    let nowMs = 0;
    const checks = new StateChecks(
      {
        nodeId: cluster.nodes[0].id,
        // Each clock read advances the time by more than one time slice.
        monotonicMs: () => (nowMs += 2),
        limits: { stateCheckIntervalMs: 0 },
        machine,
        service: { isCaughtUp: true },
        propose: (bytes: Buffer) => written.push(bytes.toString("latin1")),
      } as unknown as Replica,
      () => undefined,
    );
    checks.applied([InternalWrite.CheckState, "one"], cluster.nodes[0].id, 7);
    checks.work();
    expect(checks.isRunnable).toBe(true);
    expect(machine.keyspace.isWalked).toBe(true);
    checks.giveUp();
    expect(machine.keyspace.isWalked).toBe(false);
    expect(written.join("")).toContain("busy");
    checks.applied([InternalWrite.CheckState, "two"], cluster.nodes[0].id, 8);
    let slices = 0;
    for (; checks.isRunnable; slices++) checks.work();
    expect(slices).toBeGreaterThan(2);
    expect(written.at(-1)).toMatch(/two[^]*[0-9a-f]{32}/);
  });

  it("fails with CLUSTERDOWN on a partitioned node", () => {
    const cluster = filled(3);
    const [alone] = cluster.followers();
    cluster.isolate(alone);
    let outcome: StateVerdict | string | null = null;
    cluster.run(15_000);
    alone.replica.checks.check((verdict) => (outcome = verdict));
    cluster.runUntil("the refusal", () => outcome !== null);
    expect(outcome).toContain("CLUSTERDOWN");
  });

  it("reports equal states in a single-node cluster", () => {
    const cluster = filled(1);
    expect(check(cluster, cluster.nodes[0]).outcome).toBe("equal");
  });
});

describe("a write that throws an exception", () => {
  /** Makes the next SET on the node throw. */
  function plantDefect(node: TestNode): void {
    vi.spyOn(node.replica.machine.keyspace, "setStringFast").mockImplementationOnce(() => {
      return Buffer.alloc(1).readUInt8(1);
    });
  }

  it("on only one node triggers a consistency check that stops that node, long before the next periodic check", () => {
    const cluster = filled(3, { stateCheckIntervalMs: 600_000 });
    const [wrong] = cluster.followers();
    plantDefect(wrong);
    cluster.leader().write(0, "SET", "new", "value");
    expect(() => cluster.run(100)).toThrow("out of range");
    cluster.failures.length = 0;
    expect(() => cluster.run(2000)).toThrow("diverged from the majority");
    expect(cluster.failures).toHaveLength(1);
    const { members } = wrong.replica.checks.verdict!;
    expect(members.filter(({ state }) => state === "different")).toMatchObject([{ id: wrong.id }]);
  });

  it("on all nodes stops no node, and triggers at most one consistency check a minute, until a check after the last exception finds equal states", () => {
    const cluster = filled(3, { stateCheckIntervalMs: 600_000 });
    const { checks } = cluster.leader().replica;
    const reported = vi.spyOn(cluster.failures, "push").mockReturnValue(0);
    const throwEverywhere = (): void => {
      cluster.nodes.forEach(plantDefect);
      cluster.leader().write(0, "SET", "new", "value");
      cluster.run(2000);
    };
    throwEverywhere();
    expect(checks.verdict?.outcome).toBe("equal");
    const asked = vi.spyOn(checks, "check");
    for (let count = 0; count < 5; count++) throwEverywhere();
    expect(asked.mock.calls.length).toBeLessThanOrEqual(1);
    const { index } = checks.verdict!;
    cluster.run(DOUBT_INTERVAL_MS);
    const last = checks.verdict!;
    expect(last.index).toBeGreaterThan(index);
    cluster.run(2 * DOUBT_INTERVAL_MS);
    expect(checks.verdict).toBe(last);
    expect(reported.mock.calls.flat()).toEqual(
      Array(18).fill(expect.stringMatching(/^set RangeError/)),
    );
  });
});
