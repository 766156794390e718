/**
 * Requests of all clients get so much of a turn of the event loop; then they stay where they are until a later one. A pipeline of
 * ten thousand ranges, or as many clients with one each, would else keep heartbeats waiting until another node is elected.
 */
import type { RunnableCommand } from "../../../engine/commands/command.ts";
import type { CommandCounts } from "../monitoring/command-counts.ts";

export interface TurnTaker {
  /** It may go on. It waits again by itself, behind the others. */
  takeTurn(): void;
}

/** The end of a turn is waited for once requests have taken so much of their time: most turns need not hear of it. */
const WATCHED_SHARE = 0.25;

/** A turn is made so many times longer at most (`stretch`). */
const STRETCH_MAX = 10;

/** Of what a client has sent at once, brief commands pass within so many bytes: who asks little does not wait for who asks much. */
export const PASSING_BRIEF_BYTES = 512;
/** While their answers have less than this. */
const PASSING_ANSWER_BYTES = 16 * 1024;
/** And writes of who is logged in within as many as Redis reads at once: a client may send them and hang up. */
export const PASSING_WRITE_BYTES: number = 16 * 1024;
/** Of a client that waits for its turn, or for its login, no more is read than this. */
export const WAITING_INPUT_BYTES_MAX: number = 32 * 1024;

export class ClientTurns {
  /** Of this turn. */
  isSpent = false;
  /** Nobody has a turn, and only writes pass: what was answered before is still being sent. */
  isHeld = false;
  readonly #usualTurnMs: number;
  #turnMsMax: number;
  #nextTurnMs: number;
  readonly #defer: (run: () => void) => void;
  /** The one that came first, first. */
  readonly #waiting = new Set<TurnTaker>();
  #spentMs = 0;
  /** Up to when time is counted; -1: no requests are being taken. */
  #countedMs = -1;
  #isWatched = false;

  /** `defer`: runs something when this turn is over. */
  constructor(turnMsMax: number, defer: (run: () => void) => void) {
    this.#usualTurnMs = turnMsMax;
    this.#turnMsMax = turnMsMax;
    this.#nextTurnMs = turnMsMax;
    this.#defer = defer;
  }

  /** Requests of a client are taken from now on. All times are of the monotonic clock. */
  begin(nowMs: number): void {
    this.#countedMs = nowMs;
  }

  /** Told by whoever has looked at the clock meanwhile. */
  reach(nowMs: number): void {
    if (this.#countedMs < 0) return;
    this.#spentMs += nowMs - this.#countedMs;
    this.#countedMs = nowMs;
    if (this.#spentMs < this.#turnMsMax * WATCHED_SHARE) return;
    this.isSpent = this.isHeld || this.#spentMs >= this.#turnMsMax;
    if (this.#isWatched) return;
    this.#isWatched = true;
    this.#defer(() => {
      this.#isWatched = false;
      this.#nextTurn();
    });
  }

  end(nowMs: number): void {
    this.reach(nowMs);
    this.#countedMs = -1;
  }

  /**
   * It has taken so long to write to those who listen, for few messages as for many. The next turn is as long: else thousands of
   * listeners would be written to for each handful of messages, and a pipeline of them take five times its time.
   */
  stretch(tookMs: number): void {
    const usualMs = this.#usualTurnMs;
    this.#nextTurnMs = Math.min(Math.max(tookMs, usualMs), usualMs * STRETCH_MAX);
  }

  /** Only while `isSpent`. */
  wait(client: TurnTaker): void {
    this.#waiting.add(client);
  }

  hold(): void {
    this.isHeld = true;
    this.isSpent = true;
  }

  /** The next turn begins at once: a later one might find them held again. */
  release(): void {
    this.isHeld = false;
    this.#nextTurn();
  }

  #nextTurn(): void {
    if (this.isHeld) return;
    this.#turnMsMax = this.#nextTurnMs;
    this.#nextTurnMs = this.#usualTurnMs;
    this.#spentMs = 0;
    this.isSpent = false;
    for (const client of this.#waiting) {
      if (this.isSpent) return;
      this.#waiting.delete(client);
      client.takeTurn();
    }
  }
}

/** Whether a request is taken although the turn is spent. `before`: of what came with it. */
export function passes(
  command: RunnableCommand,
  { isBrief }: CommandCounts,
  before: {
    readonly takenBytes: number;
    readonly answeredBytes: number;
    readonly isLoggedIn: boolean;
    readonly isHeld: boolean;
  },
): boolean {
  // Scripts and transactions may be made of reads. Other writes have their turns where they are applied.
  if (command.kind === "write" && before.isLoggedIn)
    return command.asRead === undefined && before.takenBytes < PASSING_WRITE_BYTES;
  const isLittle =
    before.takenBytes < PASSING_BRIEF_BYTES && before.answeredBytes < PASSING_ANSWER_BYTES;
  return isLittle && isBrief && !before.isHeld && command.name !== "exec";
}
