/**
 * About how long the writes of this node's clients that are on their way will take in apply. Whoever writes next, at any node, waits
 * for all of it, and bytes do not tell: 5 MB of scripts can take longer than any timeout. Time on the network and on disks does not
 * count, so that pipelines still fill a long line.
 */

/** What is done around any write, and is not timed. */
const WRITE_MICROSECONDS = 2;
/** Of a write that may take long, as a script or a union: short ones say little of the next. */
export const UNCERTAIN_MICROSECONDS_MIN = 50;
/** A write counts as one of so many, and at most doubles what is expected: the machine may have held it up. */
const REMEMBERED_WRITES = 16;

export class QueuedWork {
  /** A whole number, so that nothing is left when all are answered. */
  microseconds = 0;
  readonly #microsecondsMax: number;

  constructor(workMsMax: number) {
    this.#microsecondsMax = workMsMax * 1000;
  }

  /** For a client that has so much of it: as much as is free. One alone gets half, and several come to equal parts. */
  hasRoom(ownMicroseconds: number): boolean {
    return ownMicroseconds < this.#microsecondsMax - this.microseconds;
  }
}

/** What the last writes of one command have taken. */
export class RecentWork {
  #microseconds = 1;

  took(tookMs: number): void {
    const known = this.#microseconds;
    const change = (tookMs * 1000 - known) / REMEMBERED_WRITES;
    this.#microseconds = Math.max(1, known + Math.min(change, known));
  }

  expectedMicroseconds(isShort: boolean): number {
    const least = isShort ? 0 : UNCERTAIN_MICROSECONDS_MIN;
    return Math.max(least, Math.round(this.#microseconds) + WRITE_MICROSECONDS);
  }
}
