import type { GossipClock } from "../../../../src/cluster/gossip/trickle-timer.ts";

interface Task {
  readonly atMs: number;
  readonly order: number;
  readonly run: () => void;
}

/** Virtual time. Tasks that are due together run in the order in which they were scheduled. */
export class VirtualClock implements GossipClock {
  #nowMs = 0;
  #orders = 0;
  /** A binary heap, because a simulation has hundreds of thousands of messages in flight. */
  readonly #heap: Task[] = [];
  readonly #cancelled = new Set<Task>();

  nowMs(): number {
    return this.#nowMs;
  }

  after(delayMs: number, run: () => void): () => void {
    const task = { atMs: this.#nowMs + Math.max(0, delayMs), order: this.#orders++, run };
    this.#push(task);
    return () => this.#cancelled.add(task);
  }

  /** Runs until the condition holds or the timeout passes, and returns the condition. */
  runUntil(condition: () => boolean, timeoutMs: number): boolean {
    const endMs = this.#nowMs + timeoutMs;
    while (!condition()) {
      const next = this.#heap.at(0);
      if (next === undefined || next.atMs > endMs) {
        this.#nowMs = endMs;
        return condition();
      }
      this.#pop();
      if (this.#cancelled.delete(next)) continue;
      this.#nowMs = next.atMs;
      next.run();
    }
    return true;
  }

  run(durationMs: number): void {
    this.runUntil(() => false, durationMs);
  }

  #push(task: Task): void {
    const heap = this.#heap;
    let at = heap.length;
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if (isFirst(heap[parent], task)) break;
      heap[at] = heap[parent];
      at = parent;
    }
    heap[at] = task;
  }

  #pop(): void {
    const heap = this.#heap;
    const last = heap.pop()!;
    if (heap.length === 0) return;
    let at = 0;
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && isFirst(heap[child + 1], heap[child])) child++;
      if (isFirst(last, heap[child])) break;
      heap[at] = heap[child];
      at = child;
    }
    heap[at] = last;
  }
}

function isFirst(one: Task, other: Task): boolean {
  return one.atMs === other.atMs ? one.order < other.order : one.atMs < other.atMs;
}
