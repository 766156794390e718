/** The interfaces between the role manager and the roles. */
import type { ProposeResult } from "./core-api.ts";
import type { EntryKind, Message, NodeId, Role, Term } from "./types.ts";

/**
 * How a campaign starts: with a pre-vote (thesis, section 9.6), as the real election after a successful pre-vote, or immediately at the
 * leader's request (leadership transfer, section 3.10).
 */
export type CampaignKind = "preVote" | "election" | "transfer";

/** Role changes. A role that triggers one has been replaced when the call returns. */
export interface Transitions {
  /** Becomes a follower in `term`, which is the current term or a later one. */
  becomeFollower(term: Term, leader: NodeId | null): void;
  campaign(kind: CampaignKind): void;
  becomeLeader(): void;
  /** Reports the role, term and leader in the next Ready if any of them has changed. */
  announce(): void;
}

export interface RoleBehaviour {
  readonly role: Role;
  tick(): void;
  /** See `RaftCoreApi.ticksUntilDue`. */
  ticksUntilDue(): number;
  /** Handles a message of the current term, or one whose term is irrelevant. */
  step(message: Message): void;
  propose(data: Uint8Array, kind: EntryKind): ProposeResult;
  readIndex(requestId: number): void;
  peerUnreachable(peer: NodeId): void;
  /** Called when the durable index has advanced. */
  durableAdvanced(): void;
  /** Whether `flush` may have anything to put into the outbox. */
  hasWork(): boolean;
  /** Called once per Ready, for work that is cheaper per batch than per input. */
  flush(): void;
  /** Called when the role ends. Fails its pending requests. */
  leave(): void;
}
