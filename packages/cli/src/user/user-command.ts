/** `ferrite user`: manages the cluster's ACL users. */
import { Command } from "commander";
import type { World, Style, Finish } from "../world.ts";
import { withConnection, type ConnectionFlags } from "../connection/connection-options.ts";
import { withSession, openSession } from "../connection/operator-login.ts";
import { userDelete, userPasswd, userSet, userRecover } from "./user-changes.ts";
import {
  AS_BYTES,
  readUsers,
  existingUser,
  type SelectorReport,
  type UserReport,
} from "./read-users.ts";
import { printable, renderTable, type Column } from "../terminal/table.ts";
import { mapDecoder, type RespValue, type Decoded } from "../connection/resp-value.ts";
import { RedisWordsCommand } from "./redis-words-command.ts";
import { userImport } from "./user-import.ts";
import { unsupportedReply } from "../connection/node-session.ts";

type Explanation = Decoded<typeof decodeExplanation>;

const EXPLAIN_NOTES = `
The command is not executed. The exit status is 0 if it is allowed and 1 otherwise.

Examples:
  $ ferrite user explain reader get app:1
  $ ferrite user explain reader config set maxmemory 1gb --port 6479`;

/** `ferrite user explain`: runs ACL EXPLAIN and formats the result. `finish` receives the exit status. */
export function userExplain(world: World, finish: Finish): Command {
  return withConnection(
    new RedisWordsCommand("explain")
      .argument("<name>", "the user name")
      .argument("<command...>", "the command and its arguments"),
  )
    .description("explain whether a user may run a command, and which rules apply")
    .addHelpText("after", EXPLAIN_NOTES)
    .action(async (name: string, words: readonly string[], flags: ConnectionFlags) => {
      using session = await openSession(world, flags);
      const explanation = decodeExplanation(await session.askOne("ACL", "EXPLAIN", name, ...words));
      if (explanation === null) throw unsupportedReply(session);
      if (flags.json) world.print(JSON.stringify(explanation, null, 2));
      else for (const line of explanationLines(explanation, world)) world.print(line);
      finish(explanation.allowed ? 0 : 1);
    });
}

function explanationLines(
  { allowed, deniedPart, deniedObject, findings }: Explanation,
  { style }: World,
): string[] {
  const object = deniedObject === null ? "" : ` ${JSON.stringify(deniedObject)}`;
  const what = deniedPart === null ? "" : `: the ${deniedPart}${printable(object)}`;
  const lines = [allowed ? style.good("allowed") : style.bad(`denied${what}`)];
  for (const { selector, allowed: isAllowed, text } of findings) {
    const source = selector === 0 ? "own rules" : `selector ${selector}`;
    lines.push(`  ${source}: ${isAllowed ? "yes" : "no"}: ${printable(text)}`);
  }
  return lines;
}

/** Returns null for a malformed reply. */
const decodeExplanation = mapDecoder((fields) => {
  const list = fields.get("findings");
  if (!Array.isArray(list)) return null;
  const findings = fields.list("findings", decodeFinding);
  if (!isBoolean(fields.get("allowed")) || findings.length < list.length) return null;
  return {
    allowed: fields.get("allowed") === 1,
    deniedPart: textOrNull(fields.get("denied-part")),
    deniedObject: textOrNull(fields.get("denied-object")),
    findings,
  };
});

const decodeFinding = mapDecoder((fields) => {
  const selector = fields.get("selector");
  const text = fields.get("text");
  const allowed = fields.get("allowed");
  if (typeof selector !== "number" || typeof text !== "string" || !isBoolean(allowed)) return null;
  return {
    /** 0 means the user's root rules. */
    selector,
    part: textOrNull(fields.get("part")) ?? "",
    allowed: allowed === 1,
    rule: textOrNull(fields.get("rule")),
    text,
  };
});

/** RESP2 encodes booleans as 0 and 1. */
function isBoolean(reply: RespValue | undefined): boolean {
  return reply === 0 || reply === 1;
}

function textOrNull(reply: RespValue | undefined): string | null {
  return typeof reply === "string" ? reply : null;
}

/** Longer rules are truncated; `ferrite user show` prints them in full. */
const CELL_CHARACTERS_MAX = 40;

