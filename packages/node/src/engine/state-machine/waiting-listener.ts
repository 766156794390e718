import type { Reply } from "../resp/reply.ts";
import type { Waiter } from "./waiter.ts";

/** How this node takes part: it knows its own clients. All is told of waiters of every node. */
export interface WaitingListener {
  /** It is served now. Where its answer goes; null: to another node. */
  beginAnswer(waiter: Waiter): Reply | null;
  endAnswer(waiter: Waiter, index: number): void;
  /** The key that is argument `index` has something for it, which it gets once its node has said that the client is there. */
  offered(waiter: Waiter, index: number): void;
  /** It waits no more, as its node was not heard of or has begun anew. */
  dropped(waiter: Waiter): void;
}
