/** `ferrite user set`: ACL SETUSER without passwords. */
import type { Command } from "commander";
import { CliError } from "../errors.ts";
import type { World } from "../world.ts";
import { withConnection, type ConnectionFlags } from "../connection/connection-options.ts";
import { withSession } from "../connection/operator-login.ts";
import { readUser } from "./read-users.ts";
import { RedisWordsCommand } from "./redis-words-command.ts";

interface SetFlags extends ConnectionFlags {
  readonly allowPasswordArguments: boolean;
}

const EXAMPLES = `
Rules are Redis' ACL rules, applied from left to right on top of those the user has; a new user has no permissions.

Examples:
  $ ferrite user set shop on '~shop:*' '&shop:*' +@all -@dangerous +info
  $ ferrite user set reader on '~app:*' +@read
  $ ferrite user set reader reset            remove all permissions
  $ ferrite user set batch on '%R~in:*' '%W~out:*' +get +set expire-in=86400 --port 6479`;

export function userSet(world: World): Command {
  return withConnection(
    new RedisWordsCommand("set")
      .argument("<name>", "the user name; the user is created if it does not exist")
      .argument("[rules...]", "on, off, +get, -@dangerous, ~pattern and so on")
      .option(
        "--allow-password-arguments",
        "allow passwords (>secret) as rules, although other users of this machine can see them",
        false,
      ),
  )
    .description("create a user or change its permissions")
    .addHelpText("after", EXAMPLES)
    .action(async (name: string, rules: readonly string[], flags: SetFlags) => {
      checkRules(rules, flags);
      const outcome = await withSession(world, flags, async (session) => {
        const before = await readUser(session, name);
        await session.askOne("ACL", "SETUSER", name, ...rules);
        return before === null ? "created" : "configured";
      });
      if (flags.json) world.print(JSON.stringify({ name, outcome }));
      else world.print(`user "${name}" ${outcome}`);
    });
}

/** @throws CliError badArgument */
function checkRules(rules: readonly string[], flags: SetFlags): void {
  const option = rules.find((rule) => rule.startsWith("--"));
  if (option !== undefined) {
    throw new CliError(
      "badArgument",
      `${option} is neither an option nor a rule; \`ferrite user set --help\` shows both`,
    );
  }
  if (flags.allowPasswordArguments || !rules.some((rule) => /^[<>]/.test(rule))) return;
  throw new CliError(
    "badArgument",
    "a password on the command line is visible to all users of this machine and stays in the " +
      "shell's history; use `ferrite user passwd`, or override this with " +
      "--allow-password-arguments",
  );
}
