/** FERRITE.MEMBER and its subcommands. */
import { parseSmallInteger } from "../../../../engine/commands/arguments/integer.ts";
import { container } from "../../../../engine/commands/builders.ts";
import { edge } from "../../edge-command.ts";
import type { ContainerCommand, EdgeCommand } from "../../../../engine/commands/command.ts";
import { NOT_AN_INTEGER } from "../../../../engine/commands/error-texts.ts";
import {
  runMemberChange,
  requestMemberChange,
  isName,
  NOT_A_NAME,
  propose,
  readName,
  readOptions,
  readWait,
  memberFacts,
  changeFacts,
} from "./member-change.ts";
import { mapOf, replyValue } from "../../replies.ts";
import { helpCommand } from "../../../../engine/commands/registry/help.ts";

const FACTS = {
  group: "ferrite",
  complexity: "O(N) where N is the number of members",
  since: "0.1.0",
  flags: ["admin", "noscript", "stale"],
} as const;

/** FERRITE.MEMBER LIST: reports this node's applied state. */
const memberList: EdgeCommand = edge("ferrite.member|list", FACTS, {
  summary: "Lists the cluster members and the membership change in progress",
  flags: ["loading", "stale"],
  tips: ["nondeterministic_output"],
  run({ reply, server }) {
    const { membership } = server.replica;
    const members = membership.all();
    const names = new Set([
      ...members.map(({ name }) => name),
      ...[membership.change()?.newcomer ?? []].flat(),
      ...(server.shards.slots.record?.map.shards.flatMap(({ invited }) => invited) ?? []),
    ]);
    replyValue(reply, {
      feature_level: membership.featureLevel(),
      goal_index: membership.goalIndex(),
      members: members.map(memberFacts),
      change: changeFacts(membership.change()),
      alarms: membership.alarms().map(({ kind, nodeId, text, sinceMs }) => {
        return { kind, node_id: nodeId, text, since_ms: sinceMs };
      }),
      link_problems: mapOf(
        [...names].map((name) => [name, server.checkup.linkProblemOf(name) ?? undefined]),
      ),
    });
  },
});

const NOT_AN_ADDRESS = "ERR the address must be host:port";
const ADDRESS_LENGTH_MAX = 300;

/** FERRITE.MEMBER ADD name [ADDRESS host:port] [LEARNER] [WAIT ms]: the node joins when it is started, and votes once it has caught up. */
const memberAdd: EdgeCommand = edge("ferrite.member|add", FACTS, {
  answersLater: true,
  summary: "Invites a node to join the cluster",
  syntax: "name [ADDRESS address] [LEARNER] [WAIT milliseconds:integer]",
  run(context) {
    const name = readName(context, 2);
    if (name === null) return;
    const known = { ADDRESS: "value", LEARNER: "flag", WAIT: "value" } as const;
    const options = readOptions(context, known);
    if (options === null) return;
    const address = options.get("ADDRESS") ?? null;
    if (address !== null && !isAddress(address)) return context.reply.error(NOT_AN_ADDRESS);
    const waitMs = readWait(context, options);
    if (waitMs === null) return;
    const asLearner = options.has("LEARNER");
    requestMemberChange(
      context,
      { write: "change", kind: "add", name, newcomer: null, address, asLearner },
      waitMs,
    );
  },
});

/** Accepts `host:port` or `[v6]:port`. */
function isAddress(text: string): boolean {
  const match = /^(?:\[[0-9a-fA-F:.]+\]|[^\s:[\]]+):(\d{1,5})$/.exec(text);
  return match !== null && text.length <= ADDRESS_LENGTH_MAX && Number(match[1]) <= 65535;
}

/** FERRITE.MEMBER REMOVE name [WAIT ms]: the removed node stops. Rejected if the remaining members would have no quorum. */
const memberRemove: EdgeCommand = edge("ferrite.member|remove", FACTS, {
  answersLater: true,
  summary: "Removes a member from the cluster",
  syntax: "name [WAIT milliseconds:integer]",
  run: (context) => runMemberChange(context, "remove"),
});

/**
 * FERRITE.MEMBER REPLACE name [BY newcomer] [WAIT ms]: once the new node has caught up, one joint configuration change
 * swaps the two.
 */
