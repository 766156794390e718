import { BASE_LEVEL } from "../../../feature-level.ts";
import type { EdgeCommand, LaterContext } from "../../command.ts";
import { COUNT_RANGE, readCount, replyPage } from "./audit-page.ts";

/** FERRITE.AUDIT RECENT count: the newest records, newest first (F89). */
export const auditRecent: EdgeCommand = {
  kind: "edge",
  answersLater: true,
  name: "ferrite.audit|recent",
  summary: "Returns the most recent audit records",
  complexity: "O(N) where N is the number of records returned",
  since: "0.1.0",
  group: "ferrite",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "loading", "stale"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [{ name: "count", type: "integer" }],
  tips: ["nondeterministic_output"],
  run: runRecent,
};

function runRecent(context: LaterContext): void {
  const count = readCount(context, 2, COUNT_RANGE);
  if (count === null) return;
  replyPage(context, (log, done) => {
    let isWanted = true;
    log.newest(count, (page) => {
      if (isWanted) done(page);
    });
    return () => {
      isWanted = false;
    };
  });
}
