/** Passwords and passphrases from files and standard input: one line of text. */
import {
  readFileBytes,
  readNewSecret,
  readSecret,
  secretOf,
  TextFileError,
  type Secret,
} from "@ferrite/node/text-files";
import type { World } from "../world.ts";
import { stat } from "node:fs/promises";
import { badArgument } from "../errors.ts";

/**
 * Caches, for all connections of a run, secrets that can be read only once: from a prompt, standard input or a pipe
 * such as `<(command)`. A regular file is read again for each connection, because an agent may rotate it.
 */
const byRun = new WeakMap<World["process"], Map<string, Promise<unknown>>>();

/** `what` is the cache key. It must be distinct, so that a passphrase is never sent as a password. */
export function givenOnce<T>(world: World, what: string, get: () => Promise<T>): Promise<T> {
  return byRun.getOrInsert(world.process, new Map()).getOrInsertComputed(what, get) as Promise<T>;
}

export function wasGiven(world: World, what: string): boolean {
  return byRun.get(world.process)?.has(what) === true;
}

/** Forgets a secret that turned out to be wrong. */
export function forgetGiven(world: World, what: string): void {
  byRun.get(world.process)?.delete(what);
}

/** Calls `read`, and caches its result if the path can be read only once. */
export async function readOrRemember<T>(
  world: World,
  { setting, path }: { readonly setting: string; readonly path: string },
  read: () => Promise<T>,
): Promise<T> {
  // `read` reports any problem with the path.
  const facts = path === STANDARD_INPUT ? null : await stat(path).catch(() => null);
  const isOnce = path === STANDARD_INPUT || facts?.isFile() === false;
  return await (isOnce ? givenOnce(world, `${setting} ${path}`, read) : read());
}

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
  return badArgument(error.message, { cause: error });
}

async function inputBytes(world: World): Promise<Buffer> {
  const bytes = await world.input.readAll();
  if (bytes.length <= PASSWORD_BYTES_MAX) return bytes;
  throw badArgument(
    `standard input contains more than ${PASSWORD_BYTES_MAX} bytes, which is too long for a ` +
      "password",
  );
}

/** Prompts for a new secret and its confirmation. @throws CliError badArgument */
export async function promptTwice(world: World, prompt: string, noun: string): Promise<string> {
  const typed = await world.input.readHidden(prompt);
  if (typed === "") throw badArgument(`the ${noun} is empty`);
  if ((await world.input.readHidden("Type it again: ")) === typed) return typed;
  throw badArgument(`the ${noun}s do not match`);
}
