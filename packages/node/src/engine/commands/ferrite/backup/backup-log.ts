import { BASE_LEVEL } from "../../../feature-level.ts";
import type { EdgeCommand, LaterContext } from "../../command.ts";
import { readCount, SEQUENCE_RANGE } from "../audit/audit-page.ts";
import { NO_ARCHIVE_OF_SHARDS } from "./backup-reader.ts";

/**
 * FERRITE.BACKUP LOG backup index: the entries that this node has applied behind that index. Null when it has forgotten them:
 * what follows needs another backup to stand on.
 */
export const backupLog: EdgeCommand = {
  kind: "edge",
  answersLater: true,
  name: "ferrite.backup|log",
  summary: "Returns the Raft log entries after an index",
  complexity: "O(N) where N is the number of bytes returned",
  since: "0.1.0",
  group: "ferrite",
  arity: 4,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "stale"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  readsAllKeys: true,
  arguments: [
    { name: "backup", type: "string" },
    { name: "index", type: "integer" },
  ],
  tips: ["nondeterministic_output"],
  run: runLog,
};

const CUT_OFF = "CLUSTERDOWN this node knows no leader; its log may be out of date";

function runLog(context: LaterContext): void {
  const { argv, reply, server } = context;
  const after = readCount(context, 3, SEQUENCE_RANGE);
  if (after === null) return undefined;
  if (server.shards.isSharded) return reply.error(NO_ARCHIVE_OF_SHARDS);
  const { replica } = server;
  const entries = replica.backups.log(argv.latin1(2), after);
  if (entries === null) return reply.nullBulk();
  if (typeof entries === "string") return reply.error(entries);
  const isCutOff = replica.leaderId() === null && replica.writeRefusal() !== null;
  // To say that there is nothing new would keep who asks here, while the others go on.
  return entries.length === 0 && isCutOff ? reply.error(CUT_OFF) : reply.bulk(entries);
}
