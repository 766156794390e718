import { ALL_DATABASES } from "@ferrite/acl";
import { edge, type LaterContext } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { subcommandSyntaxText } from "../../../engine/commands/registry/refusal.ts";
import type { ClientView } from "../../../security/client/client-view.ts";
import { DEBUG_WORDS } from "./debug-words.ts";

function isLocal({ origin }: ClientView): boolean {
  return origin !== "remote";
}

const NOT_ALLOWED =
  'ERR DEBUG command not allowed. If the enable-debug-command option is set to "local", you can run it from a local connection, otherwise you need to set this option in the configuration file, and then restart the server.';

/** DEBUG: the subcommands that client libraries use in their tests. It requires `enable-debug-command`. */
export const debug: EdgeCommand = edge("debug", "server", {
  answersLater: (argv) => argv.isWord(1, "RELOAD") || argv.isWord(1, "LOADAOF"),
  summary: "Provides debugging subcommands for testing clients",
  differs:
    "has `DIGEST`, `DIGEST-VALUE`, `ERROR`, `LOADAOF`, `OBJECT`, `PROTOCOL`, `QUICKLIST-PACKED-THRESHOLD`, `RELOAD`, `SET-ACTIVE-EXPIRE` and `SLEEP`, the last one for up to 10 seconds",
  complexity: "Depends on the subcommand",
  since: "1.0.0",
  arity: -2,
  flags: ["admin", "noscript", "loading", "stale"],
  databasesOf: () => ALL_DATABASES,
  docFlags: ["syscmd"],
  run(context: LaterContext) {
    const { argv, reply, server, client } = context;
    const allowed = server.settings.get("enable-debug-command");
    const isAllowed = allowed === "yes" || (allowed === "local" && isLocal(client));
    if (!isAllowed) return reply.error(NOT_ALLOWED);
    const word = DEBUG_WORDS.find(({ name }) => argv.isWord(1, name));
    const [least = 0, most = 0] = word?.argumentCounts ?? [];
    const given = argv.count - 2;
    if (word === undefined || given < least || given > most) {
      return reply.error(subcommandSyntaxText(argv, "DEBUG"));
    }
    return word.run(context);
  },
});
