/** The gossip messages. Each replaces its author's previous message on the same topic. */
import type { NodeId } from "@ferrite/raft";
import type { MemberFacts } from "../replica/members/gossip-view.ts";

/** A member that does not respond to the author. */
export interface Suspicion {
  readonly id: NodeId;
  /** The suspected incarnation, so that a restarted member is not affected. 0 if the author has never received one. */
  readonly incarnation: number;
}

/** `leaving` announces a planned shutdown. */
export type Announcement = "leaving";

export type GossipUpdate =
  | { readonly topic: "facts"; readonly facts: MemberFacts }
  | { readonly topic: "suspicions"; readonly suspicions: readonly Suspicion[] }
  | { readonly topic: "announcements"; readonly announcement: Announcement };

/** Orders the messages of one author. */
export interface Stamp {
  /** Increases at every start of the author. */
  readonly incarnation: number;
  /** Increases with every message of the process. */
  readonly sequence: number;
}

export function isNewer(one: Stamp, other: Stamp): boolean {
  if (one.incarnation !== other.incarnation) return one.incarnation > other.incarnation;
  return one.sequence > other.sequence;
}
