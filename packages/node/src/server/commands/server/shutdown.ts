import { edge, type LaterContext } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { staysBlocked } from "../../../security/client/client-view.ts";
import { syntaxErrorText } from "../../../engine/commands/registry/refusal.ts";
import { answerLater } from "../replies.ts";

const FAILED = "ERR Errors trying to SHUTDOWN. Check logs.";
const WORDS = ["NOSAVE", "SAVE", "NOW", "FORCE", "ABORT"] as const;
type Word = (typeof WORDS)[number];

/** SHUTDOWN [NOSAVE | SAVE] [NOW] [FORCE] [ABORT]: on success the connection closes without a reply. */
export const shutdown: EdgeCommand = edge("shutdown", "server", {
  answersLater: true,
  summary: "Shuts down this node",
  differs:
    "transfers leadership first; writes a snapshot only with `SAVE`, because the log holds all " +
    "writes. `NOW` skips `shutdown-delay-ms`, during which `ABORT` can cancel the shutdown",
  complexity: "O(1), and O(N) in the keys with `SAVE`",
  since: "1.0.0",
  flags: ["admin", "noscript", "loading", "stale", "no_multi", "allow_busy"],
  syntax: "[save-selector: NOSAVE | SAVE] [NOW]@7.0.0 [FORCE]@7.0.0 [ABORT]@7.0.0",
  history: [["7.0.0", "`NOW`, `FORCE` and `ABORT`."]],
  run(context) {
    const { reply, server } = context;
    const words = readWords(context);
    if (words === null) return reply.error(syntaxErrorText(context.argv, "SHUTDOWN"));
    const { ending, replica } = server;
    if (words.has("ABORT")) {
      return ending.cancel() ? reply.ok() : reply.error("ERR No shutdown in progress.");
    }
    const answer = answerLater(context, staysBlocked);
    const fail = (): void => answer((later) => later.error(FAILED));
    const end = (): void => ending.begin({ isNow: words.has("NOW") }, fail);
    if (!words.has("SAVE")) return end();
    replica.saves.save((errorText) => {
      if (errorText === null || words.has("FORCE")) end();
      else fail();
    });
  },
});

/** Returns null for unknown or contradictory options. */
function readWords({ argv }: LaterContext): ReadonlySet<Word> | null {
  const words = new Set<Word>();
  for (let index = 1; index < argv.count; index++) {
    const word = WORDS.find((one) => argv.isWord(index, one));
    if (word === undefined) return null;
    words.add(word);
  }
  const isContradiction = words.has("SAVE") && words.has("NOSAVE");
  return isContradiction || (words.has("ABORT") && words.size > 1) ? null : words;
}
