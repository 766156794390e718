/** `ferrite user passwd` */
import { Command } from "commander";
import { CliError, expected } from "../errors.ts";
import type { World } from "../world.ts";
import { withConnection, type ConnectionFlags } from "../connection/connection-options.ts";
import { checkSource, newPassword, type PasswordSource } from "./new-password.ts";
import { withSession } from "../connection/operator-login.ts";
import { existingUser } from "./read-users.ts";

interface PasswdFlags extends ConnectionFlags, PasswordSource {
  readonly add: boolean;
}

const EXAMPLES = `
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
    .addHelpText("after", EXAMPLES)
    .action(async (name: string, flags: PasswdFlags) => {
      checkSource(flags);
      const password = await withSession(world, flags, async (session) => {
        await existingUser(session, name);
        const fresh = await newPassword(world, name, flags);
        const rules = flags.add ? [`>${fresh}`] : ["resetpass", `>${fresh}`];
        try {
          await session.askOne("ACL", "SETUSER", name, ...rules);
        } catch (error) {
          // Print a generated password if it may have been set, or the user could be locked out.
          const outcome = flags.generate ? outcomeOf(expected(error)) : null;
          if (outcome !== null) printResult(world, { name, password: fresh, flags, outcome });
          throw error;
        }
        return fresh;
      });
      printResult(world, { name, password, flags, outcome: "changed" });
    });
}

/** Null if the change has certainly not happened. */
function outcomeOf({ code, message }: CliError): PasswordResult["outcome"] | null {
  if (code === "unreachable" || message.startsWith("UNKNOWNOUTCOME")) return "unknown";
  return message.startsWith("INCOMPLETE ") ? "changed" : null;
}

interface PasswordResult {
  readonly name: string;
  readonly password: string;
  readonly flags: PasswdFlags;
  readonly outcome: "changed" | "unknown";
}

function printResult(world: World, { name, password, flags, outcome }: PasswordResult): void {
  const shown = flags.generate ? { password } : {};
  if (flags.json) {
    world.print(JSON.stringify({ name, outcome, ...shown }));
    return;
  }
  if (flags.generate) {
    const doubt = outcome === "unknown" ? ", if the cluster accepted it" : "";
    world.complain(`The new password of "${name}"${doubt}, shown only once:`);
    world.print(password);
  } else {
    world.print(`password of "${name}" changed`);
  }
}
