/** FERRITE.BACKUP and its subcommands. */
import type { SnapshotMeta } from "@ferrite/raft";
import { LEVEL_0_2, LEVEL_0_5 } from "../../../engine/feature-level.ts";
import { FIRST_SHARD } from "../../../engine/shards/slot-map.ts";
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

const SINCE_0_5 = { ...FACTS, since: "0.5.0", needsLevel: LEVEL_0_5 } as const;

/** FERRITE.BACKUP EXISTING: the node has the log after its newest snapshot, so the two hold its recent history. */
const backupExisting: EdgeCommand = edge("ferrite.backup|existing", SINCE_0_5, {
  summary: "Retains the newest snapshot that the node already has for reading",
  readsAllKeys: true,
  tips: ["nondeterministic_output"],
  run(context) {
    const { reply, server } = context;
    const name = newBackupName(server);
    const held = server.replica.backups.holdExisting(name, readerOf(context));
    if (held === null) reply.nullBulk();
    else if (typeof held === "string") reply.error(held);
    else writeHeld(reply, held, { backup: name, ...nodeFacts(server) });
  },
});

/** Where the logs of a cluster are, so that a client needs no further permission to find them. */
function groupFacts(server: ServerView): ReplyFields {
  const { replica } = server;
  const { record } = server.shards.slots;
  const members = replica.membership.all();
  return {
    ...nodeFacts(server),
    index: replica.appliedIndex(),
    snapshot_index: replica.snapshotIndex(),
    shard_id: record?.id ?? FIRST_SHARD,
    layout: JSON.stringify({
      founders: replica.membership.founders(),
      members: members.map(({ id, name, clientAddress, tlsAddress }) => ({
        id,
        name,
        clientAddress,
        tlsAddress,
      })),
      revision: record?.map.revision ?? 0,
      shards:
        record?.map.shards.map((shard) => ({
          id: shard.id,
          clusterId: shard.clusterId,
          members: shard.members,
        })) ?? [],
    }),
  };
}

/** FERRITE.BACKUP POSITION [STALE]: without STALE, every write that was acknowledged before `time_ms` is at `index` or before it. */
const backupPosition: EdgeCommand = edge("ferrite.backup|position", SINCE_0_5, {
  answersLater: true,
  summary: "Returns the end of the log, and the members and shards that have the logs",
  readsAllKeys: true,
  syntax: "[STALE]",
  tips: ["nondeterministic_output"],
  skipsAudit: true,
  run(context) {
    const { argv, reply, server } = context;
    if (argv.count === 3 && argv.isWord(2, "STALE")) return replyValue(reply, groupFacts(server));
    if (argv.count > 2) return reply.error(SYNTAX_ERROR);
    const answer = answerLater(context);
    const timeMs = Math.floor(server.replica.logicalNowMs());
    return server.replica.backups.confirm((errorText) =>
      answer((later) => {
        if (errorText === null) replyValue(later, { ...groupFacts(server), time_ms: timeMs });
        else later.error(errorText);
      }),
    );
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
    const { argv, server } = context;
    const after = readCount(context, 3, SEQUENCE_RANGE);
    if (after === null) return undefined;
    const { replica } = server;
    const answer = answerLater(context);
    return replica.backups.log(argv.latin1(2), after, (entries) =>
      answer((later) => {
        if (entries === null) return later.nullBulk();
        if (typeof entries === "string") return later.error(entries);
        const isCutOff = replica.leaderId() === null && replica.writeRefusal() !== null;
        // An empty reply would keep the client on this partitioned node while the cluster moves on.
        return entries.length === 0 && isCutOff ? later.error(CUT_OFF) : later.bulk(entries);
      }),
    );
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
    const { backups } = server.replica;
    const name = newBackupName(server);
    const refusal = backups.follow(name, readerOf(context));
    if (refusal !== null) return reply.error(refusal);
    return replyValue(reply, { backup: name, ...groupFacts(server) });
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
    "EXISTING",
    "    Like BEGIN, for the newest snapshot that the node already has. Return nil without one.",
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
    "POSITION [STALE]",
    "    Return the index of all acknowledged writes, the members and the shards.",
    "    STALE: return this node's applied index, even if there is no leader.",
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
    backupExisting,
    backupPosition,
    backupHelp,
  ],
});
