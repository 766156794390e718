import { edge } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import type { GossipRow } from "../../../cluster/replica/members/gossip-view.ts";
import type { MemberLiveness } from "../../../cluster/replica/members/liveness-view.ts";
import { replyValue, type ReplyValue } from "../replies.ts";

export const ferriteGossip: EdgeCommand = edge("ferrite.gossip", "ferrite", {
  summary: "Returns the gossip state of each member, including its view of the others",
  complexity: "O(N) where N is the number of members",
  since: "0.1.0",
  flags: ["loading", "stale"],
  tips: ["nondeterministic_output"],
  run({ reply, server }) {
    const { gossip, liveness } = server.replica;
    replyValue(reply, {
      address: gossip.address,
      ping_address: liveness.address,
      problem: gossip.problem,
      neighbours: gossip.neighbours,
      members: gossip.rows().map((row) => factsOf(row, liveness.of(row.id))),
    });
  },
});

/** Every member has the same fields. Fields that it has not reported are null. */
function factsOf(row: GossipRow, { health, responseMs }: MemberLiveness): ReplyValue {
  const { facts } = row;
  const addresses = facts?.addresses ?? null;
  return {
    name: row.name,
    id: row.id,
    self: row.isSelf,
    state: row.state,
    suspected_by: row.suspectedBy,
    health: row.isSelf ? "alive" : health,
    response_us: responseMs === null ? null : Math.round(responseMs * 1000),
    heard_ms_ago: row.heardAgoMs,
    incarnation: row.incarnation,
    role: facts?.role ?? null,
    applied_index: facts?.appliedIndex ?? null,
    clients: facts?.load.clients ?? null,
    operations_per_second: facts?.load.operationsPerSecond ?? null,
    used_bytes: facts?.load.usedBytes ?? null,
    certificate_days_left: facts?.certificateDaysLeft ?? null,
    version: facts?.version ?? null,
    feature_level: facts?.featureLevel ?? null,
    client_address: addresses?.client ?? null,
    tls_address: addresses?.clientTls ?? null,
    peer_address: addresses?.peer ?? null,
    http_address: addresses?.http ?? null,
    gossip_address: row.gossipAddress,
  };
}
