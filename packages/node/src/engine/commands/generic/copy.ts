import { BASE_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { usableDatabase, withDatabase, databaseBit } from "../arguments/database.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { findKey, findKeyToRead } from "../lookup.ts";
import { sameArguments } from "./same-arguments.ts";
import { copyCost } from "./costs.ts";
import { keyAt } from "../key-specs.ts";

/** COPY source destination [DB destination-db] [REPLACE] */
export const copy: WriteCommand = {
  kind: "write",
  name: "copy",
  summary: "Copies the value of a key to another key",
  complexity: "O(1) for a string, O(N) for a collection of N elements",
  since: "6.2.0",
  group: "generic",
  arity: -3,
  needsLevel: BASE_LEVEL,
  flags: ["write", "denyoom"],
  categories: ["keyspace", "write", "slow"],
  databasesOf: (argv, selected) => {
    let used = selected;
    for (let index = 4; index < argv.count; index++) used |= databaseBit(argv, index);
    return used;
  },
  keySpecs: [keyAt(1, "RO", "access"), keyAt(2, "OW", "update")],
  arguments: [
    { name: "source", type: "key", keySpecIndex: 0 },
    { name: "destination", type: "key", keySpecIndex: 1 },
    { name: "destination-db", type: "integer", token: "DB", flags: ["optional"] },
    { name: "replace", type: "pure-token", token: "REPLACE", flags: ["optional"] },
  ],
  grows: "byCopies",
  cost: copyCost,
  run: runCopy,
};

function runCopy(context: WriteContext): void {
  const { argv, keyspace, nowMs, reply } = context;
  const options = parseOptions(context);
  if (typeof options === "string") {
    reply.error(options);
    return;
  }
  if (options.database === keyspace.database && sameArguments(argv, 1, 2)) {
    reply.error("ERR source and destination objects are the same");
    return;
  }
  const source = findKeyToRead(context, 1);
  const isCopied = withDatabase(keyspace, options.database, () => {
    if (source === 0 || (!options.replace && findKey(context, 2) !== 0)) return false;
    const to = { buffer: argv.buffer, start: argv.starts[2], end: argv.ends[2] };
    keyspace.copyTo(source, to, nowMs);
    context.changed(2, KeyEvent.Generic, "copy_to");
    return true;
  });
  reply.integer(isCopied ? 1 : 0);
}

interface CopyOptions {
  readonly replace: boolean;
  /** Where the copy goes. */
  readonly database: number;
}

/** The options, or an error text. */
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
