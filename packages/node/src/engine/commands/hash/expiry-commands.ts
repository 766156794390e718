/** The commands for fields that expire. HGETEX and HSETEX read or write them together with their expiry. */
import { ArgumentRange } from "../arguments/argument-range.ts";
import { expirationOption, keyAt, write } from "../builders.ts";
import type { CommandSpec, WriteCommand } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { reportElementRemoval } from "../removal-events.ts";
import { HASH_FIELDS, notePairs, openHashToWrite, replyValueOf } from "./open-hash.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";
import { hasRedis88Options } from "../../replay/level-rules.ts";
import { expiryCommands } from "../element-expiry/commands.ts";
import { noteElement } from "../element-expiry/element-kind.ts";
import { elementsSyntax } from "../element-expiry/named-elements.ts";
import { holdsForAll, readElementOptions, type ElementSyntax } from "../element-expiry/options.ts";

export const fieldExpiryCommands: readonly CommandSpec[] = expiryCommands(HASH_FIELDS);

export const hgetex: WriteCommand = write("hgetex", "hash", {
  summary: "Returns fields of a hash and optionally sets their expiration time",
  complexity: "O(N) where N is the number of fields given",
  since: "8.0.0",
  flags: ["fast"],
  keySpecs: [{ notes: "An option can change the expiry", ...keyAt(1, "RW", "access", "update") }],
  syntax: `key ${expirationOption("PERSIST")} ${elementsSyntax(HASH_FIELDS)}`,
  cost: costPerArgument(3 * SEEK_NS),
  run(context) {
    if (!openHashToWrite(context, true)) return;
    const { argv, keyspace, nowMs, reply } = context;
    const { hashes } = keyspace;
    const options = readElementOptions(argv, nowMs, HGETEX_SYNTAX);
    if (typeof options === "string") return reply.error(options);
    const { first, count, deadlineMs, hasWord } = options;
    let changed = 0;
    let removed = 0;
    reply.array(count);
    for (let index = first; index < first + count; index++) {
      replyValueOf(context, index);
      const { buffer, start, end } = field.set(argv, index);
      if ((deadlineMs === null && !hasWord) || !hashes.find(buffer, start, end)) continue;
      if (deadlineMs !== null && deadlineMs <= nowMs) {
        hashes.delete(buffer, start, end);
        noteElement(context, index);
        removed++;
      } else if (deadlineMs !== null || hashes.deadlineMs !== 0) {
        hashes.setDeadline(field, deadlineMs ?? 0);
        noteElement(context, index);
        changed++;
      }
    }
    if (changed > 0) context.changed(1, KeyEvent.Hash, hasWord ? "hpersist" : "hexpire");
    if (removed > 0) reportElementRemoval(context, 1, KeyEvent.Hash, "hdel", hashes.isMissing);
  },
});

const HGETEX_SYNTAX: ElementSyntax = {
  kind: HASH_FIELDS,
  commandName: "hgetex",
  step: 1,
  word: "PERSIST",
};
const field = new ArgumentRange();

export const hsetex: WriteCommand = write("hsetex", "hash", {
  summary: "Sets fields of a hash and optionally their expiration time",
  differs: "also accepts `NX` and `XX` from Valkey, which test whether the key exists",
  complexity: "O(N) where N is the number of fields given",
  since: "8.0.0",
  flags: ["denyoom", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  syntax:
    `key [condition: FNX | FXX] ${expirationOption("KEEPTTL")} ` +
    "FIELDS <fields: numfields:integer <data: field value>...>",
  cost: costPerArgument(SEEK_NS),
  /** Sets all of the fields, or none when the condition does not hold for one of them. */
  run(context) {
    const { argv, keyspace, nowMs, reply } = context;
    const options = readElementOptions(argv, nowMs, {
      ...HSETEX_SYNTAX,
      hasKeyConditions: hasRedis88Options(context.featureLevel),
    });
    if (typeof options === "string") return reply.error(options);
    if (!openHashToWrite(context, true)) return;
    if (!holdsForAll(argv, keyspace.hashes, options, HSETEX_SYNTAX)) return reply.integer(0);
    const { hashes } = keyspace;
    const { first, count, deadlineMs, hasWord } = options;
    const end = first + 2 * count;
    for (let index = first; index < end; index += 2) {
      hashes.put(field.set(argv, index), value.set(argv, index + 1), hasWord);
      if (deadlineMs !== null && deadlineMs > nowMs) hashes.setDeadline(field, deadlineMs);
    }
    notePairs(context, first, end);
    context.changed(1, KeyEvent.Hash, "hset");
    if (deadlineMs !== null) notePairs(context, first, end);
    if (deadlineMs !== null && deadlineMs <= nowMs) {
      for (let index = first; index < end; index += 2) {
        hashes.delete(argv.buffer, argv.starts[index], argv.ends[index]);
      }
      reportElementRemoval(context, 1, KeyEvent.Hash, "hdel", hashes.isMissing);
    } else if (deadlineMs !== null) context.changed(1, KeyEvent.Hash, "hexpire");
    reply.integer(1);
  },
});

const HSETEX_SYNTAX: ElementSyntax = {
  kind: HASH_FIELDS,
  commandName: "hsetex",
  step: 2,
  word: "KEEPTTL",
  conditions: ["FNX", "FXX"],
};
const value = new ArgumentRange();
