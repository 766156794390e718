import type { Reply } from "../resp/reply.ts";
import type { Waiter } from "./waiter.ts";

/** Connects the wait queues to this node's clients. The methods are called for the waiters of every node. */
export interface WaitingListener {
  /** The waiter is about to be served. Returns its reply, or null if the client is on another node. */
  beginAnswer(waiter: Waiter): Reply | null;
  endAnswer(waiter: Waiter, index: number): void;
  /**
   * The key at argument `index` has data for the waiter. Before it is served, its node must propose a claim: a log
   * entry that proves that the client still waits.
   */
  offered(waiter: Waiter, index: number): void;
  /** The waiter was removed from its queues, for example because its node was unreachable or has restarted. */
  dropped(waiter: Waiter): void;
}
