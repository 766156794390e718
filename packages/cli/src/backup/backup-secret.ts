/** Reads the passphrase or key of backups from a file, the environment or a prompt, but never from an argument. */
import {
  readNewPasswordFile,
  readPasswordFile,
  readPasswordText,
  promptTwice,
} from "../connection/password-file.ts";
import type { World } from "../world.ts";
import { badArgument } from "../errors.ts";

export const KEY_VARIABLE = "FERRITE_BACKUP_KEY";

export interface KeyFlags {
  readonly keyFile?: string;
}

/** Returns null if encryption was not requested. @throws CliError badArgument */
export async function secretForWriting(
  world: World,
  { keyFile, encrypt }: KeyFlags & { readonly encrypt: boolean },
): Promise<string | null> {
  if (keyFile !== undefined) return await readNewPasswordFile(world, keyFile);
  const given = fromEnvironment(world);
  if (given !== null || !encrypt) return given;
  if (!world.input.isTerminal) {
    throw badArgument(
      "there is no terminal to prompt for a passphrase: supply it with --key-file or in " +
        KEY_VARIABLE,
    );
  }
  return await promptTwice(world, "Passphrase for the backup: ", "passphrase");
}

export interface Protection {
  readonly secret: string | null;
  readonly allowPlaintext: boolean;
}

/** Call before anything is written. @throws CliError badArgument, which also ends a schedule */
export function refusePlaintext(
  { secret, allowPlaintext }: Protection,
  isEncryptedAtRest: boolean,
): void {
  if (!isEncryptedAtRest || secret !== null || allowPlaintext) return;
  throw badArgument(
    "the cluster is encrypted at rest, but the backup would be plaintext: supply a key with " +
      `--key-file, --encrypt or ${KEY_VARIABLE}, or pass --allow-plaintext`,
  );
}

/** The secrets in the key files or, if there are no files, the one in the environment. */
export async function givenSecrets(
  world: World,
  keyFiles: readonly string[],
): Promise<readonly string[]> {
  const given = keyFiles.length === 0 ? fromEnvironment(world) : null;
  const secrets = given === null ? [] : [given];
  for (const file of keyFiles) secrets.push((await readPasswordFile(world, file)).text);
  return secrets;
}

/** Returns null if there is no terminal to prompt on. */
export async function askedSecret(world: World, name: string): Promise<string | null> {
  return world.input.isTerminal ? await world.input.readHidden(`Passphrase of ${name}: `) : null;
}

function fromEnvironment(world: World): string | null {
  const text = world.environment[KEY_VARIABLE] ?? "";
  return text === "" ? null : readPasswordText(text, KEY_VARIABLE).text;
}
