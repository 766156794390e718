/**
 * ReadIndex (thesis, section 6.4). The leader records its commit index, and returns it once a quorum has confirmed its
 * leadership by responding to a later heartbeat. One such numbered exchange is a round. Concurrent requests share a
 * round, and confirming a round also confirms all earlier ones.
 */
import type { Index, NodeId } from "./types.ts";

/** The most unconfirmed rounds. Further requests wait and share the next round. */
export const readRoundsInFlightMax: number = 8;

export interface ReadRequest {
  readonly from: NodeId;
  readonly requestId: number;
}

interface Round {
  readonly round: number;
  readonly index: Index;
  readonly requests: readonly ReadRequest[];
}

export class ReadOnly {
  /** Requests that are not in a round yet. */
  #waiting: ReadRequest[] = [];
  /** Rounds that wait for a quorum, oldest first. */
  #rounds: Round[] = [];
  #lastRound = 0;

  get lastRound(): number {
    return this.#lastRound;
  }

  ask(request: ReadRequest): void {
    this.#waiting.push(request);
  }

  canBegin(): boolean {
    return this.#waiting.length > 0 && this.#rounds.length < readRoundsInFlightMax;
  }

  /** Moves all waiting requests into a new round whose read index is `commitIndex`. */
  begin(commitIndex: Index): void {
    this.#lastRound += 1;
    this.#rounds.push({ round: this.#lastRound, index: commitIndex, requests: this.#waiting });
    this.#waiting = [];
  }

  /** The newest round that waits for a quorum; 0 when none does. */
  pendingRound(): number {
    return this.#rounds.at(-1)?.round ?? 0;
  }

  /** Called when a quorum has confirmed `round`. Calls `answer` for every request in it and in earlier rounds. */
  confirm(round: number, answer: (request: ReadRequest, index: Index) => void): void {
    let done = 0;
    for (const candidate of this.#rounds) {
      if (candidate.round > round) {
        break;
      }
      done += 1;
      for (const request of candidate.requests) {
        answer(request, candidate.index);
      }
    }
    if (done > 0) {
      this.#rounds = this.#rounds.slice(done);
    }
  }

  /** Removes and returns all pending requests, oldest first. Called when leadership ends. */
  drain(): readonly ReadRequest[] {
    const requests = [...this.#rounds.flatMap((round) => round.requests), ...this.#waiting];
    this.#rounds = [];
    this.#waiting = [];
    return requests;
  }
}
