/** Those who want the same of one key, the first first. Linked: to find its first, a Map passes by all that have left it lately. */
import type { Waiter } from "./waiter.ts";

export interface QueuePlace {
  readonly waiter: Waiter;
  readonly next: QueuePlace | null;
}

interface Link extends QueuePlace {
  next: Link | null;
  previous: Link | null;
}

/** How far a queue was gone through in one entry of the log, while its first could not be served. No part of the state. */
export interface Walk {
  readonly entryIndex: number;
  last: QueuePlace | null;
  count: number;
  /** What the key has to have for it to go on. */
  stockMin: number;
}

export class WaitingQueue {
  /** Until somebody leaves. */
  walk: Walk | null = null;
  /** The entry of the log in which all was done for it that can be, until somebody comes or leaves, or its key changes. No part of the state. */
  settledIn: number | null = null;
  readonly #links = new Map<number, Link>();
  #first: Link | null = null;
  #last: Link | null = null;

  get first(): QueuePlace | null {
    return this.#first;
  }

  /** In the entry in which it is settled, more elements would be offered to nobody else. */
  get isSaturated(): boolean {
    const { walk } = this;
    if (walk === null || walk.entryIndex !== this.settledIn) return false;
    return walk.last === this.#last || walk.stockMin === Infinity;
  }

  /** Who names a key twice stands here once. */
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
    // One that has grown old would keep all who come after it until the whole heap is collected.
    link.next = link.previous = null;
    this.#links.delete(id);
    this.walk = null;
    this.settledIn = null;
  }
}
