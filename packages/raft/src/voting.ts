/** The voter's side of elections (paper, sections 5.2 and 5.4.1; thesis, section 9.6). The same in every role. */
import type { RaftState } from "./state.ts";
import type { Role, VoteRequest, VoteResponse } from "./types.ts";

type Answer = Pick<VoteResponse, "kind" | "granted" | "term">;

function answer(state: RaftState, request: VoteRequest, given: Answer): VoteResponse {
  return { from: state.id, to: request.from, ...given };
}

/**
 * Leader stickiness. A node with a live leader neither votes nor raises its term for a vote request, so that a partitioned node cannot
 * depose a healthy leader (thesis, section 4.2.3). A leadership transfer is exempt, because the leader requested it.
 */
export function isBoundToLeader(state: RaftState, role: Role, request: VoteRequest): boolean {
  if (request.transfer) {
    return false;
  }
  if (state.clock.hasPromised) {
    return true;
  }
  // A leader that has not stepped down has heard from a quorum within the election timeout.
  return role === "leader" || (state.leader !== null && state.clock.leaderIsLive());
}

/** Replies whether this node would vote for the sender. The reply is not binding, and changes only the election timer. */
export function answerPreVote(state: RaftState, role: Role, request: VoteRequest): void {
  const granted =
    request.term > state.term &&
    !isBoundToLeader(state, role, request) &&
    state.isUpToDate(request.lastIndex, request.lastTerm) &&
    !(role === "preCandidate" && precedes(state, request));
  if (granted) {
    state.clock.yieldBriefly();
  }
  state.outbox.send(
    answer(state, request, {
      kind: "preVoteResponse",
      granted,
      term: granted ? request.term : state.term,
    }),
  );
}

/**
 * Breaks the tie between two simultaneous pre-candidates with equal logs, which would split the vote. The lowest ID is never rejected
 * for this reason, so the rule cannot prevent an election.
 */
function precedes(state: RaftState, request: VoteRequest): boolean {
  const equalLogs =
    request.lastIndex === state.log.lastIndex && request.lastTerm === state.log.lastTerm;
  return equalLogs && state.id < request.from;
}

/** Handles a vote request of the current term. A grant is sent only after the vote is durable. */
export function answerVote(state: RaftState, request: VoteRequest): void {
  // A promise to a leader not to vote during its lease (lease.ts) stays binding in later terms.
  const bound = state.clock.hasPromised && !request.transfer;
  const free = state.vote === null && state.leader === null && !bound;
  const granted =
    (free || state.vote === request.from) && state.isUpToDate(request.lastIndex, request.lastTerm);
  const response = answer(state, request, { kind: "voteResponse", granted, term: state.term });
  if (!granted) {
    state.outbox.send(response);
    return;
  }
  state.voteFor(request.from);
  state.clock.restart();
  state.outbox.sendAfterPersist(response);
}

/** Rejects a request from an earlier term. The response carries the current term, so that the sender catches up. */
export function refuseOutdated(state: RaftState, request: VoteRequest): void {
  const kind = request.kind === "voteRequest" ? "voteResponse" : "preVoteResponse";
  state.outbox.send(answer(state, request, { kind, granted: false, term: state.term }));
}
