/** BITFIELD and BITFIELD_RO. */
import type { Argv } from "../../resp/argv.ts";
import { keyAt, read, write } from "../builders.ts";
import { basicCost } from "../costs.ts";
import type { KeyFlag, ReadCommand, WriteCommand, KeyContext } from "../command.ts";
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
import {
  farthestChangedByte,
  readFieldOperations,
  type FieldOperation,
} from "./field-operations.ts";
import type { EntryRef } from "@ferrite/storage";
import {
  fitSmall,
  fitWide,
  readBits,
  readWideBits,
  SMALL_FIELD_BITS,
  writeBits,
  writeWideBits,
} from "./bit-field.ts";

/** The bytes of a string. The range is empty for a missing key. */
interface StringBytes {
  readonly buffer: Uint8Array;
  readonly start: number;
  readonly end: number;
  isChanged: boolean;
}

const NO_BYTES = new Uint8Array(0);

/**
 * Replies with each operation's result, and returns whether a field changed. The caller must have grown the string for
 * all writes.
 */
function runFieldOperations(
  { keyspace, reply }: KeyContext,
  ref: EntryRef,
  operations: readonly FieldOperation[],
): boolean {
  const start = ref === 0 ? 0 : keyspace.valueStart(ref);
  const string: StringBytes = {
    buffer: ref === 0 ? NO_BYTES : keyspace.valueBuffer(ref),
    start,
    end: ref === 0 ? 0 : start + keyspace.valueLength(ref),
    isChanged: false,
  };
  reply.array(operations.length);
  for (const operation of operations) {
    const { type, operand } = operation;
    const isSmall = type.width <= SMALL_FIELD_BITS && typeof operand === "number";
    const result = isSmall ? runSmall(string, operation, operand) : runWide(string, operation);
    if (result === null) reply.nullBulk();
    else reply.integer(result);
  }
  return string.isChanged;
}

/** Computes with doubles. Returns null on overflow in mode `fail`. */
function runSmall(
  string: StringBytes,
  { kind, type, offset, overflow }: FieldOperation,
  operand: number,
): number | null {
  const { buffer, start, end } = string;
  const { isSigned, width } = type;
  const span = 2 ** width;
  const bits = readBits(buffer, start, end, offset, width);
  const old = isSigned && bits >= span / 2 ? bits - span : bits;
  if (kind === "get") return old;
  const value = fitSmall(kind === "set" ? operand : old + operand, type, overflow);
  if (Number.isNaN(value)) return null;
  string.isChanged ||= value !== old;
  writeBits(buffer, start, offset, width, value < 0 ? value + span : value);
  return kind === "set" ? old : value;
}

/** `runSmall` for fields and operands of up to 64 bits. */
function runWide(
  string: StringBytes,
  { kind, type, offset, operand, overflow }: FieldOperation,
): bigint | null {
  const { buffer, start, end } = string;
  const { isSigned, width } = type;
  const bits = readWideBits(buffer, start, end, offset, width);
  const old = isSigned ? BigInt.asIntN(width, bits) : bits;
  if (kind === "get") return old;
  const value = fitWide(kind === "set" ? BigInt(operand) : old + BigInt(operand), type, overflow);
  if (value === null) return null;
  string.isChanged ||= value !== old;
  writeWideBits(buffer, start, offset, width, value);
  return kind === "set" ? old : value;
}

const FIELD = "encoding offset:integer";
const GET = `GET <get-block: ${FIELD}>`;
const SET = `SET <set-block: ${FIELD} value:integer>`;
const INCRBY = `INCRBY <incrby-block: ${FIELD} increment:integer>`;
const CHANGE = `<write-operation: ${SET} | ${INCRBY}>`;
const OVERFLOW = "[OVERFLOW <overflow-block: WRAP | SAT | FAIL>]";

export const bitfield: WriteCommand = write("bitfield", "bitmap", {
  summary: "Reads, sets and increments integers of any width inside a string",
  differs:
    "accepts strings up to 512 MiB regardless of `proto-max-bulk-len`, even for a field that " +
    "starts in the last byte",
  complexity: "O(1) for each operation",
  since: "3.2.0",
  flags: ["denyoom"],
  keySpecs: [
    {
      notes: "Reads, writes or both, as the operations say",
      ...keyAt(1, "RW", "access", "update", "variable_flags"),
    },
  ],
  syntax: `key [<operation: ${GET} | <write: ${OVERFLOW} ${CHANGE}>>...]`,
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
    if (length > STRING_BYTES_MAX) return context.reply.error(STRING_TOO_LONG);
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

export const bitfieldRo: ReadCommand = read("bitfield_ro", "bitmap", {
  summary: "Returns integers of any width inside a string",
  complexity: "O(1) for each operation",
  since: "6.0.0",
  flags: ["fast"],
  syntax: `key [<${GET}>...]`,
  cost: basicCost,
  run(context) {
    const operations = readFieldOperations(context);
    if (operations === null) return;
    if (operations.some(({ kind }) => kind !== "get"))
      return context.reply.error("ERR BITFIELD_RO only supports the GET subcommand");
    const ref = findStringToRead(context, 1);
    if (ref !== NOT_A_STRING) runFieldOperations(context, ref, operations);
  },
});
