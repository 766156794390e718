/** BITFIELD and BITFIELD_RO. */
import type { Argv } from "../../resp/argv.ts";
import {
  arg,
  block,
  KEY,
  keyAt,
  multiple,
  oneOf,
  optional,
  read,
  word,
  write,
} from "../builders.ts";
import type { KeyFlag, ReadCommand, WriteCommand } from "../command.ts";
import { basicCost } from "../costs.ts";
import { STRING_TOO_LONG } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { growthCost } from "../string/costs.ts";
import {
  findString,
  findStringToRead,
  NOT_A_STRING,
  openRange,
  STRING_BYTES_MAX,
} from "../string/value.ts";
import { runFieldOperations } from "./field-changes.ts";
import { farthestChangedByte, readFieldOperations } from "./field-operations.ts";

/** BITFIELD key [GET encoding offset | [OVERFLOW <WRAP | SAT | FAIL>] <SET encoding offset value | INCRBY encoding offset increment> [GET encoding offset | [OVERFLOW <WRAP | SAT | FAIL>] <SET encoding offset value | INCRBY encoding offset increment> ...]] */
export const bitfield: WriteCommand = write("bitfield", "bitmap", {
  summary: "Reads, sets and increments integers of any width inside a string",
  differs:
    "accepts strings up to 512 MiB regardless of `proto-max-bulk-len`, even for a field that " +
    "starts in the last byte",
  complexity: "O(1) for each operation",
  since: "3.2.0",
  arity: -2,
  flags: ["write", "denyoom"],
  keySpecs: [
    {
      flags: ["RW", "access", "update", "variable_flags"],
      notes: "Reads, writes or both, as the operations say",
      beginSearch: { kind: "index", index: 1 },
      findKeys: { kind: "range", lastKey: 0, keyStep: 1, limit: 0 },
    },
  ],
  arguments: [
    KEY,
    optional(
      multiple(
        oneOf(
          "operation",
          {
            ...block("get-block", arg("encoding", "string"), arg("offset", "integer")),
            token: "GET",
          },
          block(
            "write",
            {
              ...optional(oneOf("overflow-block", word("WRAP"), word("SAT"), word("FAIL"))),
              token: "OVERFLOW",
            },
            oneOf(
              "write-operation",
              {
                ...block(
                  "set-block",
                  arg("encoding", "string"),
                  arg("offset", "integer"),
                  arg("value", "integer"),
                ),
                token: "SET",
              },
              {
                ...block(
                  "incrby-block",
                  arg("encoding", "string"),
                  arg("offset", "integer"),
                  arg("increment", "integer"),
                ),
                token: "INCRBY",
              },
            ),
          ),
        ),
      ),
    ),
  ],
  keyFlagsOf: keyFlags,
  grows: { lengthOf: farthestChangedByte },
  cost: growthCost(farthestChangedByte),
  run(context) {
    const operations = readFieldOperations(context);
    if (operations === null) return;
    // The string grows once for all writing operations, including ones that then fail on overflow.
    let length = 0;
    for (const { kind, offset, type } of operations) {
      if (kind !== "get") length = Math.max(length, Math.ceil((offset + type.width) / 8));
    }
    const ref = length === 0 ? findStringToRead(context, 1) : findString(context, 1);
    if (ref === NOT_A_STRING) return;
    if (length > STRING_BYTES_MAX) {
      context.reply.error(STRING_TOO_LONG);
      return;
    }
    const old = ref === 0 ? 0 : context.keyspace.valueLength(ref);
    let entry = length === 0 ? ref : openRange(context, ref, length, length);
    for (const { kind, offset, type } of operations) {
      if (kind === "get") continue;
      entry = openRange(
        context,
        entry,
        Math.floor(offset / 8),
        Math.ceil((offset + type.width) / 8),
      );
    }
    const isChanged = runFieldOperations(context, entry, operations);
    if (isChanged || length > old) context.changed(1, KeyEvent.String, "setbit");
  },
});

const READS: readonly KeyFlag[] = ["RO", "access"];
const WRITES: readonly KeyFlag[] = ["RW", "access", "update"];

/** A request with only GET and OVERFLOW is a read. Anything else, including bad syntax, counts as a write. */
function keyFlags(argv: Argv): readonly KeyFlag[] {
  let index = 2;
  while (index < argv.count) {
    const following = argv.count - index - 1;
    if (following >= 2 && argv.isWord(index, "GET")) index += 3;
    else if (following >= 1 && argv.isWord(index, "OVERFLOW")) index += 2;
    else return WRITES;
  }
  return READS;
}

/** BITFIELD_RO key [GET encoding offset [GET encoding offset ...]] */
export const bitfieldRo: ReadCommand = read("bitfield_ro", "bitmap", {
  summary: "Returns integers of any width inside a string",
  complexity: "O(1) for each operation",
  since: "6.0.0",
  arity: -2,
  flags: ["readonly", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    {
      ...block("get-block", arg("encoding", "string"), arg("offset", "integer")),
      token: "GET",
      flags: ["optional", "multiple", "multiple_token"],
    },
  ],
  cost: basicCost,
  run(context) {
    const operations = readFieldOperations(context);
    if (operations === null) return;
    if (operations.some(({ kind }) => kind !== "get")) {
      context.reply.error("ERR BITFIELD_RO only supports the GET subcommand");
      return;
    }
    const ref = findStringToRead(context, 1);
    if (ref !== NOT_A_STRING) runFieldOperations(context, ref, operations);
  },
});
