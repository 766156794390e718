/**
 * Caches, for all connections of a run, secrets that can be read only once: from a prompt, standard input or a pipe
 * such as `<(command)`. A regular file is read again for each connection, because an agent may rotate it.
 */
import { stat } from "node:fs/promises";
import type { World } from "../world.ts";
import { STANDARD_INPUT } from "./password-file.ts";

const byRun = new WeakMap<World["process"], Map<string, Promise<unknown>>>();

/** `what` is the cache key. It must be distinct, so that a passphrase is never sent as a password. */
export function givenOnce<T>(world: World, what: string, get: () => Promise<T>): Promise<T> {
  const given = byRun.get(world.process) ?? new Map<string, Promise<unknown>>();
  byRun.set(world.process, given);
  if (!given.has(what)) given.set(what, get());
  return given.get(what) as Promise<T>;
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
