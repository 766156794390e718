/** A member's role in a Raft configuration, and the configurations that lead to the goal of a change. */
import { enterJoint, isJoint, type Configuration, type NodeId } from "@ferrite/raft";
import type { MemberChange } from "./member.ts";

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

/** The result of the change. `current` must not be joint, and the change must have a target. */
export function wantedConfiguration(change: MemberChange, current: Configuration): Configuration {
  const target = change.target!;
  const voters = current.voters.filter((id) => id !== target && id !== change.replaces);
  const learners = current.learners.filter((id) => id !== target && id !== change.replaces);
  if (becomesVoter(change, current)) voters.push(target);
  else if (change.kind !== "remove") learners.push(target);
  return { voters, votersOutgoing: [], learners, learnersNext: [] };
}

/** A replacement inherits the role of the node that it replaces. */
export function becomesVoter(change: MemberChange, current: Configuration): boolean {
  switch (change.kind) {
    case "add":
      return !change.asLearner;
    case "replace":
      return change.replaces !== null && isVoterIn(current, change.replaces);
    default:
      return change.kind === "promote";
  }
}

/**
 * The next configuration from `current` towards `target`. Even a single voter changes by joint consensus, so that a
 * partitioned leader needs a quorum of the old voters.
 */
export function stepTowards(current: Configuration, target: Configuration): Configuration {
  const isSame =
    current.voters.length === target.voters.length &&
    current.voters.every((id) => target.voters.includes(id));
  return isSame ? { ...target, voters: current.voters } : enterJoint(current, target);
}

/** Whether the configuration completes the change. A joint one never does. */
export function isFulfilled(change: MemberChange, configuration: Configuration): boolean {
  const { kind, target, replaces, asLearner } = change;
  if (target === null || isJoint(configuration)) return false;
  const named = namedIn(configuration);
  switch (kind) {
    case "add":
      return configuration.voters.includes(target) || (asLearner && named.has(target));
    case "replace":
      return named.has(target) && replaces !== null && !named.has(replaces);
    case "remove":
      return !named.has(target);
    case "promote":
      return configuration.voters.includes(target);
    default:
      return configuration.learners.includes(target);
  }
}
