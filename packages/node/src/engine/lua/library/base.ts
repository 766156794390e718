import type { Interpreter } from "../machine/interpreter.ts";
import { textOf, toNumber } from "../machine/conversion.ts";
import { isTrue } from "../machine/metamethods.ts";
import { compile } from "../source/parser.ts";
import { flatCopy } from "../values/collection.ts";
import {
  LuaError,
  meter,
  spendSteps,
  spendString,
  spendWork,
  ENTRY_BYTES,
  spendUnderBudget,
  spendPieces,
} from "../values/meter.ts";
import {
  chunkFunction,
  nativeFunction,
  NOTHING,
  compiledBytes,
  trackChunk,
  type LuaCall,
  type NativeFunction,
} from "../values/function.ts";
import { STACK_VALUES_MAX } from "../values/limits.ts";
import { LuaTable } from "../values/table.ts";
import { nils, NULL_POINTER, typeNameOf, type LuaValue } from "../values/value.ts";

/** The base of the fake addresses that `tostring` shows, chosen to resemble those in Redis. */
const ADDRESS_BASE = 0x7f_00_00_00_00_00;
const ADDRESS_STEP = 64;
/** The cost of compiling source text. */
const STEPS_PER_CHARACTER = 8;
const COMPILE_WORK = 128;
/** The compiler leaves garbage of about twice the size of the chunk. A collection refunds it. */
const COMPILER_PEAK_FACTOR = 3;
const COLLECT_OPTIONS = new Set("stop restart collect count step setpause setstepmul".split(" "));

