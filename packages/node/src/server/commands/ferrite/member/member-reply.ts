/** Writes members and membership changes as map replies. */
import type { MemberChange } from "../../../../engine/membership/member-record.ts";
import type { MemberStatus } from "../../../../cluster/replica/members/replicated-members.ts";
import type { Reply } from "../../../../engine/resp/reply.ts";
import { replyFacts } from "../facts-reply.ts";

export function replyMember(reply: Reply, member: MemberStatus): void {
  replyFacts(reply, [
    ["name", member.name],
    ["id", member.id],
    ["role", member.role],
    ["leader", member.isLeader],
    ["connected", member.isConnected],
    ["match_index", member.matchIndex],
    ["peer_address", member.peerAddress],
    ["client_address", member.clientAddress],
    ["tls_address", member.tlsAddress],
    ["priority", member.priority],
    ["version", member.version],
    ["feature_level", member.featureLevel],
  ]);
}

/** Writes the current or last change, or null if there was none. Times are in Unix ms. */
export function replyChange(reply: Reply, change: MemberChange | null): void {
  if (change === null) return reply.nullBulk();
  return replyFacts(reply, [
    ["id", change.id],
    ["kind", change.kind],
    ["name", change.name],
    ["newcomer", change.newcomer],
    ["target_id", change.target],
    ["replaced_id", change.replaces],
    ["learner", change.asLearner],
    ["address", change.address],
    ["phase", change.phase],
    ["reason", change.reason],
    ["started_ms", change.startedMs],
  ]);
}
