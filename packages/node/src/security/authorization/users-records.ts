/** Builds the audit events for ACL changes. */
import type { UsersChange } from "@ferrite/acl";
import type { AuditClient, AuditEvent } from "../audit/audit-trail.ts";
import { usersChanged, type UsersAction } from "../audit/events.ts";
import type { UsersOutcome } from "../access-state.ts";
import type { UsersProposal } from "../../engine/state-machine/internal-writes.ts";

const ACTIONS: Readonly<Record<UsersProposal["kind"], UsersAction>> = {
  set: "setuser",
  delete: "deluser",
  replace: "load",
  seed: "seed",
  policy: "policy",
};

/** Returns the events for the proposing node, which name the client and the outcome. */
export function recordsOfProposal(
  proposal: UsersProposal,
  client: AuditClient | null,
  outcome: UsersOutcome,
): AuditEvent[] {
  const facts = { action: ACTIONS[proposal.kind], client: client ?? undefined };
  if (!outcome.ok) {
    return [usersChanged({ ...facts, refusal: outcome.errorText + aboutWhom(proposal) })];
  }
  const position = { index: outcome.index };
  if (proposal.kind === "policy") {
    return [usersChanged({ ...facts, position, after: `acl-new-commands ${proposal.policy}` })];
  }
  return outcome.change === null ? [] : recordsOfUsers({ ...facts, position }, outcome.change);
}

/**
 * Returns the events for every node that applies the change. The proposer's events are not enough: automatic changes have no client,
 * and a client's node may crash or never learn the outcome.
 */
export function recordsOfApplied(change: UsersChange, index: number): AuditEvent[] {
  const { kind } = change;
  const action = kind === "expire" || kind === "seed" ? kind : "applied";
  return recordsOfUsers({ action, position: { index } }, change);
}

function recordsOfUsers(
  facts: Parameters<typeof usersChanged>[0],
  { changed, removed }: UsersChange,
): AuditEvent[] {
  return [
    ...changed.map(({ before, after }) =>
      usersChanged({ ...facts, before: before?.describe(), after: after.describe() }),
    ),
    ...removed.map((user) => usersChanged({ ...facts, before: user.describe() })),
  ];
}

/** Records only user names, because a refused rule may be a password that lacks its `>` prefix. */
function aboutWhom(proposal: UsersProposal): string {
  if (proposal.kind === "set") return ` (about ${proposal.name})`;
  return proposal.kind === "delete" ? ` (about ${proposal.names.join(" ")})` : "";
}