/** The global functions. `pcall` and `xpcall` do not catch limit errors. */
export function baseFunctions(machine: Interpreter): Readonly<Record<string, NativeFunction>> {
  const next = nativeFunction(nextEntry);
  const nextElement = nativeFunction(nextArrayElement);
  machine.next = next;
  machine.nextElement = nextElement;

  return {
    assert: (call) => {
      if (isTrue(call.any(1))) return call.values();
      return call.fail(call.optionalString(2, "assertion failed!"));
    },
    collectgarbage: (call) => {
      const option = call.optionalString(1, "collect");
      if (!COLLECT_OPTIONS.has(option)) call.failArgument(1, `invalid option '${option}'`);
      call.optionalInt32(2, 0);
      if (option === "count") return usedKilobytes();
      return option === "step" ? true : 0;
    },
    error: (call) => {
      const level = call.optionalInt32(2, 1);
      const value = call.get(1);
      const isText = typeof value === "string" || typeof value === "number";
      return call.raise(isText && level > 0 ? machine.place(level) + call.string(1) : value);
    },
    gcinfo: () => Math.floor(usedKilobytes()),
    getmetatable: (call) => {
      const value = call.any(1);
      return machine.metamethod(value, "__metatable") ?? machine.metatableOf(value) ?? undefined;
    },
    ipairs: (call) => [nextElement, call.table(1), 0],
    load: (call) => {
      const name = call.optionalString(2, "=(load)");
      const reader = call.function(1);
      return load(machine, () => readAll(call, reader), name);
    },
    loadstring: (call) => {
      const source = call.string(1);
      return load(machine, () => source, call.optionalString(2, source));
    },
    pairs: (call) => [next, call.table(1), undefined],
    rawequal: (call) => {
      const [left, right] = [call.any(1), call.any(2)];
      if (typeof left === "string" && typeof right === "string") {
        spendWork(Math.min(left.length, right.length) >>> 7);
      }
      return left === right;
    },
    rawget: (call) => {
      const table = call.table(1);
      return table.get(call.any(2));
    },
    rawset: (call) => {
      const table = call.table(1);
      call.any(2);
      call.machine.rawSet(table, call.get(2), call.any(3));
      return table;
    },
    select: (call) => {
      const first = call.get(1);
      if (typeof first === "string" && first.startsWith("#")) return call.count - 1;
      const index = call.int32(1);
      if (index < 0 && call.count + index < 1) call.failArgument(1, "index out of range");
      if (index === 0) call.failArgument(1, "index out of range");
      return call.values(index < 0 ? call.count + index + 1 : Math.min(index, call.count) + 1);
    },
    setmetatable: (call) => {
      const table = call.table(1);
      const given = call.get(2);
      const metatable = given instanceof LuaTable ? given : null;
      if (call.count < 2 || (metatable === null && given !== undefined)) {
        call.failArgument(2, "nil or table expected");
      }
      if (machine.metamethod(table, "__metatable") !== undefined) {
        call.fail("cannot change a protected metatable");
      }
      if (table.isReadonly) machine.runError("Attempt to modify a readonly table");
      table.metatable = metatable;
      return table;
    },
    tonumber: (call) => {
      const base = call.optionalInt32(2, 10);
      if (base === 10) return toNumber(call.any(1));
      const text = call.string(1);
      if (base < 2 || base > 36) call.failArgument(2, "base out of range");
      spendSteps(text.length * 4);
      return parseUnsigned(text, base);
    },
    tostring: (call) => {
      const value = call.any(1);
      const handler = machine.metamethod(value, "__tostring");
      if (typeof value !== "string") spendUnderBudget(4, ENTRY_BYTES);
      return handler === undefined
        ? describe(value)
        : call.machine.callOne(handler, value, undefined);
    },
    type: (call) => typeNameOf(call.any(1)),
    unpack: (call) => {
      const table = call.table(1);
      const from = call.optionalInt32(2, 1);
      const to = call.get(3) === undefined ? table.length : call.int32(3);
      if (from > to) return NOTHING;
      const count = to - from + 1;
      if (count + call.count > STACK_VALUES_MAX) call.fail("too many results to unpack");
      spendSteps(count);
      const values = nils(count);
      for (let index = 0; index < count; index++) values[index] = table.get(from + index);
      return values;
    },
    /** Like Redis, returns the text of a command's error instead of its table. */
    pcall: (call) => {
      // Redis's wrapper finds one of its own values in place of the function.
      if (call.count === 0) return [false, "attempt to call a boolean value"];
      const values = call.values(2);
      return guarded(machine, () => call.machine.callWith(call.get(1), values), messageOf);
    },
    xpcall: (call) => {
      call.any(2);
      const handler = call.get(2);
      const handle = (value: LuaValue) => [handleError(machine, handler, value)];
      return guarded(machine, () => call.machine.callWith(call.get(1), []), handle);
    },
  };
}

/** The global function `next`. */
function nextEntry(call: LuaCall): LuaValue | readonly LuaValue[] {
  const table = call.table(1);
  const position = table.positionAfter(call.get(2));
  if (position < 0) return call.raise("invalid key to 'next'");
  const entry = table.entryFrom(position);
  return entry < 0 ? undefined : [table.keyAt(entry), table.valueAt(entry)];
}

function nextArrayElement(call: LuaCall): readonly LuaValue[] {
  const index = call.int32(2) + 1;
  const value = call.table(1).get(index);
  return value === undefined ? NOTHING : [index, value];
}

/** The result of `tostring` for a value without `__tostring`. */
export function describe(value: LuaValue): string {
  if (typeof value === "string") return value;
  if (typeof value === "number") return textOf(value);
  if (typeof value !== "object") return String(value ?? "nil");
  if (value === NULL_POINTER) return "userdata: (nil)";
  return `${value.typeName}: 0x${(ADDRESS_BASE + value.identity * ADDRESS_STEP).toString(16)}`;
}

/** Derived from the meter, which unlike the heap is the same on every node. */
function usedKilobytes(): number {
  if (meter.budget !== null) return meter.budget.usedBytes() / 1024;
  return Math.max(0, (2 ** 52 - meter.bytesLeft) % 2 ** 40) / 1024;
}

