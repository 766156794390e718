/** Which keys come into the file, and what has to be said of it then. */
import type { StateKey } from "@ferrite/node/backup";
import { OLDEST_REDIS } from "@ferrite/node/rdb";
import type { RedisVersion } from "./redis-version.ts";

export class KeyChoice {
  keys = 0;
  /** The oldest Redis that reads all that was taken. */
  since: RedisVersion = OLDEST_REDIS;
  /** How many were left out, by what TYPE answers. */
  readonly leftOut: Record<string, number> = {};
  readonly #redisMax: RedisVersion;

  constructor(redisMax: RedisVersion | null) {
    this.#redisMax = redisMax ?? Infinity;
  }

  takes({ type, redisSince }: StateKey): boolean {
    if (redisSince === null || redisSince > this.#redisMax) {
      this.leftOut[type] = (this.leftOut[type] ?? 0) + 1;
      return false;
    }
    this.since = Math.max(this.since, redisSince);
    this.keys++;
    return true;
  }
}
