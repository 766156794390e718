import { BASE_LEVEL } from "../../../feature-level.ts";
import type { EdgeCommand } from "../../command.ts";

/** FERRITE.BACKUP END backup: the snapshot may go, or nobody follows the log any more. Without it that takes ten minutes. */
export const backupEnd: EdgeCommand = {
  kind: "edge",
  name: "ferrite.backup|end",
  summary: "Releases a backup snapshot or stops following the log",
  complexity: "O(1)",
  since: "0.1.0",
  group: "ferrite",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "stale"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [{ name: "backup", type: "string" }],
  run: ({ argv, reply, server }) => {
    server.replica.backups.end(argv.latin1(2));
    reply.ok();
  },
};