const memberReplace: EdgeCommand = edge("ferrite.member|replace", FACTS, {
  answersLater: true,
  summary: "Replaces a member with a new disk under the same name, or with another node",
  syntax: "name [BY newcomer] [WAIT milliseconds:integer]",
  run(context) {
    const name = readName(context, 2);
    if (name === null) return;
    const options = readOptions(context, { BY: "value", WAIT: "value" });
    if (options === null) return;
    const newcomer = options.get("BY") ?? null;
    if (newcomer !== null && !isName(newcomer)) return context.reply.error(NOT_A_NAME);
    const waitMs = readWait(context, options);
    if (waitMs === null) return;
    requestMemberChange(
      context,
      { write: "change", kind: "replace", name, newcomer, address: null, asLearner: false },
      waitMs,
    );
  },
});

/** FERRITE.MEMBER PROMOTE name [WAIT ms]: rejected if the learner has not caught up. */
const memberPromote: EdgeCommand = edge("ferrite.member|promote", FACTS, {
  answersLater: true,
  summary: "Promotes a learner to a voter",
  syntax: "name [WAIT milliseconds:integer]",
  run: (context) => runMemberChange(context, "promote"),
});

const memberDemote: EdgeCommand = edge("ferrite.member|demote", FACTS, {
  answersLater: true,
  summary: "Demotes a voter to a learner",
  syntax: "name [WAIT milliseconds:integer]",
  run: (context) => runMemberChange(context, "demote"),
});

const PRIORITY_MAX = 100;

/**
 * FERRITE.MEMBER PRIORITY name 0-100: a higher priority is preferred as leader. The value holds until the member's
 * configured priority changes.
 */
const memberPriority: EdgeCommand = edge("ferrite.member|priority", FACTS, {
  answersLater: true,
  summary: "Sets the leader priority of a member",
  syntax: "name priority:integer",
  run(context) {
    const name = readName(context, 2);
    if (name === null) return;
    const text = context.argv.bytes(3);
    const priority = parseSmallInteger(text, 0, text.length);
    if (!(priority >= 0 && priority <= PRIORITY_MAX)) return context.reply.error(NOT_AN_INTEGER);
    const write = { write: "priority", name, priority } as const;
    propose(context, { write, blocks: false }, (answer) => answer((later) => later.ok()));
  },
});

/** FERRITE.MEMBER CANCEL: possible until the change affects the voters. A node that joined for the change is removed. */
const memberCancel: EdgeCommand = edge("ferrite.member|cancel", FACTS, {
  answersLater: true,
  summary: "Cancels the membership change in progress",
  run: (context) => requestMemberChange(context, { write: "cancel" }, 0),
});

const memberHelp: EdgeCommand = helpCommand(
  "ferrite.member",
  { group: "ferrite", since: "0.1.0" },
  [
    "ADD <name> [ADDRESS <host:port>] [LEARNER] [WAIT <ms>]",
    "    Invite a node. It joins when it starts and becomes a voter once it has caught up, unless " +
      "LEARNER is given.",
    "CANCEL",
    "    Cancel the membership change in progress, unless it has begun to change the voters.",
    "DEMOTE <name> [WAIT <ms>]",
    "    Demote a voter to a learner.",
    "LIST",
    "    Return the members, the current or last membership change, and alarms.",
    "PRIORITY <name> <0-100>",
    "    Set a member's leader priority. A member with priority 0 leads only if no other can.",
    "PROMOTE <name> [WAIT <ms>]",
    "    Promote a learner that has caught up to a voter.",
    "REMOVE <name> [WAIT <ms>]",
    "    Remove a member. It stops and can rejoin only with an empty data directory.",
    "REPLACE <name> [BY <newcomer>] [WAIT <ms>]",
    "    Replace a member with a new disk under the same name, or with another node.",
  ],
);

export const ferriteMember: ContainerCommand = container("ferrite.member", "ferrite", {
  summary: "A container for commands about the members of the cluster",
  since: "0.1.0",
  subcommands: [
    memberAdd,
    memberCancel,
    memberDemote,
    memberHelp,
    memberList,
    memberPriority,
    memberPromote,
    memberRemove,
    memberReplace,
  ],
});
