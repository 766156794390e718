/** `ferrite user set`, `passwd` and `delete` change users through a login, and `recover` does so without one. */
import { Command } from "commander";
import { CliError, expected, refusal, badArgument } from "../errors.ts";
import type { World, Finish } from "../world.ts";
import { withConnection, type ConnectionFlags } from "../connection/connection-options.ts";
import {
  readUser,
  existingUser,
  AS_BYTES,
  noSuchUser,
  readUserNames,
  type UserName,
} from "./read-users.ts";
import { RedisWordsCommand } from "./redis-words-command.ts";
import type { NodeSession } from "../connection/node-session.ts";
import { openSession } from "../connection/operator-login.ts";
import { randomBytes } from "node:crypto";
import { readNewPasswordFile, STANDARD_INPUT, promptTwice } from "../connection/password-file.ts";
import { readSettings, addSettingOptions } from "../start/given-settings.ts";

/** 256 bits, like ACL GENPASS. */
const GENERATED_BYTES = 32;

export function generatePassword(): string {
  return randomBytes(GENERATED_BYTES).toString("hex");
}

export interface PasswordSource {
  readonly passwordFile?: string;
  readonly stdin: boolean;
  readonly generate: boolean;
  readonly loginPasswordFile?: string | undefined;
}

/** Call this before reading or prompting. @throws CliError badArgument for conflicting sources */
export function checkSource(source: PasswordSource): void {
  const { passwordFile, stdin, generate, loginPasswordFile } = source;
  if ([passwordFile !== undefined, stdin, generate].filter(Boolean).length > 1) {
    throw badArgument("--password-file, --stdin and --generate cannot be used together");
  }
  if ((stdin || passwordFile === "-") && loginPasswordFile === "-") {
    throw badArgument("standard input can supply only one of the two passwords");
  }
}

/**
 * Obtains a user's new password from a file, standard input, a prompt or a generator, but never from an argument. @throws CliError
 * badArgument if the password is unusable or there is no terminal to prompt on
 */
export async function newPassword(
  world: World,
  name: string,
  { passwordFile, stdin, generate }: PasswordSource,
): Promise<string> {
  if (generate) return generatePassword();
  if (stdin) return readNewPasswordFile(world, STANDARD_INPUT);
  return passwordFile === undefined
    ? askTwice(world, name)
    : readNewPasswordFile(world, passwordFile);
}

async function askTwice(world: World, name: string): Promise<string> {
  if (!world.input.isTerminal) {
    throw badArgument(
      "there is no terminal to prompt for the new password: supply it with --password-file or " +
        "--stdin, or --generate one",
    );
  }
  return await promptTwice(world, `New password of ${name}: `, "password");
}

const RECOVER_NOTES = `
Use this when no administrator can log in. Run it on the machine of any running member, as the node's operating system
user or as root, with that node's settings. The cluster needs a quorum.

The user gets all permissions and a generated password, which is the only text on standard output. An existing user
loses its passwords, limits and expiry time.

Examples:
  $ ferrite user recover admin --config /etc/ferrite/ferrite.conf > admin.secret
  $ ferrite user recover default --data-dir /var/lib/ferrite`;

export function userRecover(world: World): Command {
  const command = new Command("recover")
    .description("create or reset an administrator without logging in")
    .argument("<name>", "the user name")
    .option("--config <file>", "the node's configuration file, in redis.conf syntax");
  return addSettingOptions(command)
    .addHelpText("after", RECOVER_NOTES)
    .action(async (name: string, options: Record<string, unknown>) => {
      if (name === "") throw badArgument("the user name is empty");
      const { config } = readSettings(world, options);
      const { recoverUser } = await import("@ferrite/node");
      const password = generatePassword();
      const warn = (message: string): void => world.complain(`ferrite: ${message}`);
      const reply = await recoverUser(config, { name, password }, warn).catch((error: Error) => {
        throw new CliError("dataDirectory", error.message, { cause: error });
      });
      if (reply.outcome === "refused") {
        throw refusal(reply.reason);
      }
      if (reply.outcome === "unknown") {
        throw new CliError(
          "unreachable",
          `the user may have been changed; run this command again to get a password: ${reply.reason}`,
        );
      }
      world.complain(`Administrator "${name}" ${reply.outcome}. Its password is shown only once.`);
      world.print(password);
      if ("warning" in reply && reply.warning !== undefined) warn(reply.warning);
    });
}

interface PasswdFlags extends ConnectionFlags, PasswordSource {
  readonly add: boolean;
}

const PASSWD_NOTES = `
By default, the command prompts for the new password. A generated password is printed once, as the only text on
standard output, and cannot be shown again.

Examples:
  $ ferrite user passwd reader
  $ ferrite user passwd reader --generate > reader.secret
  $ ferrite user passwd reader --password-file new.secret --add    the old password remains valid`;

