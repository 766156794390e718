import type { Argv } from "../../../engine/resp/argv.ts";
import {
  CONSISTENCY_LEVELS,
  READ_BOUND_MS_MAX,
  READ_BOUND_MS_MIN,
} from "../../../engine/commands/arguments/consistency-levels.ts";
import { edge } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { parseSmallInteger } from "../../../engine/commands/arguments/integer.ts";

const SYNTAX = "ERR consistency must be one of: session, linearizable, lease, bounded <ms>, local";
const BOUND =
  `ERR the staleness bound must be from ${READ_BOUND_MS_MIN} to ${READ_BOUND_MS_MAX} ` +
  "milliseconds";

export const ferriteConsistency: EdgeCommand = edge("ferrite.consistency", "ferrite", {
  summary: "Sets or returns the read consistency level of the connection",
  since: "0.1.0",
  flags: ["loading", "stale", "fast"],
  categories: ["connection"],
  syntax:
    "[level: SESSION | LINEARIZABLE | LEASE | <bounded: BOUNDED [milliseconds:integer]> | LOCAL]",
  run({ argv, reply, client, server }) {
    if (argv.count === 1) {
      const { consistency, readBoundMs } = client;
      reply.bulkText(consistency === "bounded" ? `bounded ${readBoundMs}` : consistency);
      return;
    }
    const level = CONSISTENCY_LEVELS.find((word) => argv.isWord(1, word.toUpperCase()));
    if (level === undefined || argv.count > (level === "bounded" ? 3 : 2))
      return reply.error(SYNTAX);
    const boundMs = argv.count === 3 ? boundIn(argv) : server.defaultReadBoundMs;
    if (boundMs === null) return reply.error(BOUND);
    client.chooseConsistency({ level, boundMs });
    reply.ok();
  },
});

function boundIn(argv: Argv): number | null {
  const bound = parseSmallInteger(argv.buffer, argv.starts[2], argv.ends[2]);
  return bound >= READ_BOUND_MS_MIN && bound <= READ_BOUND_MS_MAX ? bound : null;
}
