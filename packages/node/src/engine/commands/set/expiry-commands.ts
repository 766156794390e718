/** The commands for members that expire. */
import { ArgumentRange } from "../arguments/argument-range.ts";
import { expirationOption, keyAt, write } from "../builders.ts";
import type { CommandSpec, WriteCommand } from "../command.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";
import { expiryCommands } from "../element-expiry/commands.ts";
import { elementsSyntax } from "../element-expiry/named-elements.ts";
import { holdsForAll, readElementOptions, type ElementSyntax } from "../element-expiry/options.ts";
import { KeyEvent } from "../key-event.ts";
import { reportElementRemoval } from "../removal-events.ts";
import { openSetToWrite, SET_MEMBERS } from "./open-set.ts";

export const memberExpiryCommands: readonly CommandSpec[] = expiryCommands(SET_MEMBERS);

const SYNTAX: ElementSyntax = {
  kind: SET_MEMBERS,
  commandName: "saddex",
  step: 1,
  word: "KEEPTTL",
  conditions: ["MNX", "MXX"],
};
const member = new ArgumentRange();

export const saddex: WriteCommand = write("saddex", SET_MEMBERS.facts, {
  summary: "Adds members to a set with an expiration time, and returns whether the set has changed",
  complexity: "O(N) where N is the number of members given",
  flags: ["denyoom", "fast"],
  keySpecs: [keyAt(1, "RW", "insert")],
  syntax: `key [condition: MNX | MXX] ${expirationOption("KEEPTTL")} ${elementsSyntax(SET_MEMBERS)}`,
  cost: costPerArgument(4 * SEEK_NS),
  run(context) {
    const { argv, keyspace, nowMs, reply } = context;
    const { sets } = keyspace;
    const options = readElementOptions(argv, nowMs, SYNTAX);
    if (typeof options === "string") return reply.error(options);
    if (!openSetToWrite(context, true)) return undefined;
    if (!holdsForAll(argv, sets, options, SYNTAX)) return reply.integer(0);
    const { first, count, deadlineMs, hasWord: keepsDeadlines } = options;
    const hasPassed = deadlineMs !== null && deadlineMs <= nowMs;
    let isAdded = false;
    let isPersisted = false;
    for (let index = first; index < first + count; index++) {
      if (sets.add(member.set(argv, index))) isAdded = true;
      if (keepsDeadlines || hasPassed) continue;
      if (deadlineMs === null && sets.find(member.buffer, member.start, member.end))
        isPersisted ||= sets.deadlineMs !== 0;
      sets.setDeadline(member, deadlineMs ?? 0);
    }
    if (isAdded) context.changed(1, KeyEvent.Set, "sadd");
    if (isPersisted) context.changed(1, KeyEvent.Set, "spersist");
    if (hasPassed) {
      for (let index = first; index < first + count; index++)
        sets.delete(argv.buffer, argv.starts[index], argv.ends[index]);
      reportElementRemoval(context, 1, KeyEvent.Set, "srem", sets.isMissing);
    } else if (deadlineMs !== null) context.changed(1, KeyEvent.Set, "sexpire");
    return reply.integer(Number(isAdded || isPersisted || deadlineMs !== null));
  },
});
