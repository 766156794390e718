/** Queries about a member's role in a Raft configuration. */
import type { Configuration, NodeId } from "@ferrite/raft";

/** All voters and learners. */
export function namedIn(configuration: Configuration): Set<NodeId> {
  const { voters, votersOutgoing, learners, learnersNext } = configuration;
  return new Set([...voters, ...votersOutgoing, ...learners, ...learnersNext]);
}

/** Includes both halves of a joint configuration. */
export function isVoterIn(configuration: Configuration, id: NodeId): boolean {
  return configuration.voters.includes(id) || configuration.votersOutgoing.includes(id);
}

/** Whether the node is the only voter. */
export function isAloneIn(configuration: Configuration, id: NodeId): boolean {
  const { voters, votersOutgoing } = configuration;
  return votersOutgoing.length === 0 && voters.length === 1 && voters[0] === id;
}

export function isLearnerIn(configuration: Configuration, id: NodeId): boolean {
  return configuration.learners.includes(id) || configuration.learnersNext.includes(id);
}
