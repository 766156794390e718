/** FERRITE.STATE and its subcommands. */
import type { Reply } from "../../../engine/resp/reply.ts";
import { edge, withSubcommands, type EdgeContext } from "../edge-command.ts";
import type { ContainerCommand, EdgeCommand } from "../../../engine/commands/command.ts";
import type { MemberView } from "../../../cluster/replica/replica-view.ts";
import type { StateVerdict } from "../../../cluster/replica/checks/state-verdict.ts";
import { answerLater, replyValue } from "../replies.ts";
import { helpCommand } from "../../../engine/commands/registry/help.ts";

/** Writes the result of a state check. A member's `report` is its hash, "busy", or null if it did not respond. */
function replyVerdict(reply: Reply, verdict: StateVerdict, members: readonly MemberView[]): void {
  replyValue(reply, {
    outcome: verdict.outcome,
    index: verdict.index,
    members: verdict.members.map(({ id, state, report }) => {
      return { name: members.find((member) => member.id === id)?.name ?? null, id, state, report };
    }),
  });
}

/**
 * FERRITE.STATE CHECK: all members hash their state at one log index. Replies when all have reported, or after a
 * minute.
 */
const stateCheck: EdgeCommand = edge("ferrite.state|check", "ferrite", {
  answersLater: true,
  summary: "Compares the data of all members at the same log index",
  complexity: "O(N) where N is the size of the data on every node, in time slices",
  since: "0.1.0",
  flags: ["admin", "noscript"],
  run(context) {
    const answer = answerLater(context);
    const { replica } = context.server;
    replica.checks.check((verdict) =>
      answer((later) => {
        if (typeof verdict === "string") later.error(verdict);
        else replyVerdict(later, verdict, replica.members());
      }),
    );
  },
});

const stateHelp: EdgeCommand = helpCommand("ferrite.state", { group: "ferrite", since: "0.1.0" }, [
  "(no subcommand)",
  "    Return the result of the latest consistency check, or nil if none has run.",
  "CHECK",
  "    Compare the data of all members at one log index. A member that differs from the " +
    "majority stops.",
]);

const bare = edge("ferrite.state", "ferrite", {
  summary: "Returns the result of the latest consistency check between members",
  complexity: "Depends on the subcommand",
  since: "0.1.0",
  arity: -1,
  flags: ["stale"],
  run: runState,
});

export const ferriteState: ContainerCommand = withSubcommands(bare, [stateCheck, stateHelp]);

/** Replies with null before the first check. */
function runState({ reply, server: { replica } }: EdgeContext): void {
  const { verdict } = replica.checks;
  if (verdict === null) reply.nullBulk();
  else replyVerdict(reply, verdict, replica.members());
}
