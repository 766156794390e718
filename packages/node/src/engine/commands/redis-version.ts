import {
  REDIS_7_0,
  REDIS_7_2,
  REDIS_7_4,
  REDIS_8_0,
  REDIS_8_2,
  REDIS_8_4,
  REDIS_8_6,
} from "../resp/redis-versions.ts";

/** The Redis version whose replies this server gives by default. Clients choose features by it. */
export const REDIS_VERSION = "7.0.15";

/** The values of `announce-redis-version`, with their numbers. */
export const ANNOUNCED_VERSIONS: ReadonlyMap<string, number> = new Map(
  [REDIS_7_0, REDIS_7_2, REDIS_7_4, REDIS_8_0, REDIS_8_2, REDIS_8_4, REDIS_8_6].map((version) => [
    versionText(version),
    version,
  ]),
);

export function versionText(version: number): string {
  return version === REDIS_7_0 ? REDIS_VERSION : `${Math.floor(version / 100)}.${version % 100}.0`;
}
