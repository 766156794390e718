/** The replication stream that Redis replicas receive. See state-machine/feed/DESIGN.md. */

/** A string must be ASCII. */
export type EffectWord = string | Uint8Array;

/** For a write whose effects cannot be derived afterwards from its arguments and keys. */
export interface EffectsView {
  /** Appends a command to the stream. The words are copied. */
  add(words: readonly EffectWord[]): void;
  /** The request has changed something without a key event, and has the same effect on a replica. */
  addRequest(): void;
  /** Ends the stream, because only a full copy can express the change. */
  giveUp(): void;
}