function load(
  machine: Interpreter,
  read: () => string,
  chunkName: string,
): LuaValue | readonly LuaValue[] {
  const { thread, nestedCalls } = machine;
  const { depth } = thread;
  try {
    const source = read();
    spendSteps(source.length * STEPS_PER_CHARACTER);
    const bytes = compiledBytes(source);
    spendUnderBudget(COMPILE_WORK, meter.collects ? bytes * COMPILER_PEAK_FACTOR : bytes);
    if (!meter.collects) return chunkFunction(compile(source, chunkName, nestedCalls));
    // The chunk keeps parts of both strings, where a collection does not replace them.
    spendString(chunkName.length);
    const chunk = compile(flatCopy(source), flatCopy(chunkName), nestedCalls);
    trackChunk(chunk, bytes + chunkName.length);
    return chunkFunction(chunk);
  } catch (error) {
    if (!(error instanceof LuaError) || error.limit !== null) throw error;
    machine.unwind(thread, depth, nestedCalls);
    return [undefined, error.value];
  }
}

/** Concatenates the reader's results until it returns nil or an empty string. */
function readAll(call: LuaCall, reader: LuaValue): string {
  let source = "";
  for (;;) {
    const piece = call.machine.callOne(reader, undefined, undefined);
    if (piece === undefined || piece === "") return source;
    if (typeof piece !== "string" && typeof piece !== "number") {
      call.fail("reader function must return a string");
    }
    spendPieces(1);
    const text = describe(piece);
    // A collection cannot reach `source`, so it is charged for its own copy of each piece.
    if (meter.collects) spendString(text.length);
    source += meter.collects ? flatCopy(text) : text;
  }
}

const DIGITS = /^[ \t\n\v\f\r]*([+-]?)([\da-z]+)[ \t\n\v\f\r]*$/i;
const UNSIGNED_MAX = 2n ** 64n - 1n;

/** Parses like C's `strtoul`, in base 2 to 36: 64 bits, negated by a minus sign. Returns undefined for invalid text. */
function parseUnsigned(text: string, base: number): number | undefined {
  const found = DIGITS.exec(text.split("\0", 1)[0]);
  if (found === null) return undefined;
  const digits = base === 16 ? found[2].replace(/^0x(?=[\da-f])/i, "") : found[2];
  const scale = BigInt(base);
  let value = 0n;
  for (const digit of digits) {
    const amount = Number.parseInt(digit, 36);
    if (amount >= base) return undefined;
    if (value <= UNSIGNED_MAX) value = value * scale + BigInt(amount);
  }
  if (value > UNSIGNED_MAX) return Number(UNSIGNED_MAX);
  return Number(found[1] === "-" ? BigInt.asUintN(64, -value) : value);
}

function guarded(
  machine: Interpreter,
  run: () => readonly LuaValue[],
  handle: (value: LuaValue) => readonly LuaValue[],
): readonly LuaValue[] {
  const { thread, nestedCalls } = machine;
  const { depth } = thread;
  try {
    return [true, ...run()];
  } catch (error) {
    if (!(error instanceof LuaError) || error.limit !== null) throw error;
    // Runs before unwinding, so that the handler sees the failing calls.
    const values = handle(error.value);
    thread.close(thread.frames[depth].top);
    machine.unwind(thread, depth, nestedCalls);
    return [false, ...values];
  }
}

function handleError(machine: Interpreter, handler: LuaValue, value: LuaValue): LuaValue {
  try {
    return machine.callOne(handler, value, undefined);
  } catch (error) {
    if (!(error instanceof LuaError) || error.limit !== null) throw error;
    return "error in error handling";
  }
}

/** If `err` is not a string or number, Redis returns the table and that value. */
function messageOf(value: LuaValue): readonly LuaValue[] {
  if (!(value instanceof LuaTable)) return [value];
  const message = value.get("err");
  return typeof message === "string" || typeof message === "number" ? [message] : [value, message];
}
