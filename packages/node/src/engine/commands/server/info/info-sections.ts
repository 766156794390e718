/** The sections of INFO in the order Redis prints them, ours last but one. */
import type { ServerView } from "../../views/server-view.ts";
import { certificateLines } from "./info-certificates.ts";
import { clientLines } from "./info-clients.ts";
import { commandLines, errorLines, latencyLines } from "./info-command-statistics.ts";
import { keyspaceLines } from "./info-keyspace.ts";
import { memoryLines } from "./info-memory.ts";
import { persistenceLines } from "./info-persistence.ts";
import { processorLines } from "./info-processor.ts";
import { raftLines } from "./info-raft.ts";
import { replicationLines } from "./info-replication.ts";
import { securityLines } from "./info-security.ts";
import { serverLines } from "./info-server.ts";
import { statisticsLines } from "./info-statistics.ts";
import type { InfoLine } from "./info-line.ts";

export interface InfoSection<Source = ServerView> {
  /** As clients ask for it, lower case. */
  readonly name: string;
  readonly title: string;
  /** Whether INFO without arguments prints it. */
  readonly isDefault: boolean;
  /** "latin1": each character of its lines is a byte. */
  readonly encoding: "utf8" | "latin1";
  readonly lines: (source: Source) => readonly InfoLine[];
}

export const INFO_SECTIONS: readonly InfoSection[] = [
  section("Server", serverLines),
  section("Clients", clientLines),
  section("Memory", memoryLines),
  section("Persistence", persistenceLines),
  section("Stats", statisticsLines),
  section("Replication", replicationLines),
  section("CPU", processorLines),
  section("Modules", () => []),
  { ...section("Commandstats", commandLines), isDefault: false },
  { ...section("Errorstats", errorLines), encoding: "latin1" },
  { ...section("Latencystats", latencyLines), isDefault: false },
  // Without shards, clients must not look for slots and redirections.
  section("Cluster", ({ shards }) => [["cluster_enabled", Number(shards.isSharded)]]),
  section("Raft", raftLines),
  section("Security", securityLines),
  section("Certificates", certificateLines),
  section("Keyspace", keyspaceLines),
];

export function section<Source>(
  title: string,
  lines: InfoSection<Source>["lines"],
): InfoSection<Source> {
  return { name: title.toLowerCase(), title, isDefault: true, encoding: "utf8", lines };
}
