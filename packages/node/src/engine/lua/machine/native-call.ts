import { LuaFunction, type LuaCall } from "../values/function.ts";
import { LuaTable } from "../values/table.ts";
import { typeNameOf, type LuaValue } from "../values/value.ts";
import { formatNumber, parseNumber } from "../numbers/number-text.ts";
import { spendSteps } from "../values/meter.ts";

/** The cost of formatting a fraction or parsing a number. */
const CONVERSION_STEPS = 20;

export function textOf(value: number): string {
  if (!Number.isInteger(value)) spendSteps(CONVERSION_STEPS);
  return formatNumber(value);
}

/** Coerces a number or numeric string; otherwise returns undefined. */
export function toNumber(value: LuaValue): number | undefined {
  if (typeof value === "number") return value;
  if (typeof value !== "string") return undefined;
  spendSteps(CONVERSION_STEPS + (value.length >>> 3));
  return parseNumber(value);
}

/** The interpreter operations that a native call needs. */
export interface CallHost {
  /** Raises a message with the position of the library function's caller. */
  fail(message: string): never;
  raise(value: LuaValue): never;
  /** The message uses the name by which the function was called. */
  failArgument(index: number, reason: string): never;
  callWith(callee: LuaValue, values: readonly LuaValue[]): readonly LuaValue[];
  callOne(callee: LuaValue, first: LuaValue, second: LuaValue): LuaValue;
  index(object: LuaValue, key: LuaValue): LuaValue;
  lessThan(left: LuaValue, right: LuaValue): boolean;
  rawSet(table: LuaTable, key: LuaValue, value: LuaValue): void;
}

const INTEGER_LIMIT = 2 ** 63;

/** A view of the arguments on the stack. One object is reused for all calls at the same nesting depth. */
export class NativeCall implements LuaCall {
  stack: readonly LuaValue[] = [];
  first = 0;
  count = 0;
  readonly #host: CallHost;

  constructor(host: CallHost) {
    this.#host = host;
  }

  get(index: number): LuaValue {
    return index <= this.count ? this.stack[this.first + index - 1] : undefined;
  }

  values(from = 1): LuaValue[] {
    return this.stack.slice(this.first + from - 1, this.first + this.count);
  }

  any(index: number): LuaValue {
    if (index > this.count) this.failArgument(index, "value expected");
    return this.stack[this.first + index - 1];
  }

  string(index: number): string {
    const value = this.get(index);
    if (typeof value === "string") return value;
    return typeof value === "number" ? textOf(value) : this.#wrongType(index, "string");
  }

  optionalString(index: number, otherwise: string): string {
    return this.get(index) === undefined ? otherwise : this.string(index);
  }

  number(index: number): number {
    const value = this.get(index);
    if (typeof value === "number") return value;
    return toNumber(value) ?? this.#wrongType(index, "number");
  }

  integer(index: number): number {
    return toInteger(this.number(index));
  }

  optionalInteger(index: number, otherwise: number): number {
    return this.get(index) === undefined ? otherwise : this.integer(index);
  }

  int32(index: number): number {
    const value = this.number(index);
    return Math.abs(value) < INTEGER_LIMIT ? value | 0 : 0;
  }

  optionalInt32(index: number, otherwise: number): number {
    return this.get(index) === undefined ? otherwise : this.int32(index);
  }

  table(index: number): LuaTable {
    const value = this.get(index);
    return value instanceof LuaTable ? value : this.#wrongType(index, "table");
  }

  function(index: number): LuaFunction {
    const value = this.get(index);
    return value instanceof LuaFunction ? value : this.#wrongType(index, "function");
  }

  fail(message: string): never {
    this.#host.fail(message);
  }

  raise(value: LuaValue): never {
    this.#host.raise(value);
  }

  failArgument(index: number, reason: string): never {
    this.#host.failArgument(index, reason);
  }

  call(callee: LuaValue, values: readonly LuaValue[]): readonly LuaValue[] {
    return this.#host.callWith(callee, values);
  }

  callOne(callee: LuaValue, first: LuaValue, second: LuaValue): LuaValue {
    return this.#host.callOne(callee, first, second);
  }

  index(object: LuaValue, key: LuaValue): LuaValue {
    return this.#host.index(object, key);
  }

  lessThan(left: LuaValue, right: LuaValue): boolean {
    return this.#host.lessThan(left, right);
  }

  rawSet(table: LuaTable, key: LuaValue, value: LuaValue): void {
    this.#host.rawSet(table, key, value);
  }

  #wrongType(index: number, expected: string): never {
    const found = index > this.count ? "no value" : typeNameOf(this.get(index));
    this.failArgument(index, `${expected} expected, got ${found}`);
  }
}

/** Converts a double to int64 as C does on x86: out-of-range values become the minimum. */
export function toInteger(value: number): number {
  return Math.abs(value) < INTEGER_LIMIT ? Math.trunc(value) + 0 : -INTEGER_LIMIT;
}
