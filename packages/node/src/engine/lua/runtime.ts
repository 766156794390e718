import { baseFunctions } from "./library/base.ts";
import { bitFunctions } from "./library/bit.ts";
import { cjsonTable } from "./library/cjson.ts";
import { cmsgpackTable } from "./library/cmsgpack.ts";
import { coroutineFunctions } from "./library/coroutine.ts";
import { DEFAULT_JSON_SETTINGS, resetJsonSettings, type JsonSettings } from "./library/json.ts";
import { mathFunctions, FIRST_SEED, ScriptRandom } from "./library/math.ts";
import { stringFunctions } from "./library/string.ts";
import { structFunctions } from "./library/struct.ts";
import { tableFunctions } from "./library/table.ts";
import { Interpreter } from "./machine/interpreter.ts";
import type { LuaThread } from "./machine/thread.ts";
import { nativeFunction, type LuaFunction, type NativeFunction } from "./values/function.ts";
import { DEFAULT_LIMITS, type LuaLimits, WORK_PER_STEP } from "./values/limits.ts";
import { meter, spendBytes, stopMeter } from "./values/meter.ts";
import { LuaTable } from "./values/table.ts";
import {
  countIdentitiesFrom,
  HOST_IDENTITIES,
  SCRIPT_IDENTITIES,
  type LuaValue,
  type Tracer,
} from "./values/value.ts";

const TOO_LONG_FOR_V8 = "Invalid string length";

/**
 * The interpreter and the libraries that scripts share. A script leaves no state behind, so one runtime serves for the
 * life of a node and all nodes get the same results.
 */
export class LuaRuntime {
  readonly #machine: Interpreter;
  readonly #mainThread: LuaThread;
  readonly #random = new ScriptRandom();
  readonly #jsonSettings: JsonSettings;
  /** The limits for subsequent calls. */
  limits: LuaLimits;
  /** Supplies the 32-bit seed when a script first needs a random number and has set no seed. */
  drawSeed: () => number = () => FIRST_SEED;

  /** See `JsonSettings` for `knowsArrayMetatable`. */
  constructor(limits: Partial<LuaLimits> = {}, knowsArrayMetatable = true) {
    this.#jsonSettings = { ...DEFAULT_JSON_SETTINGS, knowsArrayMetatable };
    this.limits = { ...DEFAULT_LIMITS, ...limits };
    countIdentitiesFrom(1);
    this.#machine = new Interpreter();
    this.#mainThread = this.#machine.thread;
    this.#mainThread.reset();
    this.#install();
  }

  /** To add a global, call `set` and then `protect`. */
  get globals(): LuaTable {
    return this.#machine.globals;
  }

  /**
   * Makes the globals and all tables reachable from them read-only, and reading a missing global an error. Call it
   * again after installing more tables.
   */
  protect(): void {
    const { globals } = this;
    if (globals.metatable === null) {
      globals.metatable = new LuaTable(0, 1);
      globals.metatable.set(
        "__index",
        nativeFunction((call) => {
          const name = call.string(2);
          return call.fail(`Script attempted to access nonexistent global variable '${name}'`);
        }),
      );
    }
    globals.isReadonly = false;
    protectTable(globals);
    protectTable(this.#machine.stringMetatable!);
    countIdentitiesFrom(HOST_IDENTITIES);
  }

  /**
   * Runs a function and returns all its results. Throws a `LuaError` for an uncaught error or an exceeded limit.
   * Library functions call back through their `LuaCall` instead.
   * `prepare` creates the arguments or sets globals. Tables created there are metered and get the same identities on
   * every node.
   */
  call(callee: LuaFunction, prepare: () => readonly LuaValue[] = () => []): readonly LuaValue[] {
    const machine = this.#machine;
    const { thread } = machine;
    countIdentitiesFrom(SCRIPT_IDENTITIES);
    resetJsonSettings(this.#jsonSettings);
    this.#random.begin(this.drawSeed);
    meter.stepsLeft = this.limits.stepsMax;
    meter.bytesLeft = this.limits.bytesMax;
    meter.stringBytesMax = this.limits.stringBytesMax;
    meter.countsClosures = this.limits.countsClosures;
    meter.countsWork = this.limits.countsWork;
    meter.workLeft = this.limits.stepsMax * WORK_PER_STEP;
    try {
      const values = prepare();
      machine.push(0, callee, values);
      machine.perform(0, values.length, -1);
      return thread.stack.slice(0, thread.top);
    } catch (error) {
      // V8 refused a string that had not been charged yet; report the memory limit.
      if (error instanceof RangeError && error.message === TOO_LONG_FOR_V8) spendBytes(Infinity);
      throw error;
    } finally {
      stopMeter();
      countIdentitiesFrom(HOST_IDENTITIES);
      machine.thread = thread;
      machine.nestedCalls = 0;
      thread.reset();
    }
  }

  /**
   * Reports the stack of the running script to a collection. `chargedBytes` is the allocation that is under way outside
   * commands, or null. Returns false if the script cannot be collected.
   */
  trace(tracer: Tracer, chargedBytes: number | null): boolean {
    const machine = this.#machine;
    tracer.reach(this.#mainThread);
    if (chargedBytes !== null) {
      const { frames, depth } = machine.thread;
      const isNative = depth > 0 && frames[depth].callee.prototype === null;
      tracer.addBytes(isNative ? meter.bytesLeftAtNative - meter.bytesLeft : chargedBytes);
    }
    return machine.beginCollection();
  }

  #install(): void {
    const machine = this.#machine;
    const { globals } = machine;
    const functions = baseFunctions(machine);
    globals.set("_G", globals);
    globals.set("_VERSION", "Lua 5.1");
    for (const [name, native] of Object.entries(functions)) {
      globals.set(name, nativeFunction(native));
    }
    globals.set("next", machine.next!);
    globals.set("coroutine", libraryTable(coroutineFunctions(machine)));
    globals.set("table", libraryTable(tableFunctions));
    const strings = libraryTable(stringFunctions);
    globals.set("string", strings);
    machine.stringMetatable = new LuaTable(0, 1);
    machine.stringMetatable.set("__index", strings);
    const math = libraryTable(mathFunctions(this.#random));
    math.set("pi", Math.PI);
    math.set("huge", Infinity);
    math.set("mod", math.get("fmod"));
    globals.set("math", math);
    globals.set("cjson", cjsonTable(this.#jsonSettings));
    globals.set("struct", libraryTable(structFunctions));
    globals.set("cmsgpack", cmsgpackTable());
    globals.set("bit", libraryTable(bitFunctions));
  }
}

function protectTable(table: LuaTable): void {
  if (table.isReadonly) return;
  table.isReadonly = true;
  for (let entry = table.entryFrom(0); entry >= 0; entry = table.entryAfter(entry)) {
    const value = table.valueAt(entry);
    if (value instanceof LuaTable) protectTable(value);
  }
  if (table.metatable !== null) protectTable(table.metatable);
}

/** A table of functions with the same capacity as in Lua, which determines the order of `pairs`. */
function libraryTable(functions: Readonly<Record<string, NativeFunction>>): LuaTable {
  const names = Object.keys(functions);
  const table = new LuaTable(0, names.length);
  for (const name of names) table.set(name, nativeFunction(functions[name]));
  return table;
}
