/**
 * What INFO tells a script: only what is the same on all nodes at its place in the log. A script may store it, so that each change of these
 * lines needs a feature level.
 */
import type { ScriptContext } from "../../command.ts";
import { versionText } from "../../redis-version.ts";
import { databaseLines } from "./info-keyspace.ts";
import { section, type InfoSection } from "./info-sections.ts";

export const SECTIONS_IN_SCRIPTS: readonly InfoSection<ScriptContext>[] = [
  section("Server", ({ nowMs, redisVersion, slots }) => [
    ["redis_version", versionText(redisVersion)],
    ["redis_mode", slots?.isSharded === true ? "cluster" : "standalone"],
    ["server_time_usec", Math.floor(nowMs) * 1000],
  ]),
  section("Memory", ({ settings }) => [["maxmemory_policy", settings.maxMemoryPolicy]]),
  // Scripts ask for it to be sure of the newest data. One that only reads may run at a node that is behind.
  section("Replication", ({ isReadOnly }) => (isReadOnly ? [] : [["role", "master"]])),
  section("Cluster", ({ slots }) => [["cluster_enabled", Number(slots?.isSharded === true)]]),
  section("Keyspace", ({ keyspace }) => databaseLines(keyspace, () => 0)),
];
