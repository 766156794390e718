/** Decides which member this node names as the master, and when it has lost the quorum. */
import type { MemberView, ReplicaView } from "../../../cluster/replica/replica-view.ts";

/** A node that has had no leader for this many election timeouts has lost the quorum. It allows for one split vote. */
export const LEADERLESS_ELECTION_TIMEOUTS_MAX = 4;

type WatchedReplica = Pick<ReplicaView, "members" | "leaderSilenceMs">;

export class LeaderWatch {
  readonly #replica: WatchedReplica;
  readonly #leaderlessMsMax: number;
  /** At most one per connection, because a waiting query holds up its connection. */
  readonly #waiting = new Set<() => void>();
  /** Summed from ticks, so that a stall of this process does not count. A starting node has no quorum to lose. */
  #leaderlessMs = Infinity;

  constructor(replica: WatchedReplica, electionTimeoutMs: number) {
    this.#replica = replica;
    this.#leaderlessMsMax = LEADERLESS_ELECTION_TIMEOUTS_MAX * electionTimeoutMs;
  }

  /** The leader, if this node is in contact with it. */
  master(): MemberView | undefined {
    if (this.#replica.leaderSilenceMs() >= this.#leaderlessMsMax) return undefined;
    return this.#replica.members().find(({ isLeader, connected }) => isLeader && connected);
  }

  get isElecting(): boolean {
    return this.#leaderlessMs < this.#leaderlessMsMax && this.master() === undefined;
  }

  get hasLostQuorum(): boolean {
    return this.#leaderlessMs >= this.#leaderlessMsMax && this.#leaderlessMs !== Infinity;
  }

  /** Calls `done` when there is a master or the quorum is lost. The returned function cancels that. */
  afterElection(done: () => void): () => void {
    this.#waiting.add(done);
    return () => void this.#waiting.delete(done);
  }

  /** Returns true once for each loss of the quorum. */
  advance(elapsedMs: number): boolean {
    const hadQuorum = this.#leaderlessMs < this.#leaderlessMsMax;
    this.#leaderlessMs = this.master() === undefined ? this.#leaderlessMs + elapsedMs : 0;
    if (this.isElecting) return false;
    for (const done of this.#waiting) done();
    this.#waiting.clear();
    return hadQuorum && this.hasLostQuorum;
  }
}
