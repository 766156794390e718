import type { Prototype } from "./prototype.ts";
import type { LuaTable } from "./table.ts";
import { LuaObject, type LuaTypeName, type LuaValue } from "./value.ts";

/**
 * What a library function sees of its call. Arguments are counted from 1. Those that check raise the errors that Lua's own
 * functions raise ("bad argument #1 to 'sub' (string expected, got nil)").
 */
export interface LuaCall {
  readonly count: number;
  /** nil behind the last. */
  get(index: number): LuaValue;
  values(from?: number): LuaValue[];
  /** That there is an argument, be it nil. */
  any(index: number): LuaValue;
  /** Numbers become strings. */
  string(index: number): string;
  optionalString(index: number, otherwise: string): string;
  /** Strings that say a number become one. */
  number(index: number): number;
  /** Without its fraction, as C has it in 64 bits. */
  integer(index: number): number;
  optionalInteger(index: number, otherwise: number): number;
  /** The same in 32 bits. */
  int32(index: number): number;
  optionalInt32(index: number, otherwise: number): number;
  table(index: number): LuaTable;
  function(index: number): LuaFunction;
  /** Raises a text, with the line that has called. */
  fail(message: string): never;
  /** Raises any value, as it is. */
  raise(value: LuaValue): never;
  failArgument(index: number, reason: string): never;
  /** Calls a function, or what has `__call`. */
  call(callee: LuaValue, values: readonly LuaValue[]): readonly LuaValue[];
  /** The same for up to two arguments and one result, without a list. */
  callOne(callee: LuaValue, first: LuaValue, second: LuaValue): LuaValue;
  /** `object[key]`, with metamethods. */
  index(object: LuaValue, key: LuaValue): LuaValue;
  lessThan(left: LuaValue, right: LuaValue): boolean;
  /** Refuses to change a table that is protected, and keys that can not be. */
  rawSet(table: LuaTable, key: LuaValue, value: LuaValue): void;
}

/** Returns one value, or an array of any number of them. */
export type NativeFunction = (call: LuaCall) => LuaValue | readonly LuaValue[];

/** No results, which is not the same as nil. */
export const NOTHING: readonly LuaValue[] = Object.freeze([]);

/** A variable that functions share: a place on the stack, later a place of its own. */
export class Upvalue {
  slots: LuaValue[];
  index: number;

  constructor(slots: LuaValue[], index: number) {
    this.slots = slots;
    this.index = index;
  }
}

/** Either compiled or native. */
export class LuaFunction extends LuaObject {
  readonly prototype: Prototype | null;
  readonly upvalues: readonly Upvalue[];
  readonly native: NativeFunction | null;

  constructor(
    prototype: Prototype | null,
    upvalues: readonly Upvalue[],
    native: NativeFunction | null,
  ) {
    super();
    this.prototype = prototype;
    this.upvalues = upvalues;
    this.native = native;
  }

  get typeName(): LuaTypeName {
    return "function";
  }
}

const NO_UPVALUES: readonly Upvalue[] = [];

export function nativeFunction(native: NativeFunction): LuaFunction {
  return new LuaFunction(null, NO_UPVALUES, native);
}

/** A chunk stands alone: it has no upvalues. */
export function chunkFunction(prototype: Prototype): LuaFunction {
  return new LuaFunction(prototype, NO_UPVALUES, null);
}
