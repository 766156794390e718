/**
 * A follower's pending ReadIndex requests to the leader (thesis, section 6.4). They fail when the leader changes or becomes
 * unreachable, or after an election timeout without a response. The caller then retries.
 */
import type { RaftState } from "./state.ts";
import type { NodeId, ReadIndexResponse } from "./types.ts";

export class ForwardedReads {
  readonly #state: RaftState;
  /** Maps each request ID to the tick at which it was sent. Insertion order keeps the oldest first. */
  readonly #pending: Map<number, number> = new Map<number, number>();
  #now = 0;

  constructor(state: RaftState) {
    this.#state = state;
  }

  ask(requestId: number, leader: NodeId): void {
    this.#pending.delete(requestId);
    this.#pending.set(requestId, this.#now);
    this.#state.outbox.send({
      kind: "readIndexRequest",
      from: this.#state.id,
      to: leader,
      term: this.#state.term,
      requestId,
    });
  }

  answered(response: ReadIndexResponse): void {
    if (!this.#pending.delete(response.requestId)) {
      return;
    }
    if (response.index === 0) {
      this.#state.outbox.readFailed(response.requestId);
    } else {
      this.#state.outbox.readConfirmed(response.requestId, response.index);
    }
  }

  tick(): void {
    this.#now += 1;
    for (const [requestId, askedAt] of this.#pending) {
      if (this.#now - askedAt < this.#state.options.electionTimeoutTicks) {
        return;
      }
      this.#pending.delete(requestId);
      this.#state.outbox.readFailed(requestId);
    }
  }

  /** The ticks until the oldest request times out, or Infinity if there is none. */
  ticksUntilDue(): number {
    for (const askedAt of this.#pending.values()) {
      return Math.max(1, askedAt + this.#state.options.electionTimeoutTicks - this.#now);
    }
    return Infinity;
  }

  failAll(): void {
    for (const requestId of this.#pending.keys()) {
      this.#state.outbox.readFailed(requestId);
    }
    this.#pending.clear();
  }
}
