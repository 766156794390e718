/**
 * Waits, on the node that proposed an ACL change, until the change is "settled": applied by every member in contact
 * with the leader. The leader determines that (settlements.ts). The query is repeated to the current leader until one
 * replies.
 */
import type { Index, NodeId } from "@ferrite/raft";

/** The retry interval, which covers lost messages and leader changes. */
export const ASK_AGAIN_MS = 200;

interface Waiter {
  readonly requestId: number;
  readonly index: Index;
  readonly deadlineMs: number;
  askedAtMs: number;
  readonly done: () => void;
  readonly stopped: () => void;
}

export interface SettleWaitersPorts {
  monotonicMs(): number;
  leader(): NodeId | null;
  /** `leader` may be this node. */
  ask(leader: NodeId, query: { readonly requestId: number; readonly index: Index }): void;
}

export class SettleWaiters {
  readonly #ports: SettleWaitersPorts;
  readonly #waiters: Map<number, Waiter> = new Map();
  #nextRequestId: number;

  /** `firstRequestId` must differ at every start, so that replies to an earlier process are ignored. */
  constructor(ports: SettleWaitersPorts, firstRequestId: number) {
    this.#ports = ports;
    this.#nextRequestId = firstRequestId;
  }

  /** Calls `done` once, on the leader's reply or at `deadlineMs`. Calls `stopped` instead if the node stops first. */
  add(waiting: Pick<Waiter, "index" | "deadlineMs" | "done" | "stopped">): void {
    const waiter: Waiter = {
      ...waiting,
      requestId: this.#nextRequestId++,
      askedAtMs: -Infinity,
    };
    this.#waiters.set(waiter.requestId, waiter);
    this.#ask(waiter);
  }

  answered(requestId: number): void {
    const waiter = this.#waiters.get(requestId);
    if (waiter === undefined) return;
    this.#waiters.delete(requestId);
    waiter.done();
  }

  /** Repeats the open queries, because the previous leader may never reply. */
  leaderChanged(): void {
    for (const waiter of this.#waiters.values()) this.#ask(waiter);
  }

  get isIdle(): boolean {
    return this.#waiters.size === 0;
  }

  tick(): void {
    if (this.#waiters.size === 0) return;
    const nowMs = this.#ports.monotonicMs();
    for (const waiter of this.#waiters.values()) {
      if (nowMs >= waiter.deadlineMs) this.answered(waiter.requestId);
      else if (nowMs - waiter.askedAtMs >= ASK_AGAIN_MS) this.#ask(waiter);
    }
  }

  stop(): void {
    const waiters = [...this.#waiters.values()];
    this.#waiters.clear();
    for (const waiter of waiters) waiter.stopped();
  }

  #ask(waiter: Waiter): void {
    const leader = this.#ports.leader();
    if (leader === null) return;
    waiter.askedAtMs = this.#ports.monotonicMs();
    this.#ports.ask(leader, { requestId: waiter.requestId, index: waiter.index });
  }
}
