/** docs/reference/configuration.md, written from the table of settings so that it can not be out of date. */
import { FIXED_SETTINGS, shownFixed } from "./redis/fixed-settings.ts";
import { IDLE_DIRECTIVES } from "./redis/idle-directives.ts";
import {
  environmentName,
  SETTING_FIELDS,
  SETTINGS,
  type Setting,
  type SettingGroup,
} from "./schema.ts";

const GROUP_TITLES: Readonly<Record<SettingGroup, string>> = {
  node: "The node",
  clients: "Clients",
  agreed: "Collections and eviction",
  tls: "TLS",
  security: "Who is let in",
  audit: "The audit trail",
  cluster: "Cluster",
  "reads and writes": "Reads and writes",
  storage: "Storage",
  observability: "Health, metrics and logs",
};

const AGREED_INTRODUCTION = `These are the same on all members: the cluster agrees on them. A new cluster begins with what the configuration of the node
says that starts first. From then on \`CONFIG SET\` through any node changes them for all, and \`CONFIG GET\` shows what is
agreed; a node whose configuration says otherwise says so in its log when it starts, and goes by the cluster.
`;

function introduction(): string {
  return `# Configuration

A node needs no settings at all: \`ferrite start\` is a complete cluster of one. Settings have the names of
\`redis.conf\` where Redis has them, and are taken from, strongest first:

1. flags of \`ferrite start\`: \`--port 7000\`, or \`--set port=7000\` for any setting;
2. environment variables: \`port\` is \`FERRITE_PORT\`;
3. a file in the syntax of \`redis.conf\`, given as \`ferrite start my.conf\`, by \`--config\` or by \`FERRITE_CONFIG\`;
4. the defaults below.

A wrong value, an unknown name and settings that do not fit together are refused before anything is started, all at
once, each with the place it came from. Units of bytes are \`kb\`, \`mb\`, \`gb\` (powers of 1024) and \`k\`, \`m\`, \`g\`
(powers of 1000).

This page is written from the table of settings by \`pnpm pages\`.

## The file

\`\`\`
# A comment has a line of its own, or stands behind a value.
include /etc/ferrite.d/*.conf         # read in this place; the last line for a setting counts
dir /var/lib/ferrite
aclfile users.acl                     # /var/lib/ferrite/users.acl
requirepass "with blanks and a #"     # "\\xc3\\xa4" is an ä, as in Redis
tls-auth-clients-user-map "Ada King=ada" build-*=ci
\`\`\`

- It is text in UTF-8 or UTF-16, with the line ends of any system. Other encodings are refused.
- Lines of \`client-output-buffer-limit\` add up, one for each class of clients.
- \`include\` takes a path or a pattern. It is looked for where \`dir\` has led by then, where the node was started, and beside
  the file. A pattern may find nothing, a path may not. Files may include others, 16 deep.

### Paths

A relative path in a file counts from \`dir\`, as in Redis; one of a flag or a variable counts from the directory in which
the node was started. Where nothing is there, the other place is tried. \`~\` is the home directory. A file that is named
and not there stops the start.

### Variables

An empty variable is as good as none: the file or the default holds. Quotes and line ends that env files leave around a
value are no part of it; a password in quotes is refused, as nobody can tell whether they belong to it.

### Changes while a node runs

\`CONFIG SET\` changes settings marked *live*, on this node alone but for [those of the cluster](#collections-and-eviction). \`CONFIG REWRITE\` then puts into the file what the node is
set to, also by flags and variables, so that the next start finds it there: values change, lines that are missing are added at
the end, comments and order stay. Included files are not touched, and secrets are never written. \`CONFIG GET\` shows
\`(redacted)\` for a secret that is set.

## A file written for Redis

A \`redis.conf\` of Redis 7 loads as it is, that of Debian too, and is used in what it says about this page's settings. Besides:

| | |
|---|---|
| \`user <name> <rules>\` | the first users of a new cluster, as in an [ACL file](../operating/users.md#the-acl-file); passwords may be plain text. Later changes are made by \`ACL SETUSER\` |
| \`rename-command FLUSHALL ""\` | clients of this node call the command by another name, or not at all: say it on every node. [Rules for users](../operating/users.md#rules) hold everywhere |
| \`min-replicas-to-write\` | refused with too few \`peers\`: a write is on a majority before it is answered |
| \`replicaof\`, \`cluster-enabled yes\`, \`loadmodule\`, \`tls-key-file-pass\` | refused, with what to do instead |

The settings of Redis that mean nothing here are named once at the start, whatever they say. For some there is another:

${insteadTable()}

### Settings of Redis that never change here

When a file says otherwise it is told at the start, and the last three are refused. \`CONFIG GET\` answers this value and
\`CONFIG SET\` refuses another.

${fixedTable()}
`;
}

/** The whole page. */
export function configurationMarkdown(): string {
  const groups = Object.keys(GROUP_TITLES) as SettingGroup[];
  return [introduction(), ...groups.map(groupSection)].join("\n");
}

function groupSection(group: SettingGroup): string {
  const settings = SETTING_FIELDS.map((field) => SETTINGS[field] as Setting<unknown>);
  const entries = settings.filter((setting) => setting.group === group).map(settingEntry);
  const words = group === "agreed" ? [AGREED_INTRODUCTION] : [];
  return [`## ${GROUP_TITLES[group]}\n`, ...words, ...entries].join("\n");
}

function settingEntry(setting: Setting<unknown>): string {
  const { name, kind, defaultText, defaultMeaning } = setting;
  const byDefault = defaultMeaning ?? (defaultText === "" ? "empty" : `\`${defaultText}\``);
  const variables = [environmentName(name), ...(setting.environmentAliases ?? [])];
  const facts = [
    `Value: ${kind.label}${kind.range === "" ? "" : `, ${kind.range}`}.`,
    `Default: ${byDefault}.`,
    `Environment: ${variables.map((variable) => `\`${variable}\``).join(", ")}.`,
    ...(setting.live ? ["*Live.*"] : []),
    ...(setting.secret ? ["*Secret.*"] : []),
  ];
  return [`### ${name}\n`, `${setting.about}\n`, `${facts.join(" ")}\n`].join("\n");
}

function fixedTable(): string {
  const rows = FIXED_SETTINGS.map(
    (setting) => `| \`${setting.name}\` | \`${shownFixed(setting)}\` | ${setting.reason} |`,
  );
  return ["| name | value | why |", "|---|---|---|", ...rows].join("\n");
}

function insteadTable(): string {
  const byInstead = new Map<string, string[]>();
  for (const [name, instead] of IDLE_DIRECTIVES) {
    if (instead !== null) byInstead.set(instead, [...(byInstead.get(instead) ?? []), name]);
  }
  const rows = [...byInstead].map(
    ([instead, names]) => `| ${names.map((name) => `\`${name}\``).join(", ")} | \`${instead}\` |`,
  );
  return ["| in Redis | here |", "|---|---|", ...rows].join("\n");
}
