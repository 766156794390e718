/**
 * What a person gives once for all connections of a run: by typing, on standard input, or through a pipe, as `<(command)` of a shell makes
 * one. A file is read anew for each, as an agent may renew it.
 */
import { stat } from "node:fs/promises";
import type { World } from "../world.ts";
import { STANDARD_INPUT } from "./password-file.ts";

const byRun = new WeakMap<World["process"], Map<string, Promise<unknown>>>();

/** `what` tells it from all else that is given: a passphrase must not be sent for a password. */
export function givenOnce<T>(world: World, what: string, get: () => Promise<T>): Promise<T> {
  const given = byRun.get(world.process) ?? new Map<string, Promise<unknown>>();
  byRun.set(world.process, given);
  if (!given.has(what)) given.set(what, get());
  return given.get(what) as Promise<T>;
}

/** It was wrong. */
export function forgetGiven(world: World, what: string): void {
  byRun.get(world.process)?.delete(what);
}

/** What `read` makes of the path that an option names. */
export async function readOrRemember<T>(
  world: World,
  { setting, path }: { readonly setting: string; readonly path: string },
  read: () => Promise<T>,
): Promise<T> {
  // What is wrong with a path is told by `read`.
  const facts = path === STANDARD_INPUT ? null : await stat(path).catch(() => null);
  const isOnce = path === STANDARD_INPUT || facts?.isFile() === false;
  return await (isOnce ? givenOnce(world, `${setting} ${path}`, read) : read());
}
