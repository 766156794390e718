/**
 * These tests measure how soon the followers react when the leader hangs while its connections stay open. The replicas and their
 * failure detectors run on virtual time.
 */
import { expect, it } from "vitest";
import { CheckSchedule } from "../../../src/cluster/failure-detector/check-schedule.ts";
import { Prober } from "../../../src/cluster/failure-detector/prober.ts";
import { TestCluster, type TestNode } from "../replica/cluster.ts";

const DATAGRAM_MS = 0.5;
/** Long enough to collect the response times that failure detection needs. */
const WARM_UP_MS = 5000;
/**
 * The offsets after the warm-up at which the leader hangs. They span both the heartbeat interval and the interval at which an idle
 * follower checks the leader, so that the worst timing is included.
 */
const MOMENTS_MS = Array.from({ length: 25 }, (_, at) => at * 11);
const DEFAULT_USER = 1;

class PingedCluster extends TestCluster {
  readonly #bytes = new Map<string, number>();
  readonly #probers = new Map<string, { readonly prober: Prober; readonly looks: CheckSchedule }>();
  /** The node that hangs: all messages to and from it are dropped. */
  hung: TestNode | null = null;

  constructor() {
    super(3);
    this.drops = (from, to) => {
      if (this.#isLost(from, to)) return true;
      this.#bytes.set(`${from}>${to}`, (this.#bytes.get(`${from}>${to}`) ?? 0) + 1);
      return false;
    };
    for (const node of this.nodes) this.#ping(node);
  }

  #isLost(from: string, to: string): boolean {
    return this.hung !== null && [from, to].includes(this.hung.id);
  }

  #ping(node: TestNode): void {
    const { id } = node;
    const { electionTimeoutMs } = this.limits;
    const prober = new Prober(
      { linkQuietMs: 300, leaderSilenceMsMin: electionTimeoutMs / 3 },
      {
        self: id,
        send: (to, message) =>
          this.after(DATAGRAM_MS, () => {
            if (this.#isLost(id, to)) return;
            const other = this.#probers.get(to)!;
            other.prober.receive(id, message, this.nowMs);
            other.looks.received();
          }),
        heardBytes: (from) => this.#bytes.get(`${from}>${id}`) ?? 0,
        leader: () => {
          const { core, service, ticks } = node.replica;
          const leader = core.leader();
          if (leader === null || leader === id) return null;
          return {
            id: leader,
            silenceMs: service.leaderSilenceMs(),
            quietMs: ticks.leaderQuietMs(),
          };
        },
        random: () => this.random(),
        changed: () => undefined,
        leaderSuspected: (leader) => this.after(0.01, () => node.replica.leaderSuspected(leader)),
      },
    );
    prober.setMembers(this.nodes.map((each) => each.id));
    const looks = new CheckSchedule({
      nowMs: () => this.nowMs,
      after: (delayMs, run) => this.timer(delayMs, run),
      look: (nowMs) => prober.tick(nowMs),
      isWaiting: () => prober.isWaiting,
    });
    this.#probers.set(id, { prober, looks });
    node.onTick = () => looks.ticked();
  }
}

/** Creates one cluster for each offset, and runs it until the moment at which its leader is to hang. */
function clustersAt(momentsMs: readonly number[]): readonly PingedCluster[] {
  return momentsMs.map((momentMs) => {
    const cluster = new PingedCluster();
    cluster.settle();
    cluster.run(WARM_UP_MS + momentMs);
    return cluster;
  });
}

/** Returns the longest time from the leader's hang until a follower starts a pre-vote, over all offsets in MOMENTS_MS. */
function untilPreVoteMs(whenHung: (follower: TestNode) => void): number {
  const tookMs = clustersAt(MOMENTS_MS).map((cluster) => {
    const followers = cluster.followers();
    cluster.hung = cluster.leader();
    const sinceMs = cluster.nowMs;
    whenHung(followers[0]);
    cluster.runUntil("a pre-vote", () => {
      return followers.some(({ replica }) => replica.role() === "preCandidate");
    });
    return cluster.nowMs - sinceMs;
  });
  return Math.max(...tookMs);
}

/** A client that writes again as soon as it gets a reply. Returns a getter for the time of the last reply. */
function writeContinuously(cluster: TestCluster, node: TestNode): () => number {
  let write = node.write(DEFAULT_USER, "SET", "a", "b");
  let repliedMs = cluster.nowMs;
  const poll = (): void => {
    if (write.outcome !== null) {
      repliedMs = write.endedAtMs;
      write = node.write(DEFAULT_USER, "SET", "a", "b");
    }
    cluster.after(1, poll);
  };
  poll();
  return () => repliedMs;
}

it("A follower in an idle cluster starts a pre-vote within 450 ms after the leader hangs", () => {
  expect(untilPreVoteMs(() => undefined)).toBeLessThan(450);
});

it("A follower in an idle cluster starts a pre-vote within 230 ms after the leader hangs if a client's write is waiting", () => {
  const write = (follower: TestNode): void => void follower.write(DEFAULT_USER, "SET", "a", "b");
  expect(untilPreVoteMs(write)).toBeLessThan(230);
});

it("Clients that write continuously get replies again within 250 ms after the leader hangs", () => {
  const tookMs = clustersAt([0, 13, 26, 39, 52]).map((cluster) => {
    const repliedMs = cluster.followers().map((node) => writeContinuously(cluster, node));
    cluster.run(1000);
    const sinceMs = cluster.nowMs;
    cluster.hung = cluster.leader();
    cluster.runUntil("answers", () => repliedMs.every((last) => last() > sinceMs + 50));
    return cluster.nowMs - sinceMs;
  });
  expect(Math.max(...tookMs)).toBeLessThan(250);
});
