/** What members tell each other. Each message replaces what its author said before on the same topic. */
import type { NodeId } from "@ferrite/raft";
import type { MemberFacts } from "../../engine/commands/views/gossip-view.ts";

/** A member that does not answer the author. */
export interface Suspicion {
  readonly id: NodeId;
  /** Of the suspected process: one that was started later is not meant. 0: the author never heard any. */
  readonly incarnation: number;
}

/** `leaving`: its process ends in order, and is not to be missed. */
export type Announcement = "leaving";

export type News =
  | { readonly topic: "facts"; readonly facts: MemberFacts }
  | { readonly topic: "suspicions"; readonly suspicions: readonly Suspicion[] }
  | { readonly topic: "announcements"; readonly announcement: Announcement };

/** Says which of two messages is the newer one. */
export interface Stamp {
  /** Grows at every start of the author. */
  readonly incarnation: number;
  /** Grows with every message of the process. */
  readonly sequence: number;
}

export function isNewer(one: Stamp, other: Stamp): boolean {
  if (one.incarnation !== other.incarnation) return one.incarnation > other.incarnation;
  return one.sequence > other.sequence;
}
