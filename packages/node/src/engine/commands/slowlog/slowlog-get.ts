import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand, EdgeContext } from "../command.ts";
import { parseInt64 } from "../arguments/integer.ts";
import { subcommandSyntaxText } from "../registry/subcommand-syntax.ts";

const COUNT_DEFAULT = 10;

/** SLOWLOG GET [count]: what took long, newest first. */
export const slowlogGet: EdgeCommand = {
  kind: "edge",
  name: "slowlog|get",
  summary: "Returns the entries of the slow log",
  differs:
    "each node has its own slow log. Fast commands such as `GET` and `SET` are sampled once in " +
    "64 calls, unless `slowlog-log-slower-than` is below 1000",
  complexity: "O(N) where N is the number of commands shown",
  since: "2.2.12",
  group: "server",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "loading", "stale"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [{ name: "count", type: "integer", flags: ["optional"] }],
  history: [["4.0.0", "Added the client address and name."]],
  tips: ["request_policy:all_nodes", "nondeterministic_output"],
  run: runGet,
};

function runGet({ argv, reply, server }: EdgeContext): void {
  const { slowLog } = server;
  if (argv.count > 3) return reply.error(subcommandSyntaxText(argv, "SLOWLOG"));
  const asked =
    argv.count === 3 ? parseInt64(argv.buffer, argv.starts[2], argv.ends[2]) : COUNT_DEFAULT;
  if (asked === null || asked < -1) {
    return reply.error("ERR count should be greater than or equal to -1");
  }
  const { length } = slowLog;
  const entries = slowLog.newest(asked < 0 || asked > length ? length : Number(asked));
  reply.array(entries.length);
  for (const { id, atSeconds, microseconds, words, address, clientName } of entries) {
    reply.array(6);
    reply.integer(id);
    reply.integer(atSeconds);
    reply.integer(microseconds);
    reply.array(words.length);
    for (const word of words) reply.bulk(word);
    reply.bulkText(address);
    reply.bulkText(clientName);
  }
}
