import { BASE_LEVEL } from "../../../feature-level.ts";
import type { SinkStatus } from "../../views/audit-log-view.ts";
import type { EdgeCommand, EdgeContext } from "../../command.ts";
import type { Reply } from "../../../resp/reply.ts";
import { replyFacts, type Fact } from "../facts-reply.ts";

/** FERRITE.AUDIT STATUS: the head of the chain, what the cluster has witnessed, and how files and receivers are. */
export const auditStatus: EdgeCommand = {
  kind: "edge",
  name: "ferrite.audit|status",
  summary: "Returns the status of this node's audit log and the anchors of all nodes",
  complexity: "O(N) where N is the number of nodes",
  since: "0.1.0",
  group: "ferrite",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "loading", "stale"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [],
  tips: ["nondeterministic_output"],
  run: runStatus,
};

function runStatus({ reply, server }: EdgeContext): void {
  const status = server.audit.log?.status();
  if (status === undefined) return reply.error("ERR the audit log is disabled on this node");
  const facts: readonly Fact[] = [
    ["enabled", Number(status.enabled)],
    ["node_id", server.replica.nodeId],
    ["chain", status.chain],
    ["sequence", status.head.sequence],
    ["head", status.head.hash],
    ["anchored_sequence", status.anchored?.sequence ?? null],
    ["anchored_head", status.anchored?.hash ?? null],
    ["records", status.records],
    ["dropped", status.dropped],
    ["repeated", status.repeated],
    ["refusal", status.refusal],
  ];
  replyFacts(reply, facts, 2);
  reply.bulkText("anchors");
  reply.array(status.anchors.length);
  for (const [nodeId, { sequence, hash }] of status.anchors) {
    replyFacts(reply, [
      ["node_id", nodeId],
      ["sequence", sequence],
      ["head", hash],
    ]);
  }
  reply.bulkText("sinks");
  reply.array(status.sinks.length);
  for (const sink of status.sinks) replySink(reply, sink);
}

function replySink(reply: Reply, sink: SinkStatus): void {
  const facts: readonly Fact[] = [
    ["name", sink.name],
    ["delivered", sink.delivered],
    ["failures", sink.failures],
    ["dropped", sink.dropped],
    ["queued_records", sink.queuedRecords],
    ["queued_bytes", sink.queuedBytes],
    ["failure", sink.failure],
  ];
  replyFacts(reply, facts);
}
