/** `ferrite user`: manages the cluster's ACL users. */
import { Command } from "commander";
import type { World, Style } from "../world.ts";
import { withConnection, type ConnectionFlags } from "../connection/connection-options.ts";
import { withSession } from "../connection/operator-login.ts";
import { userDelete, userPasswd, userSet } from "./user-changes.ts";
import { userExplain } from "./user-explain.ts";
import { userRecover } from "./user-recover.ts";
import {
  AS_BYTES,
  readUsers,
  existingUser,
  type SelectorReport,
  type UserReport,
} from "./read-users.ts";
import { printable, renderTable, type Column } from "../terminal/table.ts";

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
    columns.push({ title: "SELECTORS", cell: ({ selectors }) => String(selectors.length) });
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
  $ ferrite user recover admin --config /etc/ferrite/ferrite.conf

Once a change is reported as done, it is in effect on every reachable node.`;

/** `finish` receives the exit status. */
export function userCommand(world: World, finish: (code: number) => void): Command {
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
