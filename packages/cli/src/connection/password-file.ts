/** Passwords and passphrases from files and standard input: one line of text. */
import {
  readFileBytes,
  readNewSecret,
  readSecret,
  secretOf,
  TextFileError,
  type Secret,
} from "@ferrite/node/text-files";
import { CliError } from "../errors.ts";
import type { World } from "../world.ts";

/** Longer than any password, so that a wrong file is rejected before it is sent anywhere. */
const PASSWORD_BYTES_MAX = 4096;
/** The file name that means standard input. */
export const STANDARD_INPUT = "-";

/** Reads an existing password or passphrase exactly as it is. @throws CliError badArgument */
export function readPasswordFile(world: World, file: string): Promise<Secret> {
  return read(world, file, readSecret);
}

/** Reads a new password or passphrase, and rejects contents that are probably unintended. @throws CliError badArgument */
export function readNewPasswordFile(world: World, file: string): Promise<string> {
  return read(world, file, readNewSecret);
}

/** Reads a password from the value of an environment variable. @throws CliError badArgument */
export function readPasswordText(text: string, variable: string): Secret {
  try {
    return secretOf(text, variable);
  } catch (error) {
    throw toCliError(error);
  }
}

async function read<T>(
  world: World,
  file: string,
  take: (bytes: Buffer, name: string) => T,
): Promise<T> {
  try {
    if (file === STANDARD_INPUT) return take(await inputBytes(world), "standard input");
    const options = { bytesMax: PASSWORD_BYTES_MAX, acceptsPipe: true };
    return take((await readFileBytes(file, options)).bytes, file);
  } catch (error) {
    throw toCliError(error);
  }
}

function toCliError(error: unknown): unknown {
  if (!(error instanceof TextFileError)) return error;
  return new CliError("badArgument", error.message, { cause: error });
}

async function inputBytes(world: World): Promise<Buffer> {
  const bytes = await world.input.readAll();
  if (bytes.length <= PASSWORD_BYTES_MAX) return bytes;
  throw new CliError(
    "badArgument",
    `standard input contains more than ${PASSWORD_BYTES_MAX} bytes, which is too long for a ` +
      "password",
  );
}
