/**
 * Decides which messages may overtake others. Heartbeats must get through while a large value is being sent, or followers would start
 * an election. DESIGN.md in the parent folder explains why each reordering is safe.
 */
import type { Message } from "@ferrite/raft";
import type { LinkPayload } from "../codec/payload-codec.ts";

const URGENT: Readonly<Record<Message["kind"], boolean>> = {
  preVoteRequest: true,
  voteRequest: true,
  preVoteResponse: true,
  voteResponse: true,
  append: false,
  appendResponse: true,
  heartbeat: true,
  heartbeatResponse: true,
  snapshotChunk: false,
  snapshotResponse: false,
  timeoutNow: false,
  readIndexRequest: true,
  readIndexResponse: true,
};

/** Whether the payload bypasses the ordered lane. All urgent payloads are small. */
export function isUrgent(payload: LinkPayload): boolean {
  return payload.kind === "raft" && URGENT[payload.message.kind];
}

/**
 * Whether `next` is redundant because `waiting` is still queued. Raft resends unacknowledged messages without knowing how long a large
 * frame takes, and one copy is enough.
 */
export function isRepeated(waiting: LinkPayload, next: LinkPayload): boolean {
  if (waiting.kind === "forward") {
    return next.kind === "forward" && next.batch === waiting.batch;
  }
  if (waiting.kind === "chunkBytes") {
    return next.kind === "chunkBytes" && next.requestId === waiting.requestId;
  }
  if (waiting.kind !== "raft" || next.kind !== "raft") {
    return false;
  }
  return isRepeatedMessage(waiting.message, next.message);
}

function isRepeatedMessage(waiting: Message, next: Message): boolean {
  if (waiting.term !== next.term) {
    return false;
  }
  if (waiting.kind === "append" && next.kind === "append") {
    // A leader's log only grows within a term, so appends from the same index have the same entries.
    return (
      waiting.previousIndex === next.previousIndex && next.entries.length <= waiting.entries.length
    );
  }
  return (
    waiting.kind === "snapshotChunk" &&
    next.kind === "snapshotChunk" &&
    waiting.meta.index === next.meta.index &&
    waiting.offsetBytes === next.offsetBytes
  );
}
