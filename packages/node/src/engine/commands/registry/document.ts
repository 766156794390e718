/** Generates docs/reference/commands.md from the command table. */
import type { CommandGroup, CommandSpec } from "../command.ts";
import {
  UNSUPPORTED_BY_GROUP,
  UNSUPPORTED_COMMANDS,
  UNSUPPORTED_OPTIONS,
  UNSUPPORTED_PREFIXES,
  type UnsupportedCommand,
} from "./unsupported-commands.ts";
import type { CommandTable } from "./table.ts";

const GROUP_TITLES: Readonly<Record<CommandGroup, string>> = {
  string: "Strings",
  bitmap: "Bitmaps",
  hyperloglog: "HyperLogLog",
  hash: "Hashes",
  list: "Lists",
  set: "Sets",
  "sorted-set": "Sorted sets",
  stream: "Streams",
  geo: "Geo",
  probabilistic: "Probabilistic structures",
  "vector-set": "Vector sets",
  json: "JSON",
  search: "Search",
  generic: "Keys",
  transactions: "Transactions",
  pubsub: "Publish and subscribe",
  scripting: "Scripts and functions",
  connection: "Connections",
  server: "Server",
  cluster: "Cluster",
  ferrite: "Ferrite commands",
};

const INTRODUCTION = `# Commands

This page lists every Redis 8.8 command with its status in Ferrite, followed by Ferrite's own commands.

| Status | Meaning |
|---|---|
| same | Requests, replies and errors match Redis 8.8 byte for byte, or Valkey for a command that only Valkey has. Probabilistic structures match RedisBloom 2.6, which is part of Redis Stack. |
| **differs** | The command differs from Redis only as described. |
| **refused** | The command is not supported, and support is not planned. It returns an unknown command error that gives the reason. |

For behavior common to all commands, see [clients.md](../using/clients.md) and [migrating-from-redis.md](../getting-started/migrating-from-redis.md#what-differs).
\`COMMAND DOCS\` returns the arguments, complexity and history of each command. Commands with subcommands list them
with \`HELP\`.

\`pnpm pages\` generates this page from the command table.
`;

/** The reference implementation of each group that Redis has in a module. */
const LIKENESS: Readonly<Partial<Record<CommandGroup, string>>> = {
  probabilistic: "RedisBloom 2.6",
  "vector-set": "Redis 8.8",
  json: "RedisJSON in Redis 8",
  search: "Redis 8",
};

interface Row {
  readonly name: string;
  readonly cells: readonly string[];
}

export function commandsMarkdown(table: CommandTable): string {
  const known = table.commands.flatMap(callable);
  const sections = (Object.keys(GROUP_TITLES) as CommandGroup[]).map((group) => {
    const ofGroup = known.filter((command) => command.group === group);
    if (group === "ferrite")
      return section(group, "| Command | Description |", ofGroup.map(ownRow));
    const absent = (UNSUPPORTED_BY_GROUP[group] ?? []).filter(isWhole).map(absentRow);
    const likeness = LIKENESS[group] ?? "Redis 8.8";
    return section(group, `| Command | Description | ${likeness} |`, [
      ...ofGroup.map(redisRow),
      ...absent,
    ]);
  });
  const refused = [
    ...UNSUPPORTED_PREFIXES.map(([prefix, reason]) => `- \`${prefix}*\` commands: ${reason}.`),
    ...Object.entries(UNSUPPORTED_OPTIONS).map(
      ([name, [options, reason]]) =>
        `- \`${name}\` with Valkey's \`${options.replaceAll(" ", "`, `")}\`: ${reason}.`,
    ),
  ];
  return [INTRODUCTION, ...sections, "## Refused modules and options", "", ...refused, ""].join(
    "\n",
  );
}

/** Replaces a container by its subcommands. The container is listed too if it can run without one. */
function callable(command: CommandSpec): readonly CommandSpec[] {
  if (command.kind !== "container") return [command];
  const subcommands = command.subcommands.filter(({ name }) => !name.endsWith("|help"));
  return command.bare === undefined ? subcommands : [command, ...subcommands];
}

/** A container that is unsupported as a whole gets one row, and its subcommands get none. */
function isWhole([name]: UnsupportedCommand): boolean {
  const [container] = name.split("|");
  return name === container || !UNSUPPORTED_COMMANDS.some(([other]) => other === container);
}

function ownRow({ name, summary }: CommandSpec): Row {
  return { name, cells: [summary] };
}

function redisRow({ name, summary, differs }: CommandSpec): Row {
  return { name, cells: [summary, differs === undefined ? "same" : `**differs**: ${differs}`] };
}

function absentRow([name, , refused]: UnsupportedCommand): Row {
  return { name, cells: ["", `**refused**: ${refused}`] };
}

function section(group: CommandGroup, heading: string, rows: readonly Row[]): string {
  const lines = rows
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .map(({ name, cells }) => {
      const words = name.toUpperCase().replace("|", " ");
      return `| \`${words}\` |${cells.map(cell).join("")}`;
    });
  const rule = heading.replaceAll(/[^|]+/g, "---");
  return [`## ${GROUP_TITLES[group]}`, "", heading, rule, ...lines, ""].join("\n");
}

function cell(text: string): string {
  return text === "" ? " |" : ` ${text.replaceAll("|", "\\|")} |`;
}
