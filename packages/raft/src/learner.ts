/**
 * The learner rules (thesis, section 4.2.1). A learner receives the log like a follower, but is not a voter in any configuration that
 * may still apply, so it never campaigns.
 *
 * A learner does respond to vote requests. It may have been promoted without knowing yet, and the cluster may need its vote. This is
 * safe because a candidate counts only the voters of its own configuration.
 */
import { isVoter } from "./quorum.ts";
import type { RaftState } from "./state.ts";
import type { Role } from "./types.ts";

/** The role that a following node reports. */
export function followingRole(state: RaftState): Role {
  return mayCampaign(state) ? "follower" : "learner";
}

/**
 * A voter of the current configuration may campaign. So may a removed voter until it knows that its removal is committed (thesis,
 * section 4.2.2): it may hold the longest log, without which none of the remaining voters could be elected.
 */
export function mayCampaign(state: RaftState): boolean {
  const { configurations, commitIndex, configuration, id } = state;
  return (
    isVoter(configuration, id) ||
    (configurations.currentIndex() > commitIndex && isVoter(configurations.at(commitIndex), id))
  );
}
