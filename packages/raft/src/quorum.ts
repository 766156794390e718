/**
 * Quorum arithmetic (paper section 5, thesis section 4.3), as pure functions. A joint configuration needs a majority in
 * both of its halves, the new and the outgoing voters. A configuration without voters decides nothing.
 */
import type { Configuration, Index, NodeId } from "./types.ts";

export type VoteOutcome = "won" | "lost" | "pending";

/** The size of a majority of `count` voters. */
export function majorityOf(count: number): number {
  return Math.floor(count / 2) + 1;
}

/** The largest value that a majority of `voters` has reached; 0 without voters. */
export function majorityIndex(
  voters: readonly NodeId[],
  reachedBy: (voter: NodeId) => Index,
): Index {
  const sorted: Index[] = [];
  // Insertion sort, largest first: there are at most a handful of voters and this runs on every acknowledgement.
  for (const voter of voters) {
    const reached = reachedBy(voter);
    let place = sorted.length;
    while (place > 0 && (sorted[place - 1] ?? 0) < reached) {
      sorted[place] = sorted[place - 1] ?? 0;
      place -= 1;
    }
    sorted[place] = reached;
  }
  return sorted[majorityOf(voters.length) - 1] ?? 0;
}

/** The largest value that a quorum has reached, such as a match index or the number of a ReadIndex heartbeat. */
export function quorumIndex(
  configuration: Configuration,
  reachedBy: (voter: NodeId) => Index,
): Index {
  const incoming = majorityIndex(configuration.voters, reachedBy);
  if (configuration.votersOutgoing.length === 0) {
    return incoming;
  }
  return Math.min(incoming, majorityIndex(configuration.votersOutgoing, reachedBy));
}

/** Whether the voters for which `holds` is true form a quorum. */
export function isQuorum(configuration: Configuration, holds: (voter: NodeId) => boolean): boolean {
  return quorumIndex(configuration, (voter) => (holds(voter) ? 1 : 0)) === 1;
}

/** `votes` maps a voter to true if it granted its vote and false if it refused. Absent voters have not responded. */
export function voteOutcome(
  configuration: Configuration,
  votes: ReadonlyMap<NodeId, boolean>,
): VoteOutcome {
  if (isQuorum(configuration, (voter) => votes.get(voter) === true)) {
    return "won";
  }
  // The election can still be won if the outstanding votes would complete a quorum.
  return isQuorum(configuration, (voter) => votes.get(voter) !== false) ? "pending" : "lost";
}

/** Is `id` a voter of either half? */
export function isVoter(configuration: Configuration, id: NodeId): boolean {
  return configuration.voters.includes(id) || configuration.votersOutgoing.includes(id);
}

/** Every voter of either half, once each. */
export function allVoters(configuration: Configuration): readonly NodeId[] {
  if (configuration.votersOutgoing.length === 0) {
    return configuration.voters;
  }
  return [...new Set([...configuration.voters, ...configuration.votersOutgoing])];
}

/** All voters of both halves and all learners, once each. */
export function allMembers(configuration: Configuration): readonly NodeId[] {
  return [
    ...new Set([
      ...configuration.voters,
      ...configuration.votersOutgoing,
      ...configuration.learners,
      ...configuration.learnersNext,
    ]),
  ];
}
