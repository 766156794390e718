/** Helpers that inspect the Raft message in a peer payload. */
import type { PeerPayload } from "@ferrite/node/simulation";
import type { Message } from "@ferrite/raft";

export function messageOf(payload: PeerPayload): Message | null {
  return payload.kind === "raft" ? payload.message : null;
}

/** Whether the payload is an append with entries, as opposed to a commit index update. */
export function bringsEntries(payload: PeerPayload): boolean {
  const message = messageOf(payload);
  return message?.kind === "append" && message.entries.length > 0;
}
