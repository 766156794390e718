/** Suggests a command line that starts the same node on free ports. */
import type { ListenObstacle } from "@ferrite/node";
import { SETTINGS, type FlagValue } from "@ferrite/node/config";
import { typedCommand } from "../terminal/typed-command.ts";
import type { World } from "../world.ts";

/** The configuration file and flags from the command line. */
export interface GivenStart {
  readonly file: string | null;
  readonly flags: readonly FlagValue[];
}

/** Returns null if other ports would not help. */
export function lineWithFreePorts(error: unknown, given: GivenStart, world: World): string | null {
  const obstacles = obstaclesOf(error);
  if (obstacles.length === 0 || obstacles.some(({ freePort }) => freePort === null)) return null;
  const moved = new Set(obstacles.map(({ setting }) => setting));
  const kept = given.flags.filter(({ name }) => !moved.has(name));
  const words = [
    "start",
    ...(given.file === null ? [] : [given.file]),
    ...kept.flatMap(({ name, value }) => [`--${name}`, isSecret(name) ? "..." : value]),
    ...obstacles.flatMap(({ setting, freePort }) => [`--${setting}`, String(freePort)]),
  ];
  return typedCommand(world, words);
}

/** The reasons why a node could not listen, or none for another error. */
export function obstaclesOf(error: unknown): readonly ListenObstacle[] {
  const { code, obstacles = [] } = error as {
    readonly code?: unknown;
    readonly obstacles?: readonly ListenObstacle[];
  };
  return code === "CANNOT_LISTEN" ? obstacles : [];
}

/** An unknown setting counts as secret. */
export function isSecret(settingName: string): boolean {
  const setting = Object.values(SETTINGS).find(({ name }) => name === settingName);
  return setting === undefined || setting.secret === true;
}
