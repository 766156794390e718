/** FERRITE.AUDIT and its subcommands. */
import { container } from "../../../../engine/commands/builders.ts";
import { edge } from "../../edge-command.ts";
import type { ContainerCommand, EdgeCommand } from "../../../../engine/commands/command.ts";
import { SYNTAX_ERROR } from "../../../../engine/commands/error-texts.ts";
import type { SinkStatus } from "../../../../security/audit/audit-log-view.ts";
import { staysBlocked } from "../../../../security/client/client-view.ts";
import { COUNT_DEFAULT, COUNT_RANGE, readCount, replyPage, SEQUENCE_RANGE } from "./audit-page.ts";
import { replyValue, type ReplyValue } from "../../replies.ts";
import { helpCommand } from "../../../../engine/commands/registry/help.ts";

const FACTS = {
  group: "ferrite",
  since: "0.1.0",
  flags: ["admin", "noscript", "loading", "stale"],
  tips: ["nondeterministic_output"],
  skipsAudit: true,
  complexity: "O(N) where N is the number of records returned",
} as const;

const auditStatus: EdgeCommand = edge("ferrite.audit|status", FACTS, {
  summary: "Returns the status of this node's audit log and the anchors of all nodes",
  complexity: "O(N) where N is the number of nodes",
  run({ reply, server }) {
    const status = server.audit.log?.status();
    if (status === undefined) return reply.error("ERR the audit log is disabled on this node");
    replyValue(reply, {
      enabled: Number(status.enabled),
      node_id: server.replica.nodeId,
      chain: status.chain,
      sequence: status.head.sequence,
      head: status.head.hash,
      anchored_sequence: status.anchored?.sequence ?? null,
      anchored_head: status.anchored?.hash ?? null,
      records: status.records,
      dropped: status.dropped,
      repeated: status.repeated,
      refusal: status.refusal,
      anchors: status.anchors.map(([id, { sequence, hash }]) => ({
        node_id: id,
        sequence,
        head: hash,
      })),
      sinks: status.sinks.map(sinkFacts),
    });
  },
});

function sinkFacts(sink: SinkStatus): ReplyValue {
  return {
    name: sink.name,
    delivered: sink.delivered,
    failures: sink.failures,
    dropped: sink.dropped,
    queued_records: sink.queuedRecords,
    queued_bytes: sink.queuedBytes,
    failure: sink.failure,
  };
}

/** FERRITE.AUDIT RECENT count: newest first. */
const auditRecent: EdgeCommand = edge("ferrite.audit|recent", FACTS, {
  answersLater: true,
  summary: "Returns the most recent audit records",
  syntax: "count:integer",
  run(context) {
    const count = readCount(context, 2, COUNT_RANGE);
    if (count === null) return;
    replyPage(context, (log, done) => log.newest(count, done));
  },
});

/** FERRITE.AUDIT SINCE sequence [COUNT count]: oldest first. */
const auditSince: EdgeCommand = edge("ferrite.audit|since", FACTS, {
  answersLater: true,
  summary: "Returns the audit records after a sequence number",
  syntax: "sequence:integer [COUNT count:integer]",
  run(context) {
    const { argv, reply } = context;
    const hasCount = argv.count === 5 && argv.isWord(3, "COUNT");
    if (argv.count !== 3 && !hasCount) return reply.error(SYNTAX_ERROR);
    const after = readCount(context, 2, SEQUENCE_RANGE);
    if (after === null) return undefined;
    const count = hasCount ? readCount(context, 4, COUNT_RANGE) : COUNT_DEFAULT;
    if (count === null) return undefined;
    return replyPage(context, (log, done) => log.since(after, count, done));
  },
});

const TIMEOUT_MS_DEFAULT = 30_000;
const TIMEOUT_RANGE = { min: 1, max: 300_000 } as const;

/**
 * FERRITE.AUDIT FOLLOW sequence [timeout-ms]: like SINCE, but waits until there is a record. The client repeats it
 * with the sequence of the last record it received, so a broken connection loses no record.
 */
const auditFollow: EdgeCommand = edge("ferrite.audit|follow", FACTS, {
  answersLater: true,
  summary: "Blocks until there are audit records after a sequence number",
  flags: ["admin", "noscript", "blocking", "loading", "stale"],
  syntax: "sequence:integer [timeout-ms:integer]",
  // Each call would create a record for the next call to return.
  skipsAudit: true,
  run(context) {
    const { argv, reply } = context;
    if (argv.count > 4)
      return reply.error("ERR wrong number of arguments for 'ferrite.audit|follow' command");
    const after = readCount(context, 2, SEQUENCE_RANGE);
    if (after === null) return undefined;
    const timeoutMs = argv.count === 4 ? readCount(context, 3, TIMEOUT_RANGE) : TIMEOUT_MS_DEFAULT;
    if (timeoutMs === null) return undefined;
    return replyPage(
      context,
      (log, done) => log.follow({ after, count: COUNT_DEFAULT, timeoutMs }, done),
      staysBlocked,
    );
  },
});

const auditHelp: EdgeCommand = helpCommand("ferrite.audit", { group: "ferrite", since: "0.1.0" }, [
  "RECENT <count>",
  "    Return the newest records, newest first.",
  "SINCE <sequence> [COUNT <count>]",
  "    Return the records above <sequence>, oldest first, at most 1000.",
  "FOLLOW <sequence> [<timeout-ms>]",
  "    Like SINCE, but block until there is a record. Return an empty reply on timeout.",
  "STATUS",
  "    Return the head of the hash chain, its anchors, and the status of files and receivers.",
]);

export const ferriteAudit: ContainerCommand = container("ferrite.audit", "ferrite", {
  summary: "A container for commands that read the audit log of this node",
  since: "0.1.0",
  categories: ["admin", "dangerous"],
  subcommands: [auditFollow, auditHelp, auditRecent, auditSince, auditStatus],
});
