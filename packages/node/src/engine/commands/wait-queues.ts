/** The interface between blocking commands and the wait queues. */

/** The keys and queue that a blocked client waits on. */
export interface WaitTarget {
  /** The keys are the `count` arguments from `first` on. */
  readonly first: number;
  readonly count: number;
  /**
   * Clients that compete for the same data of a key share a queue: `LIST_QUEUE`, `SORTED_SET_QUEUE` or a consumer
   * group's.
   */
  readonly queue: string;
  /**
   * Set if the command may get a result merely because this much time has passed. The client's node then submits it
   * again. This is not replicated state.
   */
  readonly retryAfterMs?: number;
}

export const LIST_QUEUE = "list";
export const SORTED_SET_QUEUE = "zset";
/** The queue of stream readers without a group. Each receives every entry, so their order does not matter. */
export const STREAM_QUEUE = "stream";
const GROUP_QUEUE = "group:";

/** Clients that need several elements at once have a queue for each number, so that they do not hold up the others. */
export function listQueue(elements: number): string {
  return elements === 1 ? LIST_QUEUE : `${LIST_QUEUE}:${elements}`;
}

/** Returns the queue of a consumer group, whose name is a byte string. */
export function groupQueue(group: string): string {
  return GROUP_QUEUE + group;
}

export function isGroupQueue(queue: string): boolean {
  return queue.startsWith(GROUP_QUEUE);
}

/** The wait queues. Transactions and scripts have none, because they never block. */
export interface WaitQueues {
  /** Whether an earlier client waits for the key at argument `index`, and so has priority for its elements. */
  isTaken(index: number, queue: string): boolean;
  /** Blocks the client. The command must not write a reply. */
  join(place: WaitTarget): void;
}
