/** The sections of INFO in Redis's order. Ferrite's own sections come just before Keyspace. */
import { BUILT_IN_MODULES } from "../../built-in-modules.ts";
import { presentsCluster, type Parties } from "../../presentation.ts";
import type { ServerView } from "../../server-view.ts";
import { keyspaceLines, tieringLines } from "./info-keyspace.ts";
import type { Format, InfoLine } from "./printed-section.ts";
import { memoryLines } from "./info-memory.ts";
import { persistenceLines } from "./info-persistence.ts";
import { replicationLines } from "./info-replication.ts";
import { serverLines } from "./info-server.ts";
import { quotaLines, userLines } from "./info-tenants.ts";
import { statisticsLines } from "./info-statistics.ts";
import type { CredentialHealth } from "../../../../platform/tls/live-credentials.ts";
import { certificateDaysLeft } from "../../../../engine/commands/certificate-days.ts";

/** INFO clients */
function clientLines(server: ServerView): readonly InfoLine[] {
  let blocked = 0;
  let inputBytesMax = 0;
  let outputBytesMax = 0;
  for (const client of server.clients()) {
    if (client.isBlocked) blocked++;
    inputBytesMax = Math.max(inputBytesMax, client.queryBufferBytes());
    outputBytesMax = Math.max(outputBytesMax, client.outputBufferBytes());
  }
  return [
    ["connected_clients", server.clientCount],
    ["cluster_connections", 0],
    ["maxclients", server.settings.get("maxclients") ?? 0],
    ["maxclients_reserved", server.settings.get("maxclients-reserved") ?? 0],
    ["reserved_clients", server.reservedClientCount],
    ["client_recent_max_input_buffer", inputBytesMax],
    ["client_recent_max_output_buffer", outputBytesMax],
    ["blocked_clients", blocked],
    ["tracking_clients", server.tracking.clients.size],
    ["clients_in_timeout_table", 0],
    ["total_blocking_keys", server.replica.awaitedKeyCount()],
    ["tls_connected_clients", server.tls.connectedClients],
  ];
}

/** INFO commandstats */
function commandLines({ statistics }: ServerView): readonly InfoLine[] {
  return statistics.commands().map((one) => {
    const microseconds = Math.round(one.microseconds);
    const perCall = (one.calls === 0 ? 0 : one.microseconds / one.calls).toFixed(2);
    const calls = `calls=${one.calls},usec=${microseconds},usec_per_call=${perCall}`;
    const refused = `rejected_calls=${one.rejectedCalls},failed_calls=${one.failedCalls}`;
    return [`cmdstat_${one.name}`, `${calls},${refused}`];
  });
}

/** INFO errorstats. Scripts can choose error codes, so INFO's separators are replaced by "_", as in Redis. */
function errorLines({ statistics }: ServerView): readonly InfoLine[] {
  return statistics
    .errors()
    .map(([code, count]) => [`errorstat_${code.replaceAll(/[#:]/g, "_")}`, `count=${count}`]);
}

function latencyLines({ settings, statistics }: ServerView): readonly InfoLine[] {
  const percentiles = settings.get("latency-tracking-info-percentiles") ?? "";
  const percents = percentiles.split(" ").filter((text) => text !== "");
  return statistics.commands().flatMap(({ name, latency }) => {
    if (latency === null || percents.length === 0) return [];
    const parts = percents.map((text) => `p${text}=${latency.percentile(Number(text)).toFixed(3)}`);
    return [[`latency_percentiles_usec_${name}`, parts.join(",")] as const];
  });
}

/** INFO cpu */
function processorLines({ process }: ServerView): readonly InfoLine[] {
  const { user, system } = process.cpuMicroseconds();
  return [
    ["used_cpu_sys", (system / 1e6).toFixed(6)],
    ["used_cpu_user", (user / 1e6).toFixed(6)],
    ["used_cpu_sys_children", "0.000000"],
    ["used_cpu_user_children", "0.000000"],
  ];
}

/** INFO hotkeys. As in Redis, the section is empty while there are no results. */
function hotKeysLines({ watch }: ServerView): readonly InfoLine[] {
  const { isActive, overheadMs } = watch.hotKeys;
  if (overheadMs === null) return [];
  return [
    ["hotkeys-tracking-active", Number(isActive)],
    ["hotkeys-cmd-cpu-time", Math.floor(overheadMs)],
  ];
}

/** INFO modules */
function moduleLines(): readonly InfoLine[] {
  return BUILT_IN_MODULES.map(([name, version]) => [
    "module",
    `name=${name},ver=${version},api=1,filters=0,usedby=[],using=[],options=[]`,
  ]);
}

