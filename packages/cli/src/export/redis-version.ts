/** Which Redis reads what stands in an RDB file. */
import { OLDEST_REDIS } from "@ferrite/node/rdb";
import { InvalidArgumentError } from "commander";

/** 704 is 7.4. */
export type RedisVersion = number;

/** What needs a newer one is worth a hint. */
export const WIDESPREAD_REDIS: RedisVersion = 700;

/** For commander. */
export function redisVersion(text: string): RedisVersion {
  const [, major, minor = "0"] = /^(\d{1,2})(?:\.(\d{1,2}))?(?:\.\d+)?$/u.exec(text) ?? [];
  const version = Number(major) * 100 + Number(minor);
  if (version >= OLDEST_REDIS) return version;
  throw new InvalidArgumentError("It must be a Redis version of 5.0 or later, such as 7.2.");
}

export function versionText(version: RedisVersion): string {
  return `${Math.floor(version / 100)}.${version % 100}`;
}
