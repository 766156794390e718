import { BASE_LEVEL } from "../../../feature-level.ts";
import { answerLater } from "../../acl/answer-later.ts";
import type { EdgeCommand, LaterContext } from "../../command.ts";
import { readCount, SEQUENCE_RANGE } from "../audit/audit-page.ts";

/** Of one answer. */
export const BACKUP_PART_BYTES_MAX: number = 4 * 1024 * 1024;

/** FERRITE.BACKUP READ backup offset length: bytes of what BEGIN holds; fewer only at its end. */
export const backupRead: EdgeCommand = {
  kind: "edge",
  answersLater: true,
  name: "ferrite.backup|read",
  summary: "Returns a byte range of a retained snapshot",
  complexity: "O(N) where N is the number of bytes returned",
  since: "0.1.0",
  group: "ferrite",
  arity: 5,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "stale"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  readsAllKeys: true,
  arguments: [
    { name: "backup", type: "string" },
    { name: "offset", type: "integer" },
    { name: "length", type: "integer" },
  ],
  tips: ["nondeterministic_output"],
  run: runRead,
};

function runRead(context: LaterContext): void {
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
}
