/** How a command that finds nothing stands in line for its keys: what it says of that, and what there is to be asked. */

/** What a client waits for. */
export interface WaitingPlace {
  /** Its keys are `count` arguments, from `first` on. */
  readonly first: number;
  readonly count: number;
  /** Those who want the same of a key stand in one queue: LIST_QUEUE, SORTED_SET_QUEUE or that of a group of a stream. */
  readonly queue: string;
  /** When time alone may give the command a result. The client's node then submits it again. This is not replicated state. */
  readonly retryAfterMs?: number;
}

export const LIST_QUEUE = "list";
export const SORTED_SET_QUEUE = "zset";
/** Of those who read a stream without a group: each gets all, and nobody is served before another. */
export const STREAM_QUEUE = "stream";
const GROUP_QUEUE = "group:";

/** Of those who wait for new entries of a stream as consumers of a group; its name is a byte string. */
export function groupQueue(group: string): string {
  return GROUP_QUEUE + group;
}

export function isGroupQueue(queue: string): boolean {
  return queue.startsWith(GROUP_QUEUE);
}

/** Where commands stand in line. There is none where nobody waits: in transactions and scripts. */
export interface WaitingLine {
  /** Somebody came before and waits for the key that is argument `index`: what is there is his. */
  isTaken(index: number, queue: string): boolean;
  /** The client waits. The command answers nothing. */
  join(place: WaitingPlace): void;
}
