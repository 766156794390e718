/** `ferrite member`: shows and changes the cluster's membership. */
import { Command } from "commander";
import {
  withConnection,
  wholeNumber,
  type ConnectionFlags,
  type WaitFlags,
} from "../connection/connection-options.ts";
import { withSession, openSession } from "../connection/operator-login.ts";
import type { World, Style } from "../world.ts";
import { readStatus } from "../status/node-report.ts";
import { addMember, changeMembership, withChange } from "./change-membership.ts";
import {
  readMembership,
  isOver,
  progressLine,
  type MemberReport,
  type MembershipReport,
} from "../status/member-report.ts";
import { printable, renderTable, type Column } from "../terminal/table.ts";
import { badArgument } from "../errors.ts";

/** The member table, followed by the change in progress, broken links and alarms. */
export function membershipLines(report: MembershipReport, style: Style): string[] {
  const lines = renderTable(columns(report, style), report.members, style);
  const { change } = report;
  if (change !== null && !isOver(change)) {
    lines.push("", `Change ${change.id}: ${progressLine(report, change)}`);
  }
  for (const [name, problem] of Object.entries(report.linkProblems)) {
    lines.push(style.bad(printable(`No link: ${name}: ${problem}`)));
  }
  for (const { kind, nodeId, text } of report.alarms) {
    const name = report.members.find(({ id }) => id === nodeId)?.name ?? nodeId ?? "cluster";
    lines.push(style.bad(printable(`Alarm: ${name}: ${kind}: ${text}`)));
  }
  return lines;
}

function columns(
  { members, featureLevel }: MembershipReport,
  style: Style,
): Column<MemberReport>[] {
  const all: Column<MemberReport>[] = [
    { title: "NAME", cell: ({ name }) => name },
    {
      title: "ROLE",
      cell: ({ role, leader }) => (leader ? "leader" : role),
      paint: (text, { leader }) => (leader ? style.bold(text) : text),
    },
    {
      title: "LINK",
      cell: ({ connected }) => (connected ? "up" : "down"),
      paint: (text, { connected }) => (connected ? style.good(text) : style.bad(text)),
    },
    { title: "CLIENTS", cell: ({ clientAddress }) => clientAddress },
    { title: "PEERS", cell: ({ peerAddress }) => peerAddress, isExtra: true },
    { title: "PRIORITY", align: "right", cell: ({ priority }) => priority },
    { title: "VERSION", cell: ({ version }) => version, isExtra: true },
  ];
  if (members.some(({ matchIndex }) => matchIndex !== null)) {
    all.push({ title: "LOG", align: "right", cell: ({ matchIndex }) => matchIndex });
  }
  if (members.some((member) => member.featureLevel !== featureLevel)) {
    all.push({ title: "LEVEL", align: "right", cell: (member) => member.featureLevel });
  }
  all.push({ title: "ID", cell: ({ id }) => id, isExtra: true });
  return all;
}

const EXAMPLES = `
Examples:
  $ ferrite member list
  $ ferrite member add node4                 then start node4 with the members as its peers
  $ ferrite member add west1 west2 --learner run it again to complete an interrupted run
  $ ferrite member remove node1
  $ ferrite member shrink 3                  then scale the StatefulSet to 3
  $ ferrite member replace node2 --by node5
  $ ferrite member demote node3              it keeps its data but no longer votes

Only one change runs at a time. A node that restarts under its old name with an empty disk replaces its old membership
automatically, without any of these commands.`;

const ROLE_CHANGES = [
  ["promote", "promote a learner to a voter"],
  ["demote", "demote a voter to a learner, which keeps its data but does not vote"],
];

const PRIORITY_MAX = 100;
/** Above any real cluster size. */
const COUNT_MAX = 100;

