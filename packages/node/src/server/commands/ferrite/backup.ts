/** FERRITE.BACKUP and its subcommands. */
import type { SnapshotMeta } from "@ferrite/raft";
import { LEVEL_0_2 } from "../../../engine/feature-level.ts";
import type { Reply } from "../../../engine/resp/reply.ts";
import { container } from "../../../engine/commands/builders.ts";
import { edge, type EdgeContext } from "../edge-command.ts";
import type { ContainerCommand, EdgeCommand } from "../../../engine/commands/command.ts";
import { SYNTAX_ERROR } from "../../../engine/commands/error-texts.ts";
import type { BackupReader } from "../../../cluster/replica/snapshots/backups.ts";
import type { ServerView } from "../server-view.ts";
import { readCount, SEQUENCE_RANGE } from "./audit/audit-page.ts";
import { answerLater, replyValue, type ReplyFields } from "../replies.ts";
import { helpCommand } from "../../../engine/commands/registry/help.ts";

const NAME_BYTES = 16;

/** The name is unguessable, so that no other client can read the backup. */
function newBackupName(server: ServerView): string {
  return server.randomBytes(NAME_BYTES).toString("hex");
}

/** The client refuses to store the data of an encrypted node as plaintext. */
function nodeFacts({ replica, atRest }: ServerView): ReplyFields {
  const { clusterId, nodeName } = replica;
  return {
    cluster_id: clusterId,
    node: nodeName,
    encrypted_at_rest: Number(atRest.status().enabled),
  };
}

/** Shards restored to one time could lose or repeat the slots that were moving then. The CLI looks for "sharded cluster". */
const NO_ARCHIVE_OF_SHARDS =
  "ERR log archiving (--archive) is not supported in a sharded cluster; take periodic backups instead";

/** Refers to the requesting client by ID, so that the backup does not keep its connection object alive. */
function readerOf({ server, client: { id } }: EdgeContext): BackupReader {
  return { hasGone: () => server.clientById(id) === undefined };
}

const FACTS = { group: "ferrite", since: "0.1.0", flags: ["admin", "noscript", "stale"] } as const;

/**
 * FERRITE.BACKUP BEGIN [STALE] [SEGMENTS]
 * Retains a snapshot with every write that any node has acknowledged, or with STALE one of this node's local state.
 * Replies once the snapshot is durable. With SEGMENTS, the client declares that it also reads the cold values.
 */
const backupBegin: EdgeCommand = edge("ferrite.backup|begin", FACTS, {
  answersLater: true,
  summary: "Writes a snapshot of all keys and users and retains it for reading",
  complexity: "O(N) where N is the size of the data, in time slices",
  readsAllKeys: true,
  syntax: "[STALE] [SEGMENTS]",
  tips: ["nondeterministic_output"],
  run(context) {
    const { argv, server, reply } = context;
    const isStale = argv.count > 2 && argv.isWord(2, "STALE");
    const withSegments = argv.count > 2 && argv.isWord(argv.count - 1, "SEGMENTS");
    if (argv.count !== 2 + Number(isStale) + Number(withSegments)) return reply.error(SYNTAX_ERROR);
    const answer = answerLater(context);
    const name = newBackupName(server);
    const { backups } = server.replica;
    const request = { isFresh: !isStale, withSegments, reader: readerOf(context) };
    return backups.begin(name, request, (held) => {
      answer((later) => {
        if (typeof held === "string") later.error(held);
        else writeHeld(later, held, { backup: name, ...nodeFacts(server) });
      });
    });
  },
});

function writeHeld(
  reply: Reply,
  { index, term, sizeBytes, configuration }: SnapshotMeta,
  names: ReplyFields,
): void {
  const rest = { size_bytes: sizeBytes, configuration: JSON.stringify(configuration) };
  replyValue(reply, { ...names, index, term, ...rest });
}

/** The limit for one READ reply. */
const BACKUP_PART_BYTES_MAX: number = 4 * 1024 * 1024;

/** FERRITE.BACKUP READ backup offset length: returns fewer bytes only at the end of the snapshot or of a segment. */
const backupRead: EdgeCommand = edge("ferrite.backup|read", FACTS, {
  answersLater: true,
  summary: "Returns a byte range of a retained snapshot",
  complexity: "O(N) where N is the number of bytes returned",
  readsAllKeys: true,
  syntax: "backup offset:integer length:integer",
  tips: ["nondeterministic_output"],
  skipsAudit: true,
  run(context) {
    const { argv, server } = context;
    const offsetBytes = readCount(context, 3, SEQUENCE_RANGE);
    if (offsetBytes === null) return undefined;
    const lengthBytes = readCount(context, 4, { min: 1, max: BACKUP_PART_BYTES_MAX });
    if (lengthBytes === null) return undefined;
    const name = argv.latin1(2);
    const answer = answerLater(context);
    return server.replica.backups.read(name, { offsetBytes, lengthBytes }, (bytes) => {
      answer((later) => {
        if (typeof bytes === "string") later.error(bytes);
        else later.bulk(bytes);
      });
    });
  },
});

