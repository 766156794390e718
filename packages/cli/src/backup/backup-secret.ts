/** What backups are encrypted with: never from the command line. */
import {
  readNewPasswordFile,
  readPasswordFile,
  readPasswordText,
} from "../connection/password-file.ts";
import { CliError } from "../errors.ts";
import type { World } from "../world.ts";

export const KEY_VARIABLE = "FERRITE_BACKUP_KEY";

export interface KeyFlags {
  readonly keyFile?: string;
}

/** Null: nobody has said that it is to be encrypted. @throws CliError badArgument */
export async function secretForWriting(
  world: World,
  { keyFile, encrypt }: KeyFlags & { readonly encrypt: boolean },
): Promise<string | null> {
  if (keyFile !== undefined) return await readNewPasswordFile(world, keyFile);
  const given = fromEnvironment(world);
  if (given !== null || !encrypt) return given;
  if (!world.input.isTerminal) {
    throw new CliError(
      "badArgument",
      "there is no terminal to prompt for a passphrase: supply it with --key-file or in " +
        KEY_VARIABLE,
    );
  }
  const typed = await world.input.readHidden("Passphrase for the backup: ");
  if (typed === "") throw new CliError("badArgument", "the passphrase is empty");
  if ((await world.input.readHidden("Type it again: ")) === typed) return typed;
  throw new CliError("badArgument", "the passphrases do not match");
}

/** Those of the files; without files that of the environment. */
export async function givenSecrets(
  world: World,
  keyFiles: readonly string[],
): Promise<readonly string[]> {
  const given = keyFiles.length === 0 ? fromEnvironment(world) : null;
  const secrets = given === null ? [] : [given];
  for (const file of keyFiles) secrets.push((await readPasswordFile(world, file)).text);
  return secrets;
}

/** Null: nobody can be asked. */
export async function askedSecret(world: World, name: string): Promise<string | null> {
  return world.input.isTerminal ? await world.input.readHidden(`Passphrase of ${name}: `) : null;
}

function fromEnvironment(world: World): string | null {
  const text = world.environment[KEY_VARIABLE] ?? "";
  return text === "" ? null : readPasswordText(text, KEY_VARIABLE).text;
}
