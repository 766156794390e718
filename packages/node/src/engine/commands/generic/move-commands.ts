/** The commands that rename, copy and move a key. */
import { databaseBit, usableDatabase, withDatabase } from "../arguments/database.ts";
import { keyAt, write } from "../builders.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { addCopyEffort } from "../effort.ts";
import { NO_SUCH_KEY, SYNTAX_ERROR } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { findKey, findKeyToRead } from "../lookup.ts";
import { copyCost, moveCost } from "./costs.ts";
import type { Argv } from "../../resp/argv.ts";

/**
 * Renames the key at argument 1 to argument 2, with its expiry. Returns "missing" after an error reply. Returns "kept"
 * if the names are equal, or if the destination exists and `replace` is false.
 */
function moveKey(
  context: WriteContext,
  options: { readonly replace: boolean },
): "moved" | "kept" | "missing" {
  const { argv, keyspace, nowMs, reply } = context;
  const source = findKey(context, 1);
  if (source === 0) {
    reply.error(NO_SUCH_KEY);
    return "missing";
  }
  if (sameArguments(argv, 1, 2)) return "kept";
  if (!options.replace && findKey(context, 2) !== 0) return "kept";
  const to = { buffer: argv.buffer, start: argv.starts[2], end: argv.ends[2] };
  keyspace.moveTo(source, to, nowMs);
  context.changed(1, KeyEvent.Generic, "rename_from");
  context.changed(2, KeyEvent.Generic, "rename_to");
  return "moved";
}

const FACTS = { group: "generic", since: "1.0.0", cost: moveCost } as const;

export const rename: WriteCommand = write("rename", FACTS, {
  summary: "Renames a key, overwriting the destination",
  keySpecs: [keyAt(1, "RW", "access", "delete"), keyAt(2, "OW", "update")],
  syntax: "key newkey:key",
  run(context) {
    if (moveKey(context, { replace: true }) !== "missing") context.reply.ok();
  },
});

export const renamenx: WriteCommand = write("renamenx", FACTS, {
  summary: "Renames a key if the new name does not exist",
  flags: ["fast"],
  keySpecs: [keyAt(1, "RW", "access", "delete"), keyAt(2, "OW", "insert")],
  syntax: "key newkey:key",
  history: [["3.2.0", "Renaming a key to its own name is no longer an error."]],
  run(context) {
    const outcome = moveKey(context, { replace: false });
    if (outcome !== "missing") context.reply.integer(outcome === "moved" ? 1 : 0);
  },
});

export const copy: WriteCommand = write("copy", "generic", {
  summary: "Copies the value of a key to another key",
  complexity: "O(1) for a string, O(N) for a collection of N elements",
  since: "6.2.0",
  flags: ["denyoom"],
  databasesOf: (argv, selected) => {
    let used = selected;
    for (let index = 4; index < argv.count; index++) used |= databaseBit(argv, index);
    return used;
  },
  keySpecs: [keyAt(1, "RO", "access"), keyAt(2, "OW", "update")],
  syntax: "source:key destination:key [DB destination-db:integer] [REPLACE]",
  grows: "byCopies",
  cost: copyCost,
  run(context) {
    const { argv, keyspace, nowMs, reply } = context;
    const options = parseOptions(context);
    if (typeof options === "string") return reply.error(options);
    if (options.database === keyspace.database && sameArguments(argv, 1, 2))
      return reply.error("ERR source and destination objects are the same");
    const source = findKeyToRead(context, 1);
    const isCopied = withDatabase(keyspace, options.database, () => {
      if (source === 0 || (!options.replace && findKey(context, 2) !== 0)) return false;
      const to = { buffer: argv.buffer, start: argv.starts[2], end: argv.ends[2] };
      keyspace.cold.forEachPlace(source, (place) => keyspace.cold.segments.expect(place));
      keyspace.copyTo(source, to, nowMs);
      context.changed(2, KeyEvent.Generic, "copy_to");
      return true;
    });
    reply.integer(isCopied ? 1 : 0);
  },
});

interface CopyOptions {
  readonly replace: boolean;
  /** The destination database. */
  readonly database: number;
}

/** Returns the options, or an error text. */
function parseOptions({ argv, keyspace, featureLevel }: WriteContext): CopyOptions | string {
  let replace = false;
  let { database } = keyspace;
  for (let index = 3; index < argv.count; index++) {
    if (argv.isWord(index, "REPLACE")) {
      replace = true;
    } else if (argv.isWord(index, "DB") && index + 1 < argv.count) {
      index++;
      const chosen = usableDatabase(argv, index, featureLevel);
      if (typeof chosen === "string") return chosen;
      database = chosen;
    } else return SYNTAX_ERROR;
  }
  return { replace, database };
}

export const move: WriteCommand = write("move", FACTS, {
  summary: "Moves a key to another database",
  flags: ["fast"],
  databasesOf: (argv, selected) => selected | databaseBit(argv, 2),
  syntax: "key db:integer",
  run(context) {
    const { argv, keyspace, nowMs, reply } = context;
    const from = keyspace.database;
    const to = usableDatabase(argv, 2);
    if (typeof to === "string") return reply.error(to);
    if (to === from) return reply.error("ERR source and destination objects are the same");
    const ref = findKey(context, 1);
    const isMoved = withDatabase(keyspace, to, () => {
      if (ref === 0 || findKey(context, 1) !== 0) return false;
      const key = { buffer: argv.buffer, start: argv.starts[1], end: argv.ends[1] };
      addCopyEffort(keyspace.valueLength(ref));
      keyspace.moveTo(ref, key, nowMs);
      withDatabase(keyspace, from, () => context.changed(1, KeyEvent.Generic, "move_from"));
      context.changed(1, KeyEvent.Generic, "move_to");
      return true;
    });
    return reply.integer(isMoved ? 1 : 0);
  },
});

function sameArguments(argv: Argv, first: number, second: number): boolean {
  return (
    argv.buffer.compare(
      argv.buffer,
      argv.starts[second],
      argv.ends[second],
      argv.starts[first],
      argv.ends[first],
    ) === 0
  );
}
