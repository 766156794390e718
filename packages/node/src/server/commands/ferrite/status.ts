import type { AtRestStatus } from "../../../security/encryption-at-rest/at-rest-view.ts";
import { edge, type EdgeContext } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import type { CredentialHealth } from "../../../platform/tls/live-credentials.ts";
import type { GossipRow } from "../../../cluster/replica/members/gossip-view.ts";
import type { MemberHealth } from "../../../cluster/replica/members/liveness-view.ts";
import type { MemberView } from "../../../cluster/replica/replica-view.ts";
import type { Reply } from "../../../engine/resp/reply.ts";
import { replyFacts, type Fact } from "./facts-reply.ts";
import { certificateDaysLeft } from "../../../engine/commands/certificate-days.ts";

/** FERRITE.STATUS */
export const ferriteStatus: EdgeCommand = edge("ferrite.status", "ferrite", {
  summary: "Returns information about this node and the members of its cluster",
  complexity: "O(N) where N is the number of members",
  since: "0.1.0",
  arity: 1,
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
  const facts: readonly Fact[] = [
    ["name", replica.nodeName],
    ["id", replica.nodeId],
    ["cluster_id", replica.clusterId],
    ["version", server.ferriteVersion],
    ["feature_level", replica.membership.featureLevel()],
    ["role", replica.role()],
    ["term", replica.term()],
    ["leader_id", replica.leaderId()],
    ["leader_name", members.find((member) => member.isLeader)?.name ?? null],
    ["leader_silence_ms", wholeMs(replica.leaderSilenceMs())],
    ["acl_staleness_ms", wholeMs(replica.aclStalenessMs())],
    ["write_refusal", replica.writeRefusal()],
    ["disk_stalled_ms", stalledMs === null ? null : Math.round(stalledMs)],
    ["disk_stalls", stalls],
    ["disk_damages", damages],
    ["disk_missing_up_to", missingUpTo === null ? null : missingUpTo.index],
    ["commit_index", replica.commitIndex()],
    ["applied_index", replica.appliedIndex()],
    ["last_index", replica.lastIndex()],
    ["first_index", replica.firstIndex()],
    ["snapshot_index", replica.snapshotIndex()],
    ["log_bytes", replica.logBytes()],
    ["keys", replica.keyspace.size],
    ["at_rest", atRestWord(server.atRest.status())],
    ["gossip_problem", replica.gossip.problem],
    ...shardFacts(server),
  ];
  replyFacts(reply, facts, 2);
  reply.bulkText("members");
  reply.array(members.length);
  const heard = new Map(replica.gossip.rows().map((row) => [row.id, row]));
  for (const member of members) {
    replyMember(reply, member, {
      heard: heard.get(member.id),
      health: member.isSelf ? "alive" : replica.liveness.of(member.id).health,
    });
  }
  const certificates = server.certificates.health();
  reply.bulkText("certificates");
  reply.array(certificates.length);
  for (const health of certificates) replyCertificate(reply, health, server.nowMs());
}

/** Returns no fields in an unsharded cluster. The shard ID is null until the node's group has joined. */
function shardFacts({ shards, replica }: EdgeContext["server"]): Fact[] {
  const { record } = shards.slots;
  if (record === null && shards.problem === null) return [];
  return [
    ["shard_id", record?.id ?? null],
    ["shard_problem", shards.problem],
    ["shards_behind", shards.shardsBehind.map(String)],
    ["move_problem", shards.moveProblem],
    ["data_bytes", replica.keyspace.dataBytes],
  ];
}

/** Times are Unix ms. */
function replyCertificate(reply: Reply, health: CredentialHealth, nowMs: number): void {
  const [authorityUntilMs] = health.authoritiesUntilMs;
  const [listUntilMs] = health.listsUntilMs;
  const facts: readonly (readonly [string, string | number | null])[] = [
    ["use", health.use],
    ["subject", health.subject],
    ["serial", health.serial],
    ["fingerprint", health.fingerprint],
    ["valid_until_ms", health.validUntilMs],
    ["days_left", certificateDaysLeft(health.validUntilMs, nowMs)],
    ["ends_soon", health.endsSoon ? 1 : 0],
    ["authority_valid_until_ms", authorityUntilMs ?? null],
    ["revocation_list_next_update_ms", listUntilMs ?? null],
    ["generation", health.generation],
    ["refused", health.refused?.text ?? null],
    ["refused_since_ms", health.refused?.sinceMs ?? null],
  ];
  reply.map(facts.length + 1);
  for (const [name, value] of facts) replyFact(reply, name, value);
  reply.bulkText("warnings");
  reply.array(health.warnings.length);
  for (const warning of health.warnings) reply.bulkText(warning);
}

function atRestWord({ enabled, isRewriting, plain, outdated }: AtRestStatus): string {
  if (!enabled) return "plain";
  return isRewriting ? `rewriting, ${plain.bytes + outdated.bytes} bytes left` : "encrypted";
}

/** `heard` is the member's gossip state, if any. `health` is the result of this node's pings. */
function replyMember(
  reply: Reply,
  member: MemberView,
  { heard, health }: { readonly heard: GossipRow | undefined; readonly health: MemberHealth },
): void {
  reply.map(16);
  replyFact(reply, "name", member.name);
  replyFact(reply, "id", member.id);
  replyFact(reply, "peer_address", member.peerAddress);
  replyFact(reply, "client_address", member.clientAddress);
  replyFact(reply, "role", member.isLeader ? "leader" : member.learner ? "learner" : "follower");
  replyFlag(reply, "self", member.isSelf);
  replyFlag(reply, "leader", member.isLeader);
  replyFlag(reply, "connected", member.connected);
  replyFact(reply, "match_index", member.matchIndex);
  replyFact(reply, "gossip", heard?.state ?? null);
  const suspectedBy = heard?.suspectedBy ?? [];
  reply.bulkText("suspected_by");
  reply.array(suspectedBy.length);
  for (const name of suspectedBy) reply.bulkText(name);
  replyFact(reply, "health", health);
  replyFact(reply, "region", member.location?.region ?? null);
  replyFlag(reply, "standby", member.standbyLag !== undefined);
  replyFact(reply, "standby_lag_entries", member.standbyLag?.entries ?? null);
  replyFact(reply, "standby_lag_ms", member.standbyLag?.ms ?? null);
}

function replyFact(reply: Reply, name: string, value: string | number | null): void {
  reply.bulkText(name);
  if (value === null) reply.nullBulk();
  else if (typeof value === "number") reply.integer(value);
  else reply.bulkText(value);
}

function replyFlag(reply: Reply, name: string, value: boolean): void {
  reply.bulkText(name);
  reply.boolean(value);
}
