/** Executes the operations of BITFIELD and BITFIELD_RO. */
import type { EntryRef } from "@ferrite/storage";
import type { KeyContext } from "../command.ts";
import {
  fitSmall,
  fitWide,
  readBits,
  readWideBits,
  SMALL_FIELD_BITS,
  writeBits,
  writeWideBits,
} from "./bit-field.ts";
import type { FieldOperation } from "./field-operations.ts";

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
export function runFieldOperations(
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
