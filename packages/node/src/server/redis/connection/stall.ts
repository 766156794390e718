/** Why the decoding of a connection stands still. */
export const Stall = {
  /** It does not. */
  None: 0,
  /** Until fewer writes and deferred commands are waiting. */
  Drain: 1,
  /** A linearizable read waits for the leader. */
  Confirm: 2,
  /** A command waits for work of the cluster, which comes to an end: a hash, a disk, a commit. */
  Command: 3,
  /** Nothing more is taken from this client: it is sent what it has coming. */
  Closing: 4,
  /** Until CLIENT PAUSE is over. */
  Pause: 5,
  /** Until fewer answers are held (`answerLater`). */
  Held: 6,
  /** Until the current event has ended: somebody else's command may have ended the waiting, and its arguments are still in use. */
  Event: 7,
  /** Until it has a turn (client-turns.ts). */
  Turn: 8,
  /** Until it has taken its replies (reply-uptake.ts). */
  Unread: 9,
  /** Until a node that starts knows the users, or a move of slots is decided (`holdRequest`). */
  Start: 10,
  /** A command waits for as long as its client likes (WAIT, BLPOP). */
  Blocked: 11,
} as const;
export type Stall = (typeof Stall)[keyof typeof Stall];

/** These end without any client doing something, and answers follow: a server that ends waits for them. */
export const PASSING_STALLS: ReadonlySet<Stall> = new Set([
  Stall.Drain,
  Stall.Confirm,
  Stall.Command,
  Stall.Event,
  Stall.Turn,
  Stall.Start,
]);
