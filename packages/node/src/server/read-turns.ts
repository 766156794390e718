/**
 * Reads get so much of a turn of the event loop; then those that may take long stay where they are until the next. A pipeline of
 * ten thousand ranges, or as many clients with one each, would else keep heartbeats waiting until another node is elected.
 */
import type { RunnableCommand } from "../commands/command.ts";
import type { CommandCounts } from "./watching/command-counts.ts";

export interface TurnTaker {
  /** It may go on. It waits again by itself, behind the others. */
  takeTurn(): void;
}

/** The end of a turn is waited for once reads have taken so much of their time: most turns need not hear of it. */
const WATCHED_SHARE = 0.25;

export class ReadTurns {
  /** Of this turn. */
  isSpent = false;
  readonly #turnMsMax: number;
  readonly #defer: (run: () => void) => void;
  /** The one that came first, first. */
  readonly #waiting = new Set<TurnTaker>();
  #spentMs = 0;
  #isWatched = false;

  /** `defer`: runs something when this turn is over. */
  constructor(turnMsMax: number, defer: (run: () => void) => void) {
    this.#turnMsMax = turnMsMax;
    this.#defer = defer;
  }

  spend(tookMs: number): void {
    this.#spentMs += tookMs;
    if (this.#spentMs < this.#turnMsMax * WATCHED_SHARE) return;
    this.isSpent = this.#spentMs >= this.#turnMsMax;
    if (this.#isWatched) return;
    this.#isWatched = true;
    this.#defer(() => this.#nextTurn());
  }

  /** Only while `isSpent`. */
  wait(client: TurnTaker): void {
    this.#waiting.add(client);
  }

  #nextTurn(): void {
    this.#spentMs = 0;
    this.isSpent = false;
    this.#isWatched = false;
    for (const client of this.#waiting) {
      if (this.isSpent) return;
      this.#waiting.delete(client);
      client.takeTurn();
    }
  }
}

/** Scripts and transactions may be made of reads. All else is brief here, or has its turns where it is applied. */
export function mayReadLong(command: RunnableCommand, { isBrief }: CommandCounts): boolean {
  if (command.kind === "read") return !isBrief;
  return command.kind === "write" ? command.asRead !== undefined : command.name === "exec";
}
