/** Obtains a user's new password from a file, standard input, a prompt or a generator, but never from an argument. */
import { randomBytes } from "node:crypto";
import { CliError } from "../errors.ts";
import type { World } from "../world.ts";
import { readNewPasswordFile, STANDARD_INPUT } from "../connection/password-file.ts";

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
    throw new CliError(
      "badArgument",
      "--password-file, --stdin and --generate cannot be used together",
    );
  }
  if ((stdin || passwordFile === "-") && loginPasswordFile === "-") {
    throw new CliError("badArgument", "standard input can supply only one of the two passwords");
  }
}

/** @throws CliError badArgument if the password is unusable or there is no terminal to prompt on */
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
    throw new CliError(
      "badArgument",
      "there is no terminal to prompt for the new password: supply it with --password-file or " +
        "--stdin, or --generate one",
    );
  }
  const password = await world.input.readHidden(`New password of ${name}: `);
  if (password === "") throw new CliError("badArgument", "the password is empty");
  if ((await world.input.readHidden("Type it again: ")) === password) return password;
  throw new CliError("badArgument", "the passwords do not match");
}
