/**
 * The two phases of a campaign. A pre-candidate asks whether it could win, without changing its term (thesis, section 9.6). A candidate
 * has entered a new term and voted for itself (paper, section 5.2).
 */
import { mayCampaign } from "./learner.ts";
import { priorityDelayTicks } from "./priorities.ts";
import { allVoters, voteOutcome } from "./quorum.ts";
import type { CampaignKind, RoleBehaviour, Transitions } from "./role.ts";
import type { ProposeResult } from "./core-api.ts";
import type { RaftState } from "./state.ts";
import type { EntryKind, Message, NodeId, VoteRequest, VoteResponse } from "./types.ts";

export class Candidate implements RoleBehaviour {
  readonly role: "preCandidate" | "candidate";
  readonly #state: RaftState;
  readonly #transitions: Transitions;
  readonly #votes: Map<NodeId, boolean> = new Map<NodeId, boolean>();
  /** The election timeouts that have passed while this node's own vote was not yet durable. */
  #timeouts = 0;

  constructor(role: "preCandidate" | "candidate", state: RaftState, transitions: Transitions) {
    this.role = role;
    this.#state = state;
    this.#transitions = transitions;
  }

  /** Starts the phase. For a candidate, the caller has already entered the new term. */
  begin(kind: CampaignKind): void {
    const state = this.#state;
    state.clock.restart();
    if (this.role === "preCandidate") {
      this.#requestVotes("preVoteRequest", kind);
      // A pre-vote is not binding, so this node's own counts without a disk write.
      this.#count(state.id, true);
      return;
    }
    state.voteFor(state.id);
    this.#requestVotes("voteRequest", kind);
    // Like any vote, this node's own counts only once it is durable. The driver steps this message back into the core.
    state.outbox.sendAfterPersist({
      kind: "voteResponse",
      from: state.id,
      to: state.id,
      term: state.term,
      granted: true,
    });
  }

  tick(): void {
    this.#state.clock.tick();
    if (!this.#state.clock.isDue(priorityDelayTicks(this.#state))) {
      return;
    }
    if (!mayCampaign(this.#state)) {
      this.#transitions.becomeFollower(this.#state.term, null);
    } else if (!this.#waitsOnForDisk()) {
      this.#transitions.campaign("preVote");
    }
  }

  ticksUntilDue(): number {
    return this.#state.clock.ticksUntilDue(priorityDelayTicks(this.#state));
  }

  step(message: Message): void {
    if (message.kind === "voteResponse" && this.role === "candidate") {
      if (message.from === this.#state.id) {
        this.#state.clock.ownVoteCame();
      }
      this.#count(message.from, message.granted);
    } else if (message.kind === "preVoteResponse" && this.role === "preCandidate") {
      this.#countPreVote(message);
    }
  }

  propose(_data: Uint8Array, _kind: EntryKind): ProposeResult {
    return { accepted: false, reason: "notLeader", leader: null };
  }

  readIndex(requestId: number): void {
    this.#state.outbox.readFailed(requestId);
  }

  peerUnreachable(_peer: NodeId): void {
    // An unreachable voter needs no handling, because its vote is simply missing.
  }

  durableAdvanced(): void {
    // Only a leader counts its own log toward a commit.
  }

  hasWork(): boolean {
    return false;
  }

  flush(): void {
    // All requests were sent when the phase began.
  }

  leave(): void {
    this.#votes.clear();
  }

  /**
   * Called at an election timeout. Returns true if the candidate waits for one more timeout in this term, because its
   * own vote is not yet durable.
   */
  #waitsOnForDisk(): boolean {
    const { id, clock } = this.#state;
    if (this.#votes.has(id)) {
      return false;
    }
    this.#timeouts += 1;
    if (this.#timeouts >= clock.ownVoteTimeouts) {
      clock.ownVoteIsLate();
      return false;
    }
    clock.restart();
    return true;
  }

  #requestVotes(kind: VoteRequest["kind"], campaign: CampaignKind): void {
    const { id, term, log, configuration, outbox } = this.#state;
    for (const voter of allVoters(configuration)) {
      if (voter === id) {
        continue;
      }
      const request: VoteRequest = {
        kind,
        from: id,
        to: voter,
        term: kind === "preVoteRequest" ? term + 1 : term,
        lastIndex: log.lastIndex,
        lastTerm: log.lastTerm,
        transfer: campaign === "transfer",
      };
      if (kind === "preVoteRequest") {
        outbox.send(request);
      } else {
        // The term must be durable first. A node that forgot this campaign in a crash would campaign again in the same term, and could
        // count a late vote that was granted to a longer log than it has left.
        outbox.sendAfterPersist(request);
      }
    }
  }

  #countPreVote(response: VoteResponse): void {
    // A grant carries the proposed term, and a rejection carries the voter's own term.
    if (response.granted && response.term !== this.#state.term + 1) {
      return;
    }
    this.#count(response.from, response.granted);
  }

  #count(voter: NodeId, granted: boolean): void {
    if (this.#votes.has(voter)) {
      return;
    }
    this.#votes.set(voter, granted);
    const outcome = voteOutcome(this.#state.configuration, this.#votes);
    if (outcome === "lost") {
      this.#transitions.becomeFollower(this.#state.term, null);
    } else if (outcome === "won" && this.role === "preCandidate") {
      this.#transitions.campaign("election");
    } else if (outcome === "won") {
      this.#transitions.becomeLeader();
    }
  }
}
