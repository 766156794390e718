import { BACKUP_STORED_LEVEL } from "../../../feature-level.ts";
import type { EdgeCommand } from "../../command.ts";

/** FERRITE.BACKUP STORED backup: only the client knows whether the snapshot that it read has reached its destination. */
export const backupStored: EdgeCommand = {
  kind: "edge",
  name: "ferrite.backup|stored",
  summary: "Reports that a backup was stored, for monitoring",
  complexity: "O(1)",
  since: "0.2.0",
  group: "ferrite",
  arity: 3,
  needsLevel: BACKUP_STORED_LEVEL,
  flags: ["admin", "noscript", "stale"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [{ name: "backup", type: "string" }],
  run: ({ argv, reply, server }) => {
    const refusal = server.replica.backups.markStored(argv.latin1(2), server.nowMs());
    if (refusal === null) reply.ok();
    else reply.error(refusal);
  },
};
