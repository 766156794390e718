/**
 * Limits the time that all clients' requests get per event loop iteration (a turn). Otherwise a long pipeline, or thousands of clients with
 * one request each, could delay heartbeats until another node is elected.
 */
import type { RunnableCommand } from "../../../engine/commands/command.ts";
import type { CommandCounts } from "../../monitoring/statistics.ts";
import type { UserAccount } from "../../monitoring/user-accounts.ts";

export interface TurnTaker {
  readonly account?: UserAccount | null;
  /** Resumes the client. If it runs out of time again, it re-queues itself at the back. */
  takeTurn(): void;
}

/** A callback for the end of the turn is scheduled only after this fraction of the budget is used, so most turns need none. */
const WATCHED_SHARE = 0.25;

/** The largest factor by which `stretch` extends a turn. */
const STRETCH_MAX = 10;

/** Brief commands in the first this many bytes of a batch run even over budget, so light clients do not wait for heavy ones. */
export const PASSING_BRIEF_BYTES = 512;
/** That exemption ends when the batch's replies reach this size. */
const PASSING_ANSWER_BYTES = 16 * 1024;
/** Authenticated writes are exempt within the size of one Redis read, because a client may send them and disconnect. */
export const PASSING_WRITE_BYTES: number = 16 * 1024;
/** The most input that is buffered for a client that waits for its turn or its login. */
export const WAITING_INPUT_BYTES_MAX: number = 32 * 1024;

export class ClientTurns {
  /** Whether the budget of this turn is used up. */
  isSpent = false;
  /** Set while earlier replies are still being sent. No client gets a turn, and only writes pass. */
  isHeld = false;
  readonly #usualTurnMs: number;
  #turnMsMax: number;
  #nextTurnMs: number;
  readonly #defer: (run: () => void) => void;
  /** In arrival order. */
  readonly #waiting = new Set<TurnTaker>();
  #spentMs = 0;
  /** The time up to which usage is counted, or -1 while no requests are being processed. */
  #countedMs = -1;
  #isWatched = false;
  readonly #users: { readonly activeCount: number };
  /** The user whose requests are being processed, if it competes with others. */
  #account: UserAccount | null = null;
  #number = 0;

  /** `defer` runs a callback after the current turn. */
  constructor(
    turnMsMax: number,
    defer: (run: () => void) => void,
    users: { readonly activeCount: number } = { activeCount: 0 },
  ) {
    this.#users = users;
    this.#usualTurnMs = turnMsMax;
    this.#turnMsMax = turnMsMax;
    this.#nextTurnMs = turnMsMax;
    this.#defer = defer;
  }

  /** Starts counting time for a client's requests. All times are monotonic. */
  begin(nowMs: number, account: UserAccount | null = null): void {
    this.#countedMs = nowMs;
    this.#account = account?.isLimited === true ? account : null;
  }

  /** Whether a user that competes has yet to get its equal part of this turn. It gets that even if others have used up the budget. */
  owes(account: UserAccount | null | undefined): boolean {
    const { activeCount } = this.#users;
    if (account?.isLimited !== true || activeCount < 2 || this.isHeld) return false;
    return account.turn !== this.#number || account.turnMs < this.#turnMsMax / activeCount;
  }

  /** Counts the time up to `nowMs`. Code that has read the clock anyway calls this. */
  reach(nowMs: number): void {
    if (this.#countedMs < 0) return;
    const tookMs = nowMs - this.#countedMs;
    const account = this.#account;
    if (account !== null) {
      account.turnMs = tookMs + (account.turn === this.#number ? account.turnMs : 0);
      account.turn = this.#number;
    }
    this.#spentMs += tookMs;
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
   * Makes the next turn as long as the last flush to subscribers, whose cost hardly depends on the number of messages. Otherwise thousands
   * of subscribers would be flushed for every few messages, and a pipeline of them would take five times as long.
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

  /** Starts the next turn immediately, because a later one might find the clients held again. */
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
    this.#number++;
    // A client that runs out of time queues again, and must not be visited twice.
    let left = this.#waiting.size;
    for (const client of this.#waiting) {
      if (left-- === 0 || (this.isSpent && this.#users.activeCount < 2)) return;
      if (this.isSpent && !this.owes(client.account)) continue;
      this.#waiting.delete(client);
      client.takeTurn();
    }
  }
}

/** Whether a request runs although the budget is used up. `before` describes the earlier requests of its batch. */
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
  // Scripts and transactions may consist of reads. Other writes are time-sliced in apply instead.
  if (command.kind === "write" && before.isLoggedIn)
    return command.asRead === undefined && before.takenBytes < PASSING_WRITE_BYTES;
  const isLittle =
    before.takenBytes < PASSING_BRIEF_BYTES && before.answeredBytes < PASSING_ANSWER_BYTES;
  return isLittle && isBrief && !before.isHeld && command.name !== "exec";
}