/** INFO raft */
function raftLines({ replica }: ServerView): readonly InfoLine[] {
  const members = replica.members();
  const silenceMs = replica.leaderSilenceMs();
  return [
    ["raft_group_id", 0],
    ["raft_cluster_id", replica.clusterId],
    ["raft_node_id", replica.nodeId],
    ["raft_node_name", replica.nodeName],
    ["raft_role", replica.role()],
    ["raft_term", replica.term()],
    ["raft_leader_id", replica.leaderId() ?? ""],
    ["raft_leader_name", members.find((member) => member.isLeader)?.name ?? ""],
    ["raft_leader_silence_ms", Number.isFinite(silenceMs) ? Math.round(silenceMs) : -1],
    ["raft_commit_index", replica.commitIndex()],
    ["raft_applied_index", replica.appliedIndex()],
    ["raft_first_index", replica.firstIndex()],
    ["raft_last_index", replica.lastIndex()],
    ["raft_snapshot_index", replica.snapshotIndex()],
    ["raft_snapshot_bytes_sent", replica.snapshotBytesSent()],
    ["raft_log_bytes_read", replica.logBytesRead()],
    ["raft_log_bytes", replica.logBytes()],
    ["raft_members", members.length],
    ["raft_members_connected", members.filter((member) => member.connected).length],
    ["raft_writable", replica.writeRefusal() === null ? 1 : 0],
  ];
}

/** INFO security: users, logins, denials and the audit log of this node. */
function securityLines({ access }: ServerView): readonly InfoLine[] {
  return access.facts();
}

export interface InfoSection<Source = ServerView> extends Format {
  /** The lower-case name by which clients request the section. */
  readonly name: string;
  /** Whether INFO without arguments prints it. */
  readonly isDefault: boolean;
  readonly lines: (source: Source) => readonly InfoLine[];
}

export function infoSections(parties: Parties): readonly InfoSection[] {
  return [
    section("Server", () => serverLines(parties)),
    section("Clients", clientLines),
    section("Memory", memoryLines),
    section("Persistence", persistenceLines),
    section("Stats", statisticsLines),
    section("Replication", () => replicationLines(parties)),
    section("CPU", processorLines),
    section("Hotkeys", hotKeysLines),
    section("Modules", moduleLines),
    { ...section("Commandstats", commandLines), isDefault: false },
    { ...section("Errorstats", errorLines), encoding: "latin1" },
    { ...section("Latencystats", latencyLines), isDefault: false },
    section("Cluster", () => [["cluster_enabled", Number(presentsCluster(parties))]]),
    section("Raft", raftLines),
    section("Tiering", tieringLines),
    section("Security", securityLines),
    section("Certificates", certificateLines),
    { ...section("Userstats", () => userLines(parties)), isDefault: false },
    { ...section("Quotas", () => quotaLines(parties)), isDefault: false },
    section("Keyspace", keyspaceLines),
  ];
}

export function section<Source>(
  title: string,
  lines: InfoSection<Source>["lines"],
): InfoSection<Source> {
  return { name: title.toLowerCase(), title, isDefault: true, encoding: "utf8", lines };
}

const SECOND_MS = 1000;

function certificateLines(server: ServerView): readonly InfoLine[] {
  const nowMs = server.nowMs();
  return server.certificates.health().flatMap((health) => linesOf(health, nowMs));
}

/** The INFO certificates lines of one certificate. Times are Unix seconds or -1, as Redis monitoring tools expect. */
function linesOf(health: CredentialHealth, nowMs: number): readonly InfoLine[] {
  const { use, refused, reloads } = health;
  const field = (name: string, value: string | number): InfoLine => [`tls_${use}_${name}`, value];
  return [
    field("subject", oneLine(health.subject)),
    field("serial", health.serial),
    field("fingerprint", health.fingerprint),
    field("valid_until", seconds(health.validUntilMs)),
    field("days_left", certificateDaysLeft(health.validUntilMs, nowMs)),
    field("authorities", health.authoritiesUntilMs.length),
    field("authority_valid_until", seconds(health.authoritiesUntilMs[0] ?? null)),
    field("revocation_lists", health.listsUntilMs.length),
    field("revocation_list_next_update", seconds(health.listsUntilMs[0] ?? null)),
    field("generation", health.generation),
    field("reloads", reloads.changed),
    field("reloads_refused", reloads.refused),
    field("refused_since", seconds(refused?.sinceMs ?? null)),
    field("last_reload_error", oneLine(refused?.text ?? "")),
    field("warnings", health.warnings.length),
  ];
}

function seconds(ms: number | null): number {
  return ms === null ? -1 : Math.floor(ms / SECOND_MS);
}

/** Names in certificates are untrusted and must not inject lines into INFO. */
function oneLine(text: string): string {
  return text.replace(/[\r\n\0]+/g, " ");
}