/** FERRITE.BACKUP END backup: without it, an unused backup is released after ten minutes. */
const backupEnd: EdgeCommand = edge("ferrite.backup|end", FACTS, {
  summary: "Releases a backup snapshot or stops following the log",
  syntax: "backup",
  skipsAudit: true,
  run: ({ argv, reply, server }) => {
    server.replica.backups.end(argv.latin1(2));
    reply.ok();
  },
});

/**
 * FERRITE.BACKUP LOG backup index: returns the applied entries after `index`. Null means that they were compacted, so
 * the archive needs a new base backup.
 */
const backupLog: EdgeCommand = edge("ferrite.backup|log", FACTS, {
  answersLater: true,
  summary: "Returns the Raft log entries after an index",
  complexity: "O(N) where N is the number of bytes returned",
  readsAllKeys: true,
  syntax: "backup index:integer",
  tips: ["nondeterministic_output"],
  skipsAudit: true,
  run(context) {
    const { argv, reply, server } = context;
    const after = readCount(context, 3, SEQUENCE_RANGE);
    if (after === null) return undefined;
    if (server.shards.isSharded) return reply.error(NO_ARCHIVE_OF_SHARDS);
    const { replica } = server;
    const entries = replica.backups.log(argv.latin1(2), after);
    if (entries === null) return reply.nullBulk();
    if (typeof entries === "string") return reply.error(entries);
    const isCutOff = replica.leaderId() === null && replica.writeRefusal() !== null;
    // An empty reply would keep the client on this partitioned node while the cluster moves on.
    return entries.length === 0 && isCutOff ? reply.error(CUT_OFF) : reply.bulk(entries);
  },
});

const CUT_OFF = "CLUSTERDOWN this node knows no leader; its log may be out of date";

/** FERRITE.BACKUP FOLLOW: returns the name for FERRITE.BACKUP LOG. This call is audited, and the LOG calls are not. */
const backupFollow: EdgeCommand = edge("ferrite.backup|follow", FACTS, {
  summary: "Starts following the Raft log",
  readsAllKeys: true,
  tips: ["nondeterministic_output"],
  run(context) {
    const { reply, server } = context;
    if (server.shards.isSharded) return reply.error(NO_ARCHIVE_OF_SHARDS);
    const { backups } = server.replica;
    const name = newBackupName(server);
    const refusal = backups.follow(name, readerOf(context));
    if (refusal !== null) return reply.error(refusal);
    const index = server.replica.appliedIndex();
    return replyValue(reply, { backup: name, ...nodeFacts(server), index });
  },
});

const ARCHIVE_INTERVAL_MS = { min: 1, max: 2 ** 31 };

/**
 * FERRITE.BACKUP STORED backup [interval]: only the client knows whether what it read has reached its destination. With
 * an interval in ms, it has archived the log, and will report again within that time.
 */
const backupStored: EdgeCommand = edge("ferrite.backup|stored", FACTS, {
  summary: "Reports that a backup or the archived log was stored, for monitoring",
  since: "0.2.0",
  needsLevel: LEVEL_0_2,
  syntax: "backup [interval:integer]",
  skipsAudit: true,
  run(context) {
    const { argv, reply, server } = context;
    if (argv.count > 4) return reply.error(SYNTAX_ERROR);
    const { backups } = server.replica;
    const intervalMs = argv.count === 4 ? readCount(context, 3, ARCHIVE_INTERVAL_MS) : 0;
    if (intervalMs === null) return undefined;
    const refusal =
      intervalMs === 0
        ? backups.markStored(argv.latin1(2), server.nowMs())
        : backups.markArchived(argv.latin1(2), server.nowMs() + intervalMs);
    return refusal === null ? reply.ok() : reply.error(refusal);
  },
});

const backupHelp: EdgeCommand = helpCommand(
  "ferrite.backup",
  { group: "ferrite", since: "0.1.0" },
  [
    "BEGIN [STALE] [SEGMENTS]",
    "    Retain a snapshot of all acknowledged writes. Return its name and size.",
    "    STALE: use this node's local state, even if there is no leader.",
    "    SEGMENTS: also retain the segments of cold values. Required if there are any.",
    "READ <backup> <offset> <length>",
    "    Return a byte range of the snapshot. Its segments follow it, in the order of their IDs.",
    "STORED <backup> [<interval>]",
    "    Report that the snapshot was stored. This updates the metric for the last backup.",
    "    With a name from FOLLOW: the log is archived, and the next report is due in <interval> ms.",
    "END <backup>",
    "    Release the snapshot. It is released automatically after ten minutes without a read.",
    "FOLLOW",
    "    Start following the log. Return a name for LOG and this node's applied index.",
    "LOG <backup> <index>",
    "    Return the entries after the index, or nil if this node has compacted them.",
  ],
);

/** FERRITE.BACKUP: the server side of `ferrite backup`. */
export const ferriteBackup: ContainerCommand = container("ferrite.backup", "ferrite", {
  summary: "A container for backup commands",
  since: "0.1.0",
  subcommands: [
    backupBegin,
    backupRead,
    backupStored,
    backupEnd,
    backupFollow,
    backupLog,
    backupHelp,
  ],
});
