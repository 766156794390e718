import type { LuaTable } from "./table.ts";
import {
  LuaObject,
  type LuaTypeName,
  type LuaValue,
  type Traceable,
  type Tracer,
} from "./value.ts";

/** Debug information about a local variable, for error messages. */
export interface LocalName {
  readonly name: string;
  readonly register: number;
  /** The range of instructions in which it is in scope. */
  readonly start: number;
  end: number;
}

/** A compiled function. `source/opcodes.ts` describes the instructions. */
export interface Prototype {
  readonly code: Int32Array;
  /** The line of each word of `code`. */
  readonly lines: Int32Array;
  readonly constants: readonly LuaValue[];
  /** The hash of each string constant; 0 for other constants. */
  readonly hashes: Int32Array;
  readonly prototypes: readonly Prototype[];
  /** The source of each upvalue: a register of the enclosing function, or `~n` for that function's upvalue n. */
  readonly captures: readonly number[];
  readonly upvalueNames: readonly string[];
  readonly locals: readonly LocalName[];
  readonly parameterCount: number;
  readonly isVararg: boolean;
  /** As in Lua 5.0, a vararg function that does not use `...` gets its arguments in the table `arg`. */
  readonly wantsArgumentTable: boolean;
  readonly registerCount: number;
  readonly chunkName: string;
}

/** The memory of the chunks that scripts have compiled, by each of their prototypes. */
const loadedChunks: WeakMap<Prototype, Traceable> = new WeakMap();

/** Makes a chunk count as `bytes` for as long as a script holds any of its functions. */
export function trackChunk(chunk: Prototype, bytes: number): void {
  const memory: Traceable = { mark: 0, trace: (tracer) => tracer.addBytes(bytes) };
  const pending = [chunk];
  for (const prototype of pending) {
    loadedChunks.set(prototype, memory);
    for (const inner of prototype.prototypes) pending.push(inner);
  }
}

const BYTES_PER_CHARACTER = 16;
const BYTES_PER_FUNCTION = 800;

/** Estimates the memory of a source text and its compiled form, without compiling it. */
export function compiledBytes(source: string): number {
  let functions = 1;
  for (let at = source.indexOf("function"); at >= 0; at = source.indexOf("function", at + 1))
    functions++;
  return source.length * BYTES_PER_CHARACTER + functions * BYTES_PER_FUNCTION;
}

/**
 * A library function's view of its call. Arguments count from 1. The checking accessors raise Lua's own errors ("bad
 * argument #1 to 'sub' (string expected, got nil)").
 */
export interface LuaCall {
  readonly machine: LuaMachine;
  readonly count: number;
  /** Returns nil beyond the last argument. */
  get(index: number): LuaValue;
  values(from?: number): LuaValue[];
  /** Requires the argument to be present, though it may be nil. */
  any(index: number): LuaValue;
  /** Coerces numbers. */
  string(index: number): string;
  optionalString(index: number, otherwise: string): string;
  /** Coerces numeric strings. */
  number(index: number): number;
  /** Truncates like a C cast to int64. */
  integer(index: number): number;
  optionalInteger(index: number, otherwise: number): number;
  /** Like `integer`, keeping the low 32 bits. */
  int32(index: number): number;
  optionalInt32(index: number, otherwise: number): number;
  table(index: number): LuaTable;
  function(index: number): LuaFunction;
  /** Raises a message with the caller's position. */
  fail(message: string): never;
  /** Raises the value unchanged. */
  raise(value: LuaValue): never;
  failArgument(index: number, reason: string): never;
}

/** What a library function may ask of the interpreter. */
interface LuaMachine {
  /** Calls a function, or a value with `__call`. */
  callWith(callee: LuaValue, values: readonly LuaValue[]): readonly LuaValue[];
  /** Like `callWith`, for two arguments and one result, without allocating arrays. */
  callOne(callee: LuaValue, first: LuaValue, second: LuaValue): LuaValue;
  /** `object[key]`, with metamethods. */
  index(object: LuaValue, key: LuaValue): LuaValue;
  lessThan(left: LuaValue, right: LuaValue): boolean;
  /** Raises an error for a read-only table, or a nil or NaN key. */
  rawSet(table: LuaTable, key: LuaValue, value: LuaValue): void;
}

/** Returns one value, or an array of any number of them. */
export type NativeFunction = (call: LuaCall) => LuaValue | readonly LuaValue[];

/** No results, which is not the same as nil. */
export const NOTHING: readonly LuaValue[] = Object.freeze([]);

/** Nominal sizes. */
export const PLACE_BYTES = 8;
export const CLOSURE_BYTES = 48;
export const UPVALUE_BYTES = 48;

/** A captured variable. It refers to a stack slot while open, and to its own array once closed. */
export class Upvalue implements Traceable {
  slots: LuaValue[];
  index: number;
  /** The owner of `slots` while the upvalue is open. */
  thread: Traceable | null;
  mark = 0;

  constructor(slots: LuaValue[], index: number, thread: Traceable | null) {
    this.slots = slots;
    this.index = index;
    this.thread = thread;
  }

  trace(tracer: Tracer): void {
    tracer.addObject(UPVALUE_BYTES);
    if (this.thread === null) tracer.reachValues(this.slots);
    else tracer.reach(this.thread);
  }
}

/** A compiled or a native function. */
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

  override get isCompiled(): boolean {
    return this.prototype !== null;
  }

  trace(tracer: Tracer): void {
    const { prototype, upvalues } = this;
    // A native function also has a JavaScript closure.
    tracer.addObject(CLOSURE_BYTES * (prototype === null ? 2 : 1) + upvalues.length * PLACE_BYTES);
    for (const upvalue of upvalues) tracer.reach(upvalue);
    const chunk = prototype === null ? undefined : loadedChunks.get(prototype);
    if (chunk !== undefined) tracer.reach(chunk);
  }
}

const NO_UPVALUES: readonly Upvalue[] = [];

export function nativeFunction(native: NativeFunction): LuaFunction {
  return new LuaFunction(null, NO_UPVALUES, native);
}

/** A native function that keeps Lua values. It must read its strings from `held`, where a collection replaces them. */
export function nativeClosure(held: LuaValue[], native: NativeFunction): LuaFunction {
  return new LuaFunction(null, [new Upvalue(held, 0, null)], native);
}

/** A chunk has no upvalues. */
export function chunkFunction(prototype: Prototype): LuaFunction {
  return new LuaFunction(prototype, NO_UPVALUES, null);
}
