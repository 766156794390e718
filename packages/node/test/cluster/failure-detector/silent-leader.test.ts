/**
 * From the moment at which a leader hangs, its links open, to the first question of a follower who wants to lead: replicas that
 * rest, and their pings, under virtual time.
 */
import { expect, it } from "vitest";
import { CheckSchedule } from "../../../src/cluster/failure-detector/check-schedule.ts";
import { Prober } from "../../../src/cluster/failure-detector/prober.ts";
import { TestCluster, type TestNode } from "../replica/cluster.ts";

const DATAGRAM_MS = 0.5;
/** Until everybody has answered often enough to be late. */
const ACQUAINTED_MS = 5000;
/** At any moment between two heartbeats, and between two looks at an idle follower. */
const MOMENTS_MS = Array.from({ length: 25 }, (_, at) => at * 11);
const DEFAULT_USER = 1;

class PingedCluster extends TestCluster {
  readonly #bytes = new Map<string, number>();
  readonly #probers = new Map<string, { readonly prober: Prober; readonly looks: CheckSchedule }>();
  /** The node that stands still. */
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
          const { core, service, leaderQuietMs: quietMs } = node.replica;
          const leader = core.leader();
          if (leader === null || leader === id) return null;
          return { id: leader, silenceMs: service.leaderSilenceMs(), quietMs };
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

/** A cluster at each of the moments, whose leader is about to hang. */
function clustersAt(momentsMs: readonly number[]): readonly PingedCluster[] {
  return momentsMs.map((momentMs) => {
    const cluster = new PingedCluster();
    cluster.settle();
    cluster.run(ACQUAINTED_MS + momentMs);
    return cluster;
  });
}

/** How long it takes at the worst moment. */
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

/** A client that writes again as soon as it was answered. Returns when that was last. */
function writeOnAndOn(cluster: TestCluster, node: TestNode): () => number {
  let write = node.write(DEFAULT_USER, "SET", "a", "b");
  let answeredMs = cluster.nowMs;
  const look = (): void => {
    if (write.outcome !== null) {
      answeredMs = write.endedAtMs;
      write = node.write(DEFAULT_USER, "SET", "a", "b");
    }
    cluster.after(1, look);
  };
  look();
  return () => answeredMs;
}

it("An idle cluster looks for a new leader before the shortest election timeout", () => {
  expect(untilPreVoteMs(() => undefined)).toBeLessThan(450);
});

it("A cluster at rest looks for a new leader soon when a client begins to wait for it", () => {
  const write = (follower: TestNode): void => void follower.write(DEFAULT_USER, "SET", "a", "b");
  expect(untilPreVoteMs(write)).toBeLessThan(230);
});

it("Clients that write without pause wait a quarter of a second for the next leader", () => {
  const tookMs = clustersAt([0, 13, 26, 39, 52]).map((cluster) => {
    const answeredMs = cluster.followers().map((node) => writeOnAndOn(cluster, node));
    cluster.run(1000);
    const sinceMs = cluster.nowMs;
    cluster.hung = cluster.leader();
    cluster.runUntil("answers", () => answeredMs.every((last) => last() > sinceMs + 50));
    return cluster.nowMs - sinceMs;
  });
  expect(Math.max(...tookMs)).toBeLessThan(250);
});
