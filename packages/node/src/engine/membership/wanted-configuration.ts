/** The Raft configuration that a change aims at, and the steps towards it. */
import { enterJoint, isJoint, type Configuration, type NodeId } from "@ferrite/raft";
import { isVoterIn, namedIn } from "./configuration-roles.ts";
import type { MemberChange } from "./member-record.ts";

export function withLearner(current: Configuration, id: NodeId): Configuration {
  return { ...current, learners: [...current.learners, id] };
}

export function withoutLearner(current: Configuration, id: NodeId): Configuration {
  return { ...current, learners: current.learners.filter((learner) => learner !== id) };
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
