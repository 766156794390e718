/** FERRITE.LEADER and its subcommands. */
import { edge, withSubcommands, type EdgeContext, type LaterContext } from "../edge-command.ts";
import type { ContainerCommand, EdgeCommand } from "../../../engine/commands/command.ts";
import type { LeadershipOutcome } from "../../../cluster/replica/members/transfer-requests.ts";
import { answerLater, okOrError, replyValue } from "../replies.ts";
import { helpCommand } from "../../../engine/commands/registry/help.ts";
import type { LeadershipOperation } from "../../../cluster/replica/transport.ts";

const ERRORS: Readonly<Record<Exclude<LeadershipOutcome, "accepted">, string>> = {
  notLeader: "CLUSTERDOWN no leader responded; leadership is unchanged",
  timeout: "CLUSTERDOWN no leader responded; leadership is unchanged",
  nobody: "REFUSED no voter can take over: no eligible target is in contact with the leader",
  underWay:
    "REFUSED a leadership transfer is already in progress; cancel it with FERRITE.LEADER CANCEL",
  nothing: "REFUSED no leadership transfer is in progress",
  stays: "REFUSED the target node did not take over in time; the leader is unchanged",
};

/** How long the leader keeps trying, and the client waits. */
const TIMEOUT_MS = 10_000;

const FACTS = { group: "ferrite", since: "0.1.0", flags: ["admin", "noscript", "stale"] } as const;

/** FERRITE.LEADER TRANSFER [name]: replies when another node is the leader. Meanwhile, writes wait instead of failing. */
const leaderTransfer: EdgeCommand = edge("ferrite.leader|transfer", FACTS, {
  answersLater: true,
  summary: "Transfers leadership to a member, or to the most up-to-date voter",
  complexity: "O(N) where N is the number of members",
  syntax: "[name]",
  run(context) {
    const { argv, reply, server } = context;
    if (argv.count > 3) return reply.error("ERR syntax error");
    const target =
      argv.count === 3
        ? server.replica.members().find(({ name }) => name === argv.latin1(2))
        : null;
    if (target === undefined) return reply.error("ERR no member has this name");
    if (target?.isLeader === true) return reply.ok();
    runTransferTo(context, target?.id ?? null);
  },
});

/** `target` is a node ID, or null for the most up-to-date voter. */
export function runTransferTo(context: LaterContext, target: string | null): void {
  ask(context, { kind: "transfer", target }, "moved");
}

function ask(
  context: LaterContext,
  operation: LeadershipOperation,
  until: "accepted" | "moved",
): void {
  const answer = answerLater(context);
  context.server.replica.leadership.ask(operation, { until, timeoutMs: TIMEOUT_MS }, (outcome) =>
    answer(okOrError(outcome === "accepted" ? null : ERRORS[outcome])),
  );
}

/** FERRITE.LEADER STEPDOWN: the leader steps down at once, for any successor. Writes wait for the election. */
const leaderStepdown: EdgeCommand = edge("ferrite.leader|stepdown", FACTS, {
  answersLater: true,
  summary: "Makes the leader step down without waiting for a successor",
  run: (context) => ask(context, { kind: "stepDown" }, "accepted"),
});

/**
 * FERRITE.LEADER CANCEL: the leader accepts writes again. A target that has already received TimeoutNow may still take
 * over.
 */
const leaderCancel: EdgeCommand = edge("ferrite.leader|cancel", FACTS, {
  answersLater: true,
  summary: "Cancels a leadership transfer",
  run: (context) => ask(context, { kind: "cancel" }, "accepted"),
});

const leaderHelp: EdgeCommand = helpCommand(
  "ferrite.leader",
  { group: "ferrite", since: "0.1.0" },
  [
    "(no subcommand)",
    "    Return the current leader as known to this node.",
    "CANCEL",
    "    Cancel a leadership transfer.",
    "STEPDOWN",
    "    Make the leader step down without waiting for a successor.",
    "TRANSFER [<name>]",
    "    Transfer leadership to a member, or to the most up-to-date voter. Writes pause during " +
      "the transfer.",
  ],
);

const bare = edge("ferrite.leader", FACTS, {
  summary: "Returns the current leader; subcommands change the leader",
  complexity: "Depends on the subcommand",
  arity: -1,
  flags: ["stale"],
  run: runLeader,
});

export const ferriteLeader: ContainerCommand = withSubcommands(bare, [
  leaderCancel,
  leaderHelp,
  leaderStepdown,
  leaderTransfer,
]);

/** Reports this node's view. The name, ID and address are null while it knows no leader. */
function runLeader({ reply, server: { replica } }: EdgeContext): void {
  const leader = replica.members().find((member) => member.isLeader) ?? null;
  replyValue(reply, {
    name: leader?.name ?? null,
    id: replica.leaderId(),
    client_address: leader?.clientAddress ?? null,
    term: replica.term(),
    self: leader?.isSelf ?? false,
    handing_over: replica.leadership.isHandingOver(),
  });
}
