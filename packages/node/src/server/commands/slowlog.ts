/** SLOWLOG and its subcommands. */
import { parseInt64 } from "../../engine/commands/arguments/integer.ts";
import { container } from "../../engine/commands/builders.ts";
import { edge } from "./edge-command.ts";
import type { ContainerCommand, EdgeCommand } from "../../engine/commands/command.ts";
import { subcommandSyntaxText } from "../../engine/commands/registry/refusal.ts";
import { bytesOf, replyValue } from "./replies.ts";
import { helpCommand } from "../../engine/commands/registry/help.ts";

const COUNT_DEFAULT = 10;

const FACTS = { group: "server", since: "2.2.12", flags: ["admin", "loading", "stale"] } as const;

const slowlogGet: EdgeCommand = edge("slowlog|get", FACTS, {
  summary: "Returns the entries of the slow log",
  differs:
    "each node has its own slow log. Fast commands such as `GET` and `SET` are sampled once in " +
    "64 calls, unless `slowlog-log-slower-than` is below 1000. `SLOWLOG GET count WITHUSERS` adds each entry's user",
  complexity: "O(N) where N is the number of commands shown",
  syntax: "[count:integer]",
  history: [["4.0.0", "Added the client address and name."]],
  tips: ["request_policy:all_nodes", "nondeterministic_output"],
  skipsAudit: true,
  run({ argv, reply, server }) {
    const { slowLog } = server.watch;
    // Clients reject an entry with more fields than Redis sends, so the user comes only on request.
    const hasUsers = argv.count === 4 && argv.isWord(3, "WITHUSERS");
    if (argv.count > 3 && !hasUsers) return reply.error(subcommandSyntaxText(argv, "SLOWLOG"));
    const asked =
      argv.count > 2 ? parseInt64(argv.buffer, argv.starts[2], argv.ends[2]) : COUNT_DEFAULT;
    if (asked === null || asked < -1) {
      return reply.error("ERR count should be greater than or equal to -1");
    }
    const { length } = slowLog;
    const entries = slowLog.newest(asked < 0 || asked > length ? length : Number(asked));
    const rows = entries.map(
      ({ id, atSeconds, microseconds, words, address, clientName, user }) => {
        return [
          id,
          atSeconds,
          microseconds,
          words,
          address,
          clientName,
          ...(hasUsers ? [bytesOf(user)] : []),
        ];
      },
    );
    replyValue(reply, rows);
  },
});

const slowlogLen: EdgeCommand = edge("slowlog|len", FACTS, {
  summary: "Returns the number of entries in the slow log",
  tips: ["request_policy:all_nodes", "response_policy:agg_sum", "nondeterministic_output"],
  skipsAudit: true,
  run: ({ reply, server }) => reply.integer(server.watch.slowLog.length),
});

const slowlogReset: EdgeCommand = edge("slowlog|reset", FACTS, {
  summary: "Empties the slow log",
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  run: ({ reply, server }) => {
    server.watch.slowLog.reset();
    reply.ok();
  },
});

const slowlogHelp: EdgeCommand = helpCommand("slowlog", { group: "server", since: "6.2.0" }, [
  "GET [<count>]",
  "    Return top <count> entries from the slowlog (default: 10, -1 mean all).",
  "    Entries are made of:",
  "    id, timestamp, time in microseconds, arguments array, client IP and port,",
  "    client name",
  "LEN",
  "    Return the length of the slowlog.",
  "RESET",
  "    Reset the slowlog.",
]);

export const slowlog: ContainerCommand = container("slowlog", "server", {
  summary: "A container for slow log commands",
  since: "2.2.12",
  subcommands: [slowlogGet, slowlogHelp, slowlogLen, slowlogReset],
});
