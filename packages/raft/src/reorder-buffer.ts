/**
 * Buffers appends that arrive out of order. Once a leader's appends have matched, a gap means that a message was lost or reordered.
 * Rejecting each early append would make the leader resend everything after the gap each time, which floods a network that reorders.
 * Buffering is safe because it is equivalent to a network delay.
 *
 *   log: 1 .. 7 | 8 is missing | 9, 10, 11 are kept
 *
 * A lasting gap is reported by rejecting an append that does not fit into the buffer, or an empty append if the log has not grown since
 * the last heartbeat. The leader sends an empty append when it sees no progress.
 */
import type { RaftState } from "./state.ts";
import type { AppendRequest, Index, NodeId, Term } from "./types.ts";

/** The fraction of the in-flight window that is buffered. If more arrives, the missing append is probably lost, not late. */
const KEPT_SHARE = 0.75;

export class ReorderBuffer {
  readonly #state: RaftState;
  /** Sorted by ascending `previousIndex`. */
  #kept: AppendRequest[] = [];
  #keptBytes = 0;
  /** The leader and term whose appends have matched. Only their appends are buffered. */
  #leader: NodeId | null = null;
  #term: Term = 0;
  #lastIndexAtHeartbeat: Index = 0;

  constructor(state: RaftState) {
    this.#state = state;
  }

  /** Records that an append was accepted, so this leader's log is known to match. */
  fits(request: AppendRequest): void {
    if (this.#leader !== request.from || this.#term !== request.term) {
      this.clear();
      this.#leader = request.from;
      this.#term = request.term;
    }
  }

  /** Returns true if the append gets no response now: it is buffered, or it is empty and the gap may still close. */
  takes(request: AppendRequest): boolean {
    const { log } = this.#state;
    const isEarly = request.previousIndex > log.lastIndex;
    if (!isEarly || this.#leader !== request.from || this.#term !== request.term) {
      return false;
    }
    if (request.entries.length === 0) {
      return log.lastIndex > this.#lastIndexAtHeartbeat;
    }
    return this.#keep(request);
  }

  /** Removes and returns the first buffered append if its gap has closed. Otherwise returns null. */
  next(): AppendRequest | null {
    const first = this.#kept[0];
    if (first === undefined || first.previousIndex > this.#state.log.lastIndex) {
      return null;
    }
    this.#kept.shift();
    this.#keptBytes -= sizeBytesOf(first);
    return first;
  }

  /** Records the end of the log, so that `takes` can detect progress since the last heartbeat. */
  heartbeat(): void {
    this.#lastIndexAtHeartbeat = this.#state.log.lastIndex;
  }

  clear(): void {
    this.#kept = [];
    this.#keptBytes = 0;
    this.#leader = null;
  }

  #keep(request: AppendRequest): boolean {
    const sizeBytes = sizeBytesOf(request);
    const { inflightBytesMax, inflightMessagesMax } = this.#state.options;
    const keptMax = Math.ceil(KEPT_SHARE * inflightMessagesMax);
    let place = this.#kept.length;
    while (place > 0 && (this.#kept[place - 1]?.previousIndex ?? 0) > request.previousIndex) {
      place -= 1;
    }
    const before = this.#kept[place - 1];
    if (
      before?.previousIndex === request.previousIndex &&
      before.entries.length >= request.entries.length
    ) {
      return true;
    }
    if (this.#kept.length >= keptMax || this.#keptBytes + sizeBytes > inflightBytesMax) {
      return false;
    }
    this.#kept.splice(place, 0, request);
    this.#keptBytes += sizeBytes;
    return true;
  }
}

function sizeBytesOf(request: AppendRequest): number {
  let sizeBytes = 0;
  for (const entry of request.entries) {
    sizeBytes += entry.data.byteLength;
  }
  return sizeBytes;
}