export function memberCommand(world: World): Command {
  const group = new Command("member")
    .description("show and change the cluster's membership")
    .enablePositionalOptions()
    .addHelpText("after", EXAMPLES);

  withConnection(group.command("list").alias("ls"))
    .description("list the members and any change in progress")
    .action(async (flags: ConnectionFlags) => {
      const report = await withSession(world, flags, readMembership);
      if (flags.json) world.print(JSON.stringify(report, null, 2));
      else for (const line of membershipLines(report, world.style)) world.print(line);
    });

  withChange(
    group
      .command("add")
      .argument("<name...>", "the node-name of each new node; its certificate must cover it")
      .option("--address <host:port>", "accept the node only if it announces this peer address")
      .option(
        "--learner",
        "add the node as a learner, which replicates data but does not vote",
        false,
      ),
  )
    .description("add nodes one after another, and wait until each replicates")
    .action(async (names: readonly string[], flags: AddFlags) => {
      if (names.length > 1 && flags.address !== undefined)
        throw badArgument("--address applies to one node, so give only one name");
      for (const [at, name] of names.entries()) {
        // The cluster accepts one change at a time.
        await addMember(world, { ...flags, wait: flags.wait || at < names.length - 1 }, name);
      }
    });

  withChange(group.command("remove").alias("rm").argument("<name>", "the member's name"))
    .description("remove a member from the cluster; its node shuts down")
    .action((name: string, flags: WaitFlags) => changeMembership(world, flags, ["REMOVE", name]));

  withChange(
    group
      .command("shrink")
      .argument(
        "<count>",
        "number of pods to keep: 3 keeps ferrite-0, ferrite-1 and ferrite-2",
        wholeNumber(COUNT_MAX),
      ),
  )
    .description("remove the surplus members before scaling down a StatefulSet")
    .action((count: number, flags: WaitFlags) => shrinkMembers(world, flags, count));

  withChange(
    group
      .command("replace")
      .argument("<name>", "the name of the member to replace")
      .option("--by <name>", "the name of the new node (default: the same name, with a new disk)"),
  )
    .description("replace a member with a new node in one step")
    .action((name: string, flags: WaitFlags & { readonly by?: string }) => {
      const by = flags.by === undefined ? [] : ["BY", flags.by];
      return changeMembership(world, flags, ["REPLACE", name, ...by]);
    });

  for (const [kind, description] of ROLE_CHANGES) {
    withChange(group.command(kind).argument("<name>", "the member's name"))
      .description(description)
      .action((name: string, flags: WaitFlags) =>
        changeMembership(world, flags, [kind.toUpperCase(), name]),
      );
  }

  withConnection(group.command("cancel"))
    .description("cancel the change in progress, if it has not taken effect yet")
    .action(async (flags: ConnectionFlags) => {
      await withSession(world, flags, (session) => session.askOne("FERRITE.MEMBER", "CANCEL"));
      world.print(flags.json ? JSON.stringify({ cancelled: true }) : "cancelled");
    });

  withConnection(
    group
      .command("priority")
      .argument("<name>", "the member's name")
      .argument(
        "<priority>",
        "a higher priority is preferred as leader; 0 leads only if no other member can",
        wholeNumber(PRIORITY_MAX, 0),
      ),
  )
    .description("set a member's leader priority")
    .action(async (name: string, priority: number, flags: ConnectionFlags) => {
      using session = await openSession(world, flags);
      await session.askOne("FERRITE.MEMBER", "PRIORITY", name, String(priority));
      world.print(
        flags.json ? JSON.stringify({ name, priority }) : `priority of ${name} set to ${priority}`,
      );
    });

  return group;
}

interface AddFlags extends WaitFlags {
  readonly address?: string;
  readonly learner: boolean;
}

/**
 * Removes the members that a smaller StatefulSet lacks. This must precede scaling down, because a stopped pod still
 * counts as a voter. The highest ordinal goes first, as with pods, but the contacted node goes last. The command is
 * idempotent.
 * @throws CliError "badArgument" if members are not named like pods, and the errors of `changeMembership`
 */
async function shrinkMembers(world: World, flags: WaitFlags, count: number): Promise<void> {
  const { members, nodeId } = await withSession(world, flags, readStatus);
  const asked = members.find(({ id }) => id === nodeId)?.name;
  const names = surplus(
    members.map(({ name }) => name),
    count,
    asked,
  ).toSorted((a, b) => Number(a === asked) - Number(b === asked));
  for (const name of names) {
    // The cluster accepts one change at a time.
    const wait = flags.wait || name !== names.at(-1);
    await changeMembership(world, { ...flags, wait }, ["REMOVE", name]);
  }
  if (names.length === 0 && !flags.json) world.print(`no member has the number ${count} or above`);
}

/** The names whose ordinal is `count` or higher, highest first. Pods of another StatefulSet than that of `asked`, such as a standby, stay. */
export function surplus(
  names: readonly string[],
  count: number,
  asked?: string,
): readonly string[] {
  const setOf = (name: string): string => name.replace(/-\d+$/, "");
  const numbered = names.map((name) => {
    const number = /-(\d+)$/.exec(name)?.[1];
    if (number !== undefined) return { name, number: Number(number) };
    throw badArgument(
      `${name} is not named like a StatefulSet pod (ferrite-0, ferrite-1, ...); remove members ` +
        `one at a time: \`ferrite member remove ${name}\``,
    );
  });
  return numbered
    .filter(({ name, number }) => number >= count && setOf(name) === setOf(asked ?? name))
    .toSorted((a, b) => b.number - a.number)
    .map(({ name }) => name);
}
