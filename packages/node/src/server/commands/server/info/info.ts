/** INFO, on a client port, on a Sentinel port and in scripts. */
import { NameSet } from "../../../../engine/commands/registry/name-map.ts";
import { edge, type EdgeContext } from "../../edge-command.ts";
import type { EdgeCommand, ScriptContext } from "../../../../engine/commands/command.ts";
import type { Parties } from "../../presentation.ts";
import { infoSections, section, type InfoSection } from "./info-sections.ts";
import { PrintedSection } from "./printed-section.ts";
import type { SentinelView } from "../../../../security/client/client-view.ts";
import { serverLines } from "./info-server.ts";
import { REDIS_VERSION } from "../../../../engine/commands/redis-version.ts";
import { databaseLines } from "./info-keyspace.ts";

function sentinelSections(parties: Parties, sentinel: SentinelView): readonly InfoSection[] {
  return [
    section("Server", () => serverLines(parties)),
    section("Sentinel", () => [
      ["sentinel_masters", 1],
      ["sentinel_tilt", 0],
      ["master0", sentinel.masterSummary()],
    ]),
  ];
}

/**
 * INFO for scripts: only the fields that are identical on all nodes at a log position. A script may store the output,
 * so any change to these lines needs a feature level.
 */
const SECTIONS_IN_SCRIPTS: readonly InfoSection<ScriptContext>[] = [
  section("Server", (context) => [
    ["redis_version", context.olderRedis?.version ?? REDIS_VERSION],
    ["redis_mode", context.slots?.isSharded === true ? "cluster" : "standalone"],
    ["server_time_usec", context.nowMicroseconds()],
  ]),
  section("Memory", ({ settings }) => [["maxmemory_policy", settings.maxMemoryPolicy]]),
  // Scripts check the role to be sure of current data. A read-only script may run on a lagging node, so it gets none.
  section("Replication", ({ isReadOnly }) => (isReadOnly ? [] : [["role", "master"]])),
  section("Cluster", ({ slots }) => [["cluster_enabled", Number(slots?.isSharded === true)]]),
  section("Keyspace", ({ keyspace, featureLevel }) =>
    databaseLines(keyspace, () => 0, featureLevel),
  ),
];

const printedSections = new Map<string, PrintedSection>();

export const info: EdgeCommand = edge("info", "server", {
  summary: "Returns server information and statistics",
  differs:
    "adds fields for Raft, certificates and users; fields for forks, replication buffers and " +
    "defragmentation are 0. Scripts see only the fields that are identical on all nodes",
  since: "1.0.0",
  flags: ["loading", "stale"],
  categories: ["dangerous"],
  syntax: "[section...]",
  history: [["7.0.0", "Accepts multiple sections."]],
  tips: ["nondeterministic_output", "request_policy:all_shards", "response_policy:special"],
  skipsAudit: true,
  run: (context) => {
    const { sentinel } = context.client;
    const sections =
      sentinel === null ? infoSections(context) : sentinelSections(context, sentinel);
    answer(context, sections, context.server);
  },
  runInScript: (context) => answer(context, SECTIONS_IN_SCRIPTS, context),
});

function answer<Source>(
  { argv, reply }: Pick<EdgeContext, "argv" | "reply">,
  sections: readonly InfoSection<Source>[],
  source: Source,
): void {
  const parts = sections.filter(chosenSections(argv)).map((section) => {
    const printed = printedSections.getOrInsertComputed(
      section.name,
      () => new PrintedSection(section),
    );
    return printed.print(section.lines(source));
  });
  // The first section has no empty line before it.
  reply.verbatim("txt", Buffer.concat(parts).subarray(2));
}

/** Sections are printed in their own order, each once, whatever the order they were asked for in. */
function chosenSections(
  argv: EdgeContext["argv"],
): (section: Pick<InfoSection, "name" | "isDefault">) => boolean {
  if (argv.count === 1) return (section) => section.isDefault;
  const names = new NameSet();
  for (let index = 1; index < argv.count; index++) names.add(argv.latin1(index).toLowerCase());
  if (names.has("all") || names.has("everything")) return () => true;
  return (section) => names.has(section.name) || (names.has("default") && section.isDefault);
}