export function userTable(users: readonly UserReport[], style: Style): string[] {
  const columns: Column<UserReport>[] = [
    { title: "NAME", cell: (user) => (user.name === "" ? '""' : user.name) },
    {
      title: "STATE",
      cell: (user) => (user.enabled ? "on" : "off"),
      paint: (text, user) => (user.enabled ? style.good(text) : style.dim(text)),
    },
    {
      title: "PASSWORDS",
      cell: (user) => (user.needsNoPassword ? "not needed" : String(user.passwordCount)),
      paint: (text, user) => (user.enabled && user.needsNoPassword ? style.bad(text) : text),
    },
    { title: "COMMANDS", cell: (user) => shortened(user.commands) },
    { title: "KEYS", cell: (user) => shortened(user.keys) },
    { title: "CHANNELS", cell: (user) => shortened(user.channels), isExtra: true },
  ];
  if (users.some(({ selectors }) => selectors.length > 0)) {
    columns.push({ title: "SELECTORS", cell: ({ selectors }) => selectors.length });
  }
  if (users.some(({ expiresAt }) => expiresAt !== null)) {
    columns.push({ title: "EXPIRES", cell: ({ expiresAt }) => expiresAt ?? "never" });
  }
  return renderTable(columns, users, style);
}

/** All details of one user. */
export function userLines(user: UserReport, style: Style): string[] {
  const facts: [string, string][] = [
    ["Name", printable(user.name)],
    ["State", user.enabled ? style.good("on") : style.bad("off: this user cannot log in")],
    ["Password", passwordFact(user)],
    ...selectorFacts(user),
  ];
  if (user.expiresAt !== null) facts.push(["Expires", user.expiresAt]);
  if (user.maxClients !== null) {
    facts.push(["Connections", `at most ${user.maxClients} at a time per node`]);
  }
  if (user.opsPerSec !== null) {
    facts.push(["Rate", `at most ${user.opsPerSec} commands per second per node`]);
  }
  const lines = factLines(facts);
  for (const [index, selector] of user.selectors.entries()) {
    lines.push("", `Selector ${index + 1} (additional permissions):`);
    for (const line of factLines(selectorFacts(selector))) lines.push(`  ${line}`);
  }
  return lines;
}

function passwordFact(user: UserReport): string {
  if (user.needsNoPassword) return "not needed: any client can log in as this user";
  if (user.passwordCount === 0) return "none: password login is not possible";
  return user.passwordCount === 1 ? "1" : `${user.passwordCount}, any of which is accepted`;
}

function selectorFacts({ commands, keys, channels }: SelectorReport): [string, string][] {
  return [
    ["Commands", printable(commands)],
    ["Keys", keys === "" ? "none" : printable(keys)],
    ["Channels", channels === "" ? "none" : printable(channels)],
  ];
}

function factLines(facts: readonly (readonly [string, string])[]): string[] {
  const width = Math.max(...facts.map(([name]) => name.length)) + 2;
  return facts.map(([name, value]) => `${`${name}:`.padEnd(width)}${value}`);
}

function shortened(text: string): string {
  if (text.length <= CELL_CHARACTERS_MAX) return text === "" ? "-" : text;
  return `${text.slice(0, CELL_CHARACTERS_MAX - 3)}...`;
}

const EXAMPLES = `
Examples:
  $ ferrite user list
  $ ferrite user set reader on '~app:*' +@read
  $ ferrite user passwd reader --generate
  $ ferrite user explain reader set app:1 x
  $ ferrite user delete reader
  $ ferrite user import users.acl --keep-existing
  $ ferrite user recover admin --config /etc/ferrite/ferrite.conf

Once a change is reported as done, it is in effect on every reachable node.`;

export function userCommand(world: World, finish: Finish): Command {
  return new Command("user")
    .description("show and change users and their permissions")
    .enablePositionalOptions()
    .addHelpText("after", EXAMPLES)
    .addCommand(userList(world))
    .addCommand(userShow(world))
    .addCommand(userSet(world))
    .addCommand(userPasswd(world))
    .addCommand(userExplain(world, finish))
    .addCommand(userDelete(world, finish))
    .addCommand(userImport(world))
    .addCommand(userRecover(world));
}

function userList(world: World): Command {
  return withConnection(new Command("list").alias("ls"))
    .description("list all users")
    .action(async (flags: ConnectionFlags) => {
      const users = await withSession(world, flags, readUsers, AS_BYTES);
      if (flags.json) world.print(JSON.stringify(users, null, 2));
      else for (const line of userTable(users, world.style)) world.print(line);
    });
}

function userShow(world: World): Command {
  return withConnection(new Command("show").argument("<name>", "the user name"))
    .description("show a user's permissions")
    .action(async (name: string, flags: ConnectionFlags) => {
      const user = await withSession(world, flags, (session) => existingUser(session, name));
      if (flags.json) world.print(JSON.stringify(user, null, 2));
      else for (const line of userLines(user, world.style)) world.print(line);
    });
}
