/** Generates docs/reference/configuration.md from the table of settings. */
import { FIXED_SETTINGS, shownFixed } from "./redis/fixed-settings.ts";
import { IGNORED_DIRECTIVES } from "./redis/redis-only-directives.ts";
import {
  listedNames,
  SETTING_FIELDS,
  SETTINGS,
  type Setting,
  type SettingField,
  type SettingGroup,
} from "./schema.ts";

const GROUP_TITLES: Readonly<Record<SettingGroup, string>> = {
  node: "Node",
  clients: "Clients",
  agreed: "Collections and eviction",
  tls: "TLS",
  security: "Security",
  audit: "Audit log",
  cluster: "Cluster",
  "reads and writes": "Reads and writes",
  storage: "Storage",
  observability: "Health, metrics and logs",
};

const AGREED_INTRODUCTION = `These settings, and the common ones marked *cluster-wide*, are replicated to all members. A new cluster takes them from
the configuration of the first node to start. After that, \`CONFIG SET\` on any node changes them everywhere, and \`CONFIG GET\`
shows the cluster's value. A restart [applies the values that you have edited](../operating/running.md#changing-cluster-wide-values).
`;

function introduction(): string {
  return `# Configuration

A node needs no configuration: \`ferrite start\` runs a complete single-node cluster. Settings that also exist in Redis have
their \`redis.conf\` names. They are read from these sources, in order of precedence:

1. flags of \`ferrite start\`: \`--port 7000\`, or \`--set port=7000\` for any setting;
2. environment variables, for any setting: \`tls-port\` is \`FERRITE_TLS_PORT\`;
3. a file in \`redis.conf\` syntax, specified as \`ferrite start my.conf\`, with \`--config\` or in \`FERRITE_CONFIG\`;
4. the defaults below.

Invalid values, unknown names and conflicting settings prevent the start. They are all reported together, each with its
source. Byte units are \`kb\`, \`mb\`, \`gb\` (powers of 1024) and \`k\`, \`m\`, \`g\` (powers of 1000).

Most clusters need only the [common settings](#common-settings), not the [others](#other-settings).
\`CONFIG SET\` [changes](#changing-settings-at-runtime) those marked *live*. \`pnpm pages\` generates this page.

## Common settings

${entries((setting) => setting.common === true).join("\n")}
## The configuration file

\`\`\`
# A comment takes a whole line, or follows a value.
include /etc/ferrite.d/*.conf         # inserted here; the last line for a setting wins
dir /var/lib/ferrite
aclfile users.acl                     # /var/lib/ferrite/users.acl
requirepass "with spaces and a #"     # "\\xc3\\xa4" is an ä, as in Redis
tls-auth-clients-user-map "Ada King=ada" build-*=ci
\`\`\`

- The file must be UTF-8, or UTF-16 with a byte order mark, and may have any style of line ending.
- \`client-output-buffer-limit\` lines are cumulative, one for each client class.
- \`include\` takes a path or a glob pattern. It is resolved against the current value of \`dir\`, the working directory and
  the directory of the including file. A pattern may match nothing, but a path must exist. Includes nest up to 16 levels.

### Paths

A relative path in a file is resolved against \`dir\`, as in Redis. A relative path in a flag or variable is resolved against
the working directory. If the file does not exist there, the other location is tried, and then the directory of the configuration file. \`~\` is the home directory. The node
does not start if a configured file is missing.

### Environment variables

An empty variable counts as unset, so the file or the default applies. Quotes and line endings that env files leave around
a value are removed. A password in quotes is rejected, because the quotes could be part of it.

### Changing settings at runtime

\`CONFIG SET\` applies only to the node that receives it, except for \`maxmemory\` and the
[cluster-wide settings](#collections-and-eviction). All pairs of one command take effect together or not at all.
\`CONFIG REWRITE\` saves the node's current settings to its configuration
file, including those from flags and variables. It updates existing values, appends missing lines, and preserves comments
and order. It never modifies included files and never writes secrets. \`CONFIG GET\` shows \`(redacted)\` for a secret that is set.

## A file written for Redis

The stock \`redis.conf\` of Redis 7.0 to 8.12, including Debian's, loads unchanged, and the settings listed on this page take effect. These
directives are handled specially:

| Directive | Behavior |
|---|---|
| \`user <name> <rules>\` | Defines a user of the cluster, as in an [ACL file](../operating/users.md#the-acl-file). Passwords may be plain text. |
| \`rename-command FLUSHALL ""\` | Renames or disables the command for the clients of this node and their scripts, so set it on every node. [ACL rules](../operating/users.md#rules) apply cluster-wide. |
| \`min-replicas-to-write\` | Rejected if a quorum of \`peers\` has too few replicas to satisfy it. Every write is stored on a quorum before it is acknowledged. |
| \`replicaof\`, \`cluster-enabled yes\`, \`loadmodule\`, \`tls-key-file-pass\` | Rejected, with a message that names the alternative. |

Redis settings that have no effect in Ferrite are ignored and listed once in the log at startup. Some have an equivalent:

${insteadTable()}

### Redis settings with fixed values

If a file sets a different value, the node logs a warning at startup; for the last three settings it refuses to start.
\`CONFIG GET\` returns the fixed value, and \`CONFIG SET\` rejects any other.

${fixedTable()}

## Other settings

The remaining sections list the settings that few clusters need, by topic.
`;
}

export function configurationMarkdown(): string {
  const groups = Object.keys(GROUP_TITLES) as SettingGroup[];
  return [introduction(), ...groups.map(groupSection)].join("\n");
}

function groupSection(group: SettingGroup): string {
  const words = group === "agreed" ? [AGREED_INTRODUCTION] : [];
  const others = entries((setting) => setting.group === group && setting.common !== true);
  return [`## ${GROUP_TITLES[group]}\n`, ...words, ...others].join("\n");
}

function entries(isListed: (setting: Setting<unknown>) => boolean): string[] {
  return SETTING_FIELDS.filter((field) => isListed(SETTINGS[field] as Setting<unknown>)).map(
    settingEntry,
  );
}

function settingEntry(field: SettingField): string {
  const setting = SETTINGS[field] as Setting<unknown>;
  const [name, ...olderNames] = listedNames(field);
  const { kind, defaultText, defaultMeaning, environmentAliases = [] } = setting;
  const byDefault = defaultMeaning ?? (defaultText === "" ? "empty" : `\`${defaultText}\``);
  const label = kind.label.replace(
    /^[a-z]+(?= |,|$)/,
    (word) => word[0].toUpperCase() + word.slice(1),
  );
  const facts = [
    `${label}${kind.range === undefined ? "" : `, ${kind.range}`}.`,
    `Default: ${byDefault}.`,
    ...olderNames.map((older) => `Also named \`${older}\`.`),
    ...environmentAliases.map((variable) => `Also read from \`${variable}\`.`),
    ...(setting.live ? ["*Live.*"] : []),
    ...(setting.common && setting.group === "agreed"
      ? ["[*Cluster-wide.*](#collections-and-eviction)"]
      : []),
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
  const replaced = [...IGNORED_DIRECTIVES].filter(([, instead]) => instead !== null);
  const rows = [...Map.groupBy(replaced, ([, instead]) => instead)].map(
    ([instead, names]) => `| ${names.map(([name]) => `\`${name}\``).join(", ")} | \`${instead}\` |`,
  );
  return ["| Redis | Ferrite |", "|---|---|", ...rows].join("\n");
}
