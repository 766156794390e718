/**
 * A FIFO queue of the waiters that want the same kind of data from one key. It is a linked list, because finding the first entry of a Map
 * scans past all recently deleted ones.
 */
import type { Waiter } from "./waiter.ts";

export interface QueuePlace {
  readonly waiter: Waiter;
  readonly next: QueuePlace | null;
}

interface Link extends QueuePlace {
  next: Link | null;
  previous: Link | null;
}

/**
 * The position of a scan through the queue within one log entry. While the head cannot be served, the scan offers the
 * key's elements to waiters, whose nodes must then claim them (waiting-service.ts). Not replicated.
 */
export interface Walk {
  readonly entryIndex: number;
  last: QueuePlace | null;
  count: number;
  /** The number of elements that the key must hold for the offers to continue. */
  stockMin: number;
}

export class WaitingQueue {
  /** Reset when a waiter leaves. */
  walk: Walk | null = null;
  /**
   * The index of the log entry during which this queue need not be checked again. Reset when its waiters or its key
   * change. Not replicated.
   */
  settledIn: number | null = null;
  readonly #links = new Map<number, Link>();
  #first: Link | null = null;
  #last: Link | null = null;

  get first(): QueuePlace | null {
    return this.#first;
  }

  /** True if, within the entry `settledIn`, more elements would not lead to more offers. */
  get isSaturated(): boolean {
    const { walk } = this;
    if (walk === null || walk.entryIndex !== this.settledIn) return false;
    return walk.last === this.#last || walk.stockMin === Infinity;
  }

  /** A waiter that names a key twice is queued once. */
  add(waiter: Waiter): void {
    if (this.#links.has(waiter.id)) return;
    const link: Link = { waiter, next: null, previous: this.#last };
    if (this.#last === null) this.#first = link;
    else this.#last.next = link;
    this.#last = link;
    this.#links.set(waiter.id, link);
    this.settledIn = null;
  }

  delete({ id }: Waiter): void {
    const link = this.#links.get(id);
    if (link === undefined) return;
    const { next, previous } = link;
    if (previous === null) this.#first = next;
    else previous.next = next;
    if (next === null) this.#last = previous;
    else next.previous = previous;
    // A removed link in the old generation would keep all its successors alive until a full garbage collection.
    link.next = link.previous = null;
    this.#links.delete(id);
    this.walk = null;
    this.settledIn = null;
  }
}
