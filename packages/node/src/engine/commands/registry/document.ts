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

This page lists every command of Redis 8.8 and Valkey 9, followed by Ferrite's own. \`COMMAND DOCS\` returns the description, arguments, complexity
and history of each, and \`HELP\` lists a command's subcommands. \`pnpm pages\` generates this page.

Apart from the differences below and the [general ones](../getting-started/migrating-from-redis.md#what-differs), requests, replies and errors
match Redis 8.8 byte for byte, or Valkey if only Valkey has the command. JSON and search follow the modules of Redis 8, and the probabilistic
structures follow RedisBloom 2.6. A **refused** command returns an unknown command error with the reason, and support is not planned.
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

/** A table of the supported commands, and one of the refused ones. Commands with the same text share a row. */
function section(
  group: CommandGroup,
  commands: readonly CommandSpec[],
  absent: readonly UnsupportedCommand[],
): string {
  const isOwn = group === "ferrite";
  const supported = commands
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .toSorted((a, b) => Number(a.differs !== undefined) - Number(b.differs !== undefined))
    .map(({ name, summary, differs = "none" }) => [name, isOwn ? summary : differs] as const);
  const refused = absent.map(([name, , reason]) => [name, reason] as const);
  return [
    `## ${GROUP_TITLES[group]}\n`,
    `| Commands | ${isOwn ? "Description" : "Difference from Redis"} |\n|---|---|\n${rows(supported)}`,
    ...(refused.length === 0 ? [] : [`| Refused | Reason |\n|---|---|\n${rows(refused)}`]),
  ].join("\n");
}

function rows(entries: readonly (readonly [name: string, text: string])[]): string {
  const byText = [...Map.groupBy(entries, ([, text]) => text)];
  const lines = byText.map(([text, same]) => {
    const names = same.map(([name]) => name.toUpperCase().replace("|", " ")).toSorted();
    return `| \`${names.join("`, `")}\` | ${text.replaceAll("|", "\\|")} |\n`;
  });
  return lines.join("");
}
