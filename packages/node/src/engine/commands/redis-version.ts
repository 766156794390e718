/** The Redis version whose commands and replies this server has: clients choose features by it. */
export const REDIS_VERSION = "7.0.15";

/** What clients may be told in its place (announce-redis-version). Scripts never are: they have to see the same on all nodes. */
export const ANNOUNCED_VERSIONS: readonly string[] = [REDIS_VERSION, "7.4.0"];
