import type { AtRestStatus } from "../../../security/encryption-at-rest/at-rest-view.ts";
import { edge, type EdgeContext } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import type { CredentialHealth } from "../../../platform/tls/live-credentials.ts";
import type { GossipRow } from "../../../cluster/replica/members/gossip-view.ts";
import type { MemberView, ReplicaView } from "../../../cluster/replica/replica-view.ts";
import { certificateDaysLeft } from "../../../engine/commands/certificate-days.ts";
import { mapOf, replyValue, type ReplyFields, type ReplyValue } from "../replies.ts";
import type { ServerView } from "../server-view.ts";
import { changeFacts } from "./member/member-change.ts";

export const ferriteStatus: EdgeCommand = edge("ferrite.status", "ferrite", {
  summary: "Returns information about this node and the members of its cluster",
  complexity: "O(N) where N is the number of members",
  since: "0.1.0",
  flags: ["loading", "stale", "fast"],
  categories: ["connection"],
  tips: ["nondeterministic_output"],
  run: runStatus,
});

/** Returns null for an infinite duration, which means that the event never happened. */
function wholeMs(durationMs: number): number | null {
  return Number.isFinite(durationMs) ? Math.floor(durationMs) : null;
}

function runStatus({ reply, server }: EdgeContext): void {
  const { replica } = server;
  const members = replica.members();
  const { stalledMs, stalls, damages, missingUpTo } = replica.disk();
  const heard = new Map(replica.gossip.rows().map((row) => [row.id, row]));
  replyValue(reply, {
    name: replica.nodeName,
    id: replica.nodeId,
    cluster_id: replica.clusterId,
    version: server.ferriteVersion,
    feature_level: replica.membership.featureLevel(),
    role: replica.role(),
    term: replica.term(),
    leader_id: replica.leaderId(),
    leader_name: members.find((member) => member.isLeader)?.name ?? null,
    leader_silence_ms: wholeMs(replica.leaderSilenceMs()),
    acl_staleness_ms: wholeMs(replica.aclStalenessMs()),
    write_refusal: replica.writeRefusal(),
    memory_refusal: memoryProblem(server),
    disk_stalled_ms: stalledMs === null ? null : Math.round(stalledMs),
    disk_stalls: stalls,
    disk_damages: damages,
    disk_missing_up_to: missingUpTo === null ? null : missingUpTo.index,
    commit_index: replica.commitIndex(),
    applied_index: replica.appliedIndex(),
    last_index: replica.lastIndex(),
    first_index: replica.firstIndex(),
    snapshot_index: replica.snapshotIndex(),
    log_bytes: replica.logBytes(),
    keys: replica.keyspace.size,
    at_rest: atRestWord(server.atRest.status()),
    gossip_problem: replica.gossip.problem,
    rejoining: server.checkup.rejoiningNames(),
    ...shardFacts(server),
    members: members.map((member) => memberFacts(member, heard.get(member.id), replica)),
    certificates: server.certificates.health().map((one) => certificateFacts(one, server.nowMs())),
    unfinished_change: unfinishedChange(server),
  });
}

/** Why writes that need memory fail, or null. Every user may ask, so the text names no quota. */
export function memoryProblem(
  server: Pick<ServerView, "replica" | "memoryRefusal">,
): string | null {
  const { quotas } = server.replica.settings;
  const nowMs = server.replica.logicalNowMs();
  const byQuota = quotas.all.some((quota) => quotas.refusesWrites(quota, nowMs));
  return server.memoryRefusal() ?? (byQuota ? "OOM a memory quota is full" : null);
}

/** The fields of FERRITE.MEMBER LIST that describe the progress of the running change, or null if none is running. */
function unfinishedChange({ replica: { membership }, checkup }: EdgeContext["server"]) {
  const change = membership.change();
  if (change === null || ["done", "refused", "cancelled"].includes(change.phase)) return null;
  const target = membership.all().filter(({ id }) => id === change.target);
  const name = change.newcomer ?? change.name;
  return {
    goal_index: membership.goalIndex(),
    members: target.map(({ id, matchIndex }) => ({ id, match_index: matchIndex })),
    change: changeFacts(change),
    link_problems: mapOf([[name, checkup.linkProblemOf(name) ?? undefined]]),
  };
}

/** Returns no fields in an unsharded cluster. The shard ID is null until the node's group has joined. */
function shardFacts({ shards, replica }: EdgeContext["server"]): ReplyFields {
  const { record } = shards.slots;
  if (record === null && shards.problem === null) return {};
  return {
    shard_id: record?.id ?? null,
    shard_problem: shards.problem,
    shards_behind: shards.shardsBehind.map(String),
    move_problem: shards.moveProblem,
    data_bytes: replica.keyspace.dataBytes,
  };
}

/** Times are Unix ms. */
function certificateFacts(health: CredentialHealth, nowMs: number): ReplyValue {
  return {
    use: health.use,
    subject: health.subject,
    serial: health.serial,
    fingerprint: health.fingerprint,
    valid_until_ms: health.validUntilMs,
    days_left: certificateDaysLeft(health.validUntilMs, nowMs),
    ends_soon: health.endsSoon ? 1 : 0,
    authority_valid_until_ms: health.authoritiesUntilMs[0] ?? null,
    revocation_list_next_update_ms: health.listsUntilMs[0] ?? null,
    generation: health.generation,
    refused: health.refused?.text ?? null,
    refused_since_ms: health.refused?.sinceMs ?? null,
    warnings: health.warnings,
  };
}

function atRestWord({ enabled, isRewriting, plain, outdated }: AtRestStatus): string {
  if (!enabled) return "plain";
  return isRewriting ? `rewriting, ${plain.bytes + outdated.bytes} bytes left` : "encrypted";
}

/** `heard` is the member's gossip state, if any. */
function memberFacts(
  member: MemberView,
  heard: GossipRow | undefined,
  { liveness, membership }: ReplicaView,
): ReplyValue {
  return {
    name: member.name,
    id: member.id,
    peer_address: member.peerAddress,
    client_address: member.clientAddress,
    tls_address: membership.all().find(({ id }) => id === member.id)?.tlsAddress ?? null,
    role: member.isLeader ? "leader" : member.learner ? "learner" : "follower",
    self: member.isSelf,
    leader: member.isLeader,
    connected: member.connected,
    match_index: member.matchIndex,
    gossip: heard?.state ?? null,
    suspected_by: heard?.suspectedBy ?? [],
    health: member.isSelf ? "alive" : liveness.of(member.id).health,
    region: member.location?.region ?? null,
    standby: member.standbyLag !== undefined,
    standby_lag_entries: member.standbyLag?.entries ?? null,
    standby_lag_ms: member.standbyLag?.ms ?? null,
  };
}
