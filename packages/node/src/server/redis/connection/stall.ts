/** The reasons why a connection's decoding is stalled. */
import type { Unblock } from "../../../security/client/client-view.ts";
import type { Withdraw } from "../client/client-stream.ts";

export const Stall = {
  None: 0,
  /** Until fewer writes and deferred commands are waiting. */
  Drain: 1,
  /** A linearizable read waits for the leader. */
  Confirm: 2,
  /** A command waits for bounded work, such as a password hash, disk I/O or a commit. */
  Command: 3,
  /** No more requests are accepted, but pending replies are still sent. */
  Closing: 4,
  /** Until CLIENT PAUSE is over. */
  Pause: 5,
  /** Until fewer replies are outstanding that complete later, such as those to PUBLISH (`answerLater`). */
  Held: 6,
  /** Until the current event ends. Another client's command may have ended the wait, and its arguments are still in use. */
  Event: 7,
  /** Until the client gets a time slice (client-turns.ts). */
  Turn: 8,
  /** Until the client has read its replies (reply-uptake.ts). */
  Unread: 9,
  /** Until a starting node has loaded the users, or a slot migration is decided (`holdRequest`). */
  Start: 10,
  /** A blocking command waits for as long as its client chooses (WAIT, BLPOP). */
  Blocked: 11,
} as const;
export type Stall = (typeof Stall)[keyof typeof Stall];

/** These stalls end without any client action and are followed by replies, so a stopping server waits for them. */
export const PASSING_STALLS: ReadonlySet<Stall> = new Set([
  Stall.Drain,
  Stall.Confirm,
  Stall.Command,
  Stall.Event,
  Stall.Turn,
  Stall.Start,
]);

/** A command whose reply is pending, until it replies or its client disconnects. */
export interface LateCommand {
  readonly onGone: () => void;
  readonly unblock: Unblock | undefined;
  readonly withdraw: Withdraw | undefined;
}
