/** Redis version numbers, which determine the contents of an exported RDB file. */
import { OLDEST_REDIS } from "@ferrite/node/rdb";
import { InvalidArgumentError } from "commander";

/** major * 100 + minor, so 704 is 7.4. */
export type RedisVersion = number;

/** A file that needs a newer version gets a hint about `--for`. */
export const WIDESPREAD_REDIS: RedisVersion = 700;

/** Parses the value of `--for`. */
export function redisVersion(text: string): RedisVersion {
  const [, major, minor = "0"] = /^(\d{1,2})(?:\.(\d{1,2}))?(?:\.\d+)?$/u.exec(text) ?? [];
  const version = Number(major) * 100 + Number(minor);
  if (version >= OLDEST_REDIS) return version;
  throw new InvalidArgumentError("It must be a Redis version of 5.0 or later, such as 7.2.");
}

export function versionText(version: RedisVersion): string {
  return `${Math.floor(version / 100)}.${version % 100}`;
}
