/**
 * INFO for scripts: only the fields that are identical on all nodes at a log position. A script may store the output,
 * so any change to these lines needs a feature level.
 */
import type { ScriptContext } from "../../../../engine/commands/command.ts";
import { REDIS_VERSION } from "../../../../engine/commands/redis-version.ts";
import { databaseLines } from "./info-keyspace.ts";
import { section, type InfoSection } from "./info-sections.ts";

export const SECTIONS_IN_SCRIPTS: readonly InfoSection<ScriptContext>[] = [
  section("Server", ({ nowMs, olderRedis, slots }) => [
    ["redis_version", olderRedis?.version ?? REDIS_VERSION],
    ["redis_mode", slots?.isSharded === true ? "cluster" : "standalone"],
    ["server_time_usec", Math.floor(nowMs) * 1000],
  ]),
  section("Memory", ({ settings }) => [["maxmemory_policy", settings.maxMemoryPolicy]]),
  // Scripts check the role to be sure of current data. A read-only script may run on a lagging node, so it gets none.
  section("Replication", ({ isReadOnly }) => (isReadOnly ? [] : [["role", "master"]])),
  section("Cluster", ({ slots }) => [["cluster_enabled", Number(slots?.isSharded === true)]]),
  section("Keyspace", ({ keyspace }) => databaseLines(keyspace, () => 0)),
];