export function userPasswd(world: World): Command {
  return withConnection(
    new Command("passwd")
      .argument("<name>", "the user name")
      .option("--password-file <file>", "file with the new password; - is standard input")
      .option("--stdin", "read the new password from standard input", false)
      .option("--generate", "generate a random 256-bit password and print it", false)
      .option("--add", "keep the user's existing passwords", false),
  )
    .description("set a user's password, replacing the existing ones")
    .addHelpText("after", PASSWD_NOTES)
    .action(async (name: string, flags: PasswdFlags) => {
      checkSource(flags);
      using session = await openSession(world, flags);
      await existingUser(session, name);
      const fresh = await newPassword(world, name, flags);
      const printResult = (outcome: Outcome): void => {
        const shown = flags.generate ? { password: fresh } : {};
        if (flags.json) return world.print(JSON.stringify({ name, outcome, ...shown }));
        if (!flags.generate) return world.print(`password of "${name}" changed`);
        const doubt = outcome === "unknown" ? ", if the cluster accepted it" : "";
        world.complain(`The new password of "${name}"${doubt}, shown only once:`);
        return world.print(fresh);
      };
      const rules = flags.add ? [`>${fresh}`] : ["resetpass", `>${fresh}`];
      try {
        await session.askOne("ACL", "SETUSER", name, ...rules);
      } catch (error) {
        // Print a generated password if it may have been set, or the user could be locked out.
        const outcome = flags.generate ? outcomeOf(expected(error)) : null;
        if (outcome !== null) printResult(outcome);
        throw error;
      }
      printResult("changed");
    });
}

/** Null if the change has certainly not happened. */
function outcomeOf({ code, message }: CliError): Outcome | null {
  if (code === "unreachable" || message.startsWith("UNKNOWNOUTCOME")) return "unknown";
  return message.startsWith("INCOMPLETE ") ? "changed" : null;
}

type Outcome = "changed" | "unknown";

type DeleteFlags = ConnectionFlags & { readonly ignoreNotFound: boolean };

const DELETE_NOTES = `
The users' connections are closed on all nodes. If one of the users does not exist, the others are still deleted and
the exit status is 1.`;

export function userDelete(world: World, finish: Finish): Command {
  return withConnection(
    new Command("delete")
      .alias("rm")
      .argument("<names...>", "the user names")
      .option("--ignore-not-found", "do not fail if a user does not exist", false),
  )
    .description("delete users")
    .addHelpText("after", DELETE_NOTES)
    .action(async (names: readonly string[], flags: DeleteFlags) => {
      using session = await openSession(world, flags, AS_BYTES);
      const { deleted, missing } = await deleteUsers(session, names);
      if (flags.json) world.print(JSON.stringify({ deleted, notFound: missing }));
      else for (const name of deleted) world.print(`user "${name}" deleted`);
      if (flags.ignoreNotFound || missing.length === 0) return;
      for (const name of missing) world.complain(`ferrite: ${noSuchUser(name).message}`);
      finish(1);
    });
}

async function deleteUsers(
  session: NodeSession,
  names: readonly string[],
): Promise<{ readonly deleted: readonly string[]; readonly missing: readonly string[] }> {
  const wanted = new Set(names);
  const found = (await readUserNames(session)).filter(({ text }) => wanted.has(text));
  refuseAlike(found);
  if (found.length > 0) await session.askOne("ACL", "DELUSER", ...found.map(({ bytes }) => bytes));
  const existing = new Set(found.map(({ text }) => text));
  const [deleted, missing] = [true, false].map((isThere) =>
    [...wanted].filter((name) => existing.has(name) === isThere),
  );
  return { deleted, missing };
}

/** A byte that is not UTF-8 is displayed as `\xHH`, which another name may contain literally. @throws CliError */
function refuseAlike(found: readonly UserName[]): void {
  for (const [text, users] of Map.groupBy(found, (user) => user.text)) {
    if (users.length === 1) continue;
    throw badArgument(
      `${users.length} users are displayed as "${text}", so none was deleted; in redis-cli, use ` +
        "ACL USERS to distinguish them and ACL DELUSER to delete one",
    );
  }
}

type SetFlags = ConnectionFlags & { readonly allowPasswordArguments: boolean };

const SET_NOTES = `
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
    .addHelpText("after", SET_NOTES)
    .action(async (name: string, rules: readonly string[], flags: SetFlags) => {
      checkRules(rules, flags);
      using session = await openSession(world, flags);
      const outcome = (await readUser(session, name)) === null ? "created" : "configured";
      await session.askOne("ACL", "SETUSER", name, ...rules);
      if (flags.json) world.print(JSON.stringify({ name, outcome }));
      else world.print(`user "${name}" ${outcome}`);
    });
}

/** @throws CliError badArgument */
function checkRules(rules: readonly string[], flags: SetFlags): void {
  const option = rules.find((rule) => rule.startsWith("--"));
  if (option !== undefined) {
    throw badArgument(
      `${option} is neither an option nor a rule; \`ferrite user set --help\` shows both`,
    );
  }
  if (flags.allowPasswordArguments || !rules.some((rule) => /^[<>]/.test(rule))) return;
  throw badArgument(
    "a password on the command line is visible to all users of this machine and stays in the " +
      "shell's history; use `ferrite user passwd`, or override this with " +
      "--allow-password-arguments",
  );
}
