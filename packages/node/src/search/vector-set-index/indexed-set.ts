/** What is known of a set whose vectors a thread has. */
import type { PlannedCall } from "../../platform/os/event-loop.ts";

/** The thread knows vectors by numbers of 32 bits. */
const NUMBERS = 2 ** 32;

export class IndexedSet {
  readonly uid: number;
  /** As which the thread knows it. */
  readonly space: number;
  /** The oldest element when it was first searched. */
  readonly firstId: number;
  /** Where it was found last. */
  key: Buffer;
  database = 0;
  /** All elements up to this one were sent, as far as they were there. */
  sentId: number;
  askedAtMs = 0;
  /** Since when `key` does not have it. */
  missingSinceMs: number = Infinity;
  /** Drops the index once the set has been missing or idle for too long. */
  expiry: PlannedCall | null = null;

  constructor(uid: number, parts: { readonly space: number; readonly firstId: number }) {
    this.uid = uid;
    this.space = parts.space;
    this.firstId = parts.firstId;
    this.sentId = parts.firstId - 1;
    this.key = Buffer.alloc(0);
  }

  get hasSent(): boolean {
    return this.sentId >= this.firstId;
  }

  /** The thread has lost all. */
  beginAnew(): void {
    this.sentId = this.firstId - 1;
  }

  /** Whether there is a number for an element. Else it is looked at in each search, as what is not sent yet. */
  takes(id: number): boolean {
    return id - this.firstId < NUMBERS;
  }

  numberOf(id: number): number {
    return id - this.firstId;
  }

  idOf(number: number): number {
    return this.firstId + number;
  }
}
