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

This page lists every command of Redis 8.8, followed by Ferrite's own. Unless a command is marked **Differs**, its requests, replies and
errors match Redis 8.8 byte for byte, or Valkey if only Valkey has it. JSON and search follow the modules of Redis 8, and the probabilistic
structures follow RedisBloom 2.6. A **refused** command returns an unknown command error with the reason, and support is not planned.

For behavior common to all commands, see [clients.md](../using/clients.md) and [migrating-from-redis.md](../getting-started/migrating-from-redis.md#what-differs).
\`COMMAND DOCS\` returns the arguments, complexity and history of each command. Commands with subcommands list them
with \`HELP\`.

\`pnpm pages\` generates this page from the command table.
`;

export function commandsMarkdown(table: CommandTable): string {
  const known = table.commands.flatMap(callable);
  const sections = (Object.keys(GROUP_TITLES) as CommandGroup[]).map((group) => {
    const ofGroup = known.filter((command) => command.group === group);
    return section(group, ofGroup, (UNSUPPORTED_BY_GROUP[group] ?? []).filter(isWhole));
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

/** A table of the supported commands, and one of the refused ones that gives each reason once. */
function section(
  group: CommandGroup,
  commands: readonly CommandSpec[],
  absent: readonly UnsupportedCommand[],
): string {
  const supported = commands
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .map(({ name, summary, differs }) =>
      row([name], differs === undefined ? summary : `${summary}. **Differs**: ${differs}`),
    );
  const refused = [...Map.groupBy(absent, ([, , reason]) => reason)].map(([reason, same]) =>
    row(same.map(([name]) => name).toSorted(), reason),
  );
  return [
    `## ${GROUP_TITLES[group]}\n`,
    `| Command | Description |\n|---|---|\n${supported.join("")}`,
    ...(refused.length === 0 ? [] : [`| Refused | Reason |\n|---|---|\n${refused.join("")}`]),
  ].join("\n");
}

function row(names: readonly string[], text: string): string {
  const shown = names.map((name) => `\`${name.toUpperCase().replace("|", " ")}\``);
  return `| ${shown.join(", ")} | ${text.replaceAll("|", "\\|")} |\n`;
}
