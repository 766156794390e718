/** The receiver's side of AppendEntries (paper, figure 2). */
import { invariant } from "./errors.ts";
import type { RaftState } from "./state.ts";
import type { AppendRequest, AppendResponse, Heartbeat, Index, NodeId } from "./types.ts";

const ENTRIES_LOST = "the leader relies on entries that this node does not have any more";

/** Handles an append from the current leader, and responds unless it only advances the commit index. Returns true if accepted. */
export function acceptAppend(state: RaftState, request: AppendRequest): boolean {
  assertAgreesWithCommitted(state, request);
  if (request.previousIndex < state.commitIndex) {
    // The append is late or a duplicate. The logs are known to match up to the commit index, so no comparison is needed.
    acknowledge(state, request, state.commitIndex);
    return true;
  }
  if (!state.log.matches(request.previousIndex, request.previousTerm)) {
    refuse(state, request);
    return false;
  }
  appendMissing(state, request);
  const lastSent = request.previousIndex + request.entries.length;
  const isChange = isCommitNotice(state, request);
  state.commitTo(Math.min(request.commit, lastSent));
  if (!isChange) {
    acknowledge(state, request, lastSent);
  }
  return true;
}

/**
 * Whether the append only commits entries that this leader sent and this node already acknowledged. A response would wake the leader
 * needlessly. If the acknowledgement was lost, the leader's retry no longer advances the commit index, so it gets a response.
 */
function isCommitNotice(state: RaftState, request: AppendRequest): boolean {
  return (
    request.entries.length === 0 &&
    request.previousTerm === state.term &&
    Math.min(request.commit, request.previousIndex) > state.commitIndex
  );
}

/** A leader has every committed entry (Leader Completeness), so a conflict with one is a safety violation. */
function assertAgreesWithCommitted(state: RaftState, request: AppendRequest): void {
  if (request.previousIndex > state.commitIndex) {
    return;
  }
  const term = state.log.termAt(request.previousIndex);
  invariant(
    term === null || term === request.previousTerm,
    "committedEntryContradicted",
    "the leader has another entry where this node has a committed one",
  );
}

/** A heartbeat's commit index never exceeds the index that this node has acknowledged. */
export function acceptHeartbeatCommit(state: RaftState, heartbeat: Heartbeat): void {
  invariant(
    heartbeat.commit <= state.log.lastIndex || state.floor !== null,
    "acknowledgedEntriesLost",
    ENTRIES_LOST,
  );
  // A log that lost its tail to corruption (`state.floor` is set) may end before the commit index, but its intact
  // prefix still matches the leader's log.
  state.commitTo(Math.min(heartbeat.commit, state.log.lastIndex));
}

/**
 * Reports the current end of a corrupt log. Otherwise the leader would rely on earlier acknowledgements and never resend the lost
 * entries. The report is repeated at every heartbeat, because a delayed acknowledgement can arrive after it.
 */
export function reportDamage(state: RaftState, leader: NodeId): void {
  if (state.floor !== null) {
    // The report rejects no particular append. A `rejectedIndex` of 0 never exceeds the match index, so it has no other effect.
    refuseWith(state, leader, { rejectedIndex: 0, hintIndex: 0, hintTerm: 0 });
  }
}

/** Appends from the first missing or conflicting entry. Matching entries stay, because a late request must not truncate the log. */
function appendMissing(state: RaftState, request: AppendRequest): void {
  for (const entry of request.entries) {
    if (entry.index <= state.log.lastIndex) {
      if (state.log.matches(entry.index, entry.term)) {
        continue;
      }
      state.cutFrom(entry.index);
    }
    state.append(entry);
  }
}

function acknowledge(state: RaftState, request: AppendRequest, matchIndex: Index): void {
  state.outbox.acknowledge({
    kind: "appendResponse",
    from: state.id,
    to: request.from,
    term: state.term,
    success: true,
    matchIndex,
    rejectedIndex: 0,
    hintIndex: 0,
    hintTerm: 0,
  });
}

/**
 * Rejects the append, with the last position that may still match as a hint. No entry with a term above `previousTerm` can match,
 * because terms never decrease in the leader's log. One rejection thus skips whole terms (paper, end of section 5.3).
 */
function refuse(state: RaftState, request: AppendRequest): void {
  const { log, commitIndex } = state;
  const candidate = log.lastIndexOfTermAtMost(request.previousIndex, request.previousTerm);
  const hintIndex = Math.max(candidate ?? 0, commitIndex);
  refuseWith(state, request.from, {
    rejectedIndex: request.previousIndex,
    hintIndex,
    hintTerm: log.termAt(hintIndex) ?? 0,
  });
}

function refuseWith(
  state: RaftState,
  leader: NodeId,
  reason: Pick<AppendResponse, "rejectedIndex" | "hintIndex" | "hintTerm">,
): void {
  const { id, term, outbox, floor, durability } = state;
  const refusal = { kind: "appendResponse", from: id, to: leader, term, success: false } as const;
  if (floor === null) {
    outbox.send({ ...refusal, matchIndex: 0, ...reason });
  } else {
    outbox.send({ ...refusal, matchIndex: durability.durableIndex, lowersMatch: true, ...reason });
  }
}
