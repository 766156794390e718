/**
 * Replicated sessions, which ensure that a write proposed twice is applied once.
 *
 * Each node numbers its batches from 1 within an incarnation. Apply accepts only the next batch in sequence. It rejects duplicates and
 * batches that overtook a predecessor, so a connection's pipeline is neither repeated nor reordered. The first batch of a higher
 * incarnation ends the previous session, which fences off batches that a dead process left in flight.
 */

export type SessionVerdict = "next" | "duplicate" | "gap" | "ended";

interface Session {
  incarnation: number;
  sequence: number;
}

/** The snapshot form of a session. */
export type SessionRecord = readonly [originKey: string, incarnation: number, sequence: number];

export class Sessions {
  readonly #sessions: Map<string, Session> = new Map();

  /** Classifies a batch, and advances the session if the batch is the next in sequence. */
  advance(originKey: string, incarnation: number, sequence: number): SessionVerdict {
    const session = this.#sessions.get(originKey);
    if (session === undefined || incarnation > session.incarnation) {
      if (sequence !== 1) return "gap";
      this.#sessions.set(originKey, { incarnation, sequence });
      return "next";
    }
    if (incarnation < session.incarnation) return "ended";
    if (sequence <= session.sequence) return "duplicate";
    if (sequence !== session.sequence + 1) return "gap";
    session.sequence = sequence;
    return "next";
  }

  /** The last applied sequence number of this incarnation, or 0. */
  sequenceOf(originKey: string, incarnation: number): number {
    const session = this.#sessions.get(originKey);
    return session?.incarnation === incarnation ? session.sequence : 0;
  }

  /**
   * Ends the session of a removed member, so that its batches in flight are never applied. The tombstone stays until `forget`; without it,
   * a resent first batch would start a new session.
   */
  end(originKey: string): void {
    this.#sessions.set(originKey, { incarnation: Number.MAX_SAFE_INTEGER, sequence: 0 });
  }

  /** Deletes the tombstone. Call it only when no batch of the node can still be in flight. */
  forget(originKey: string): void {
    this.#sessions.delete(originKey);
  }

  /** Sorted, so that equal tables give equal bytes. */
  records(): SessionRecord[] {
    return [...this.#sessions]
      .map(([key, session]): SessionRecord => [key, session.incarnation, session.sequence])
      .sort((left, right) => (left[0] < right[0] ? -1 : 1));
  }

  restore(records: readonly SessionRecord[]): void {
    this.#sessions.clear();
    for (const [key, incarnation, sequence] of records) {
      this.#sessions.set(key, { incarnation, sequence });
    }
  }
}
