import { BASE_LEVEL } from "../../../feature-level.ts";
import type { EdgeCommand, EdgeContext } from "../../command.ts";
import { newBackupName } from "./backup-name.ts";
import { NO_ARCHIVE_OF_SHARDS, readerOf } from "./backup-reader.ts";
import { replyFacts } from "../facts-reply.ts";

/** FERRITE.BACKUP FOLLOW: the name by which FERRITE.BACKUP LOG answers from now on. This one is in the trail, and each part not. */
export const backupFollow: EdgeCommand = {
  kind: "edge",
  name: "ferrite.backup|follow",
  summary: "Starts following the Raft log",
  complexity: "O(1)",
  since: "0.1.0",
  group: "ferrite",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "stale"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  readsAllKeys: true,
  arguments: [],
  tips: ["nondeterministic_output"],
  run: runFollow,
};

function runFollow(context: EdgeContext): void {
  const { reply, server } = context;
  if (server.shards.isSharded) return reply.error(NO_ARCHIVE_OF_SHARDS);
  const { clusterId, nodeName, backups } = server.replica;
  const name = newBackupName(server);
  const refusal = backups.follow(name, readerOf(context));
  if (refusal !== null) return reply.error(refusal);
  const index = server.replica.appliedIndex();
  replyFacts(reply, Object.entries({ backup: name, cluster_id: clusterId, node: nodeName, index }));
  return undefined;
}
