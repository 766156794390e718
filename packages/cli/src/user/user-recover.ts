/** `ferrite user recover`: creates or resets an administrator without a login. */
import { Command } from "commander";
import { CliError, refusal } from "../errors.ts";
import { readSettings, addSettingOptions } from "../start/given-settings.ts";
import type { World } from "../world.ts";
import { generatePassword } from "./new-password.ts";

const NOTES = `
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
    .addHelpText("after", NOTES)
    .action((name: string, options: Record<string, unknown>) => recover(world, name, options));
}

async function recover(
  world: World,
  name: string,
  options: Record<string, unknown>,
): Promise<void> {
  if (name === "") throw new CliError("badArgument", "the user name is empty");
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
}
