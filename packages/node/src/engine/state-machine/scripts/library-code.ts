/** Loads a library's code, collects the functions that it registers, and runs them. */

import { FIRST_KEY } from "./script-read-ahead.ts";
import type {
  ScriptCall,
  ScriptCaller,
  ScriptFunction,
} from "../../commands/views/scripts-view.ts";
import {
  chunkFunction,
  compile,
  LuaError,
  saveState,
  compiledBytes,
  LuaFunction,
  LuaTable,
  NOTHING,
  type LuaValue,
  type SavedState,
  type LuaCall,
} from "../../lua/index.ts";
import { argumentList, messageOf, runScript, type ScriptEngine } from "./runner.ts";
import type { Runtimes } from "./runtimes.ts";
import { LoadMeter } from "./script-budget.ts";
import type { BudgetView } from "../../commands/views/budget-view.ts";
import { scriptFlag } from "../../commands/scripting/script-flags.ts";
import { describe } from "../../lua/library/base.ts";
import { errorTable, entriesOf } from "./lua-reply.ts";

const CHUNK_NAME = "@user_function";
/**
 * The most variables and table fields that are saved between calls, per byte of code. The code size is limited, but one
 * line can build a table of 100 MB.
 */
const KEPT_PLACES_PER_BYTE = 2;

/**
 * A library that allocates more than this while it loads is not kept loaded, but reloaded for each call. Allocation is
 * the measure because a short substring can keep a long string alive.
 */
function keptBytesMax(code: string): number {
  return 4096 + code.length * 32;
}

/** The most memory that a loaded library keeps. */
export function libraryBytes(code: string): number {
  return compiledBytes(code) + keptBytesMax(code);
}

export interface LibraryEngine extends ScriptEngine {
  /** What the library that is being loaded has registered. */
  readonly registered: Map<string, Registered>;
}

interface Loaded {
  readonly functions: ReadonlyMap<string, Registered>;
  /** The functions' upvalues. Null if they could not be saved. */
  readonly saved: SavedState | null;
  /** What loading has cost. Null if the cluster's feature level predates request budgets. */
  readonly cost: LoadMeter | null;
  readonly rules: Runtimes["loadingRules"];
}

/**
 * A library's code and its loaded functions. After each call, the upvalues are restored or the library is reloaded. Otherwise their values
 * would depend on which calls this node has run. A call that changes them therefore fails.
 */
export class LibraryCode {
  readonly #code: string;
  readonly #engine: LibraryEngine;
  #chunk: LuaFunction | null = null;
  /** Null before the first load, and if the library must be reloaded for each call. */
  #loaded: Loaded | null = null;

  constructor(code: string, engine: LibraryEngine) {
    this.#code = code;
    this.#engine = engine;
  }

  /** Runs the code of a new library. Returns the functions that it registers, or an error. */
  register(budget: BudgetView | undefined): readonly FunctionFacts[] | string {
    const loaded = this.#load(true, budget);
    return typeof loaded === "string" ? loaded : [...loaded.functions.values()];
  }

  #load(isFirst: boolean, budget: BudgetView | undefined): Loaded | string {
    const { runtimes, registered } = this.#engine;
    const rules = runtimes.loadingRules;
    // A node that restarts loads under the current rules, so the others must do so too.
    if (this.#loaded?.rules !== rules) this.#loaded = null;
    if (this.#loaded !== null && (budget === undefined || this.#loaded.cost !== null))
      return this.#loaded;
    const cost = budget === undefined ? null : new LoadMeter(isFirst);
    registered.clear();
    try {
      this.#chunk ??= chunkFunction(compile(this.#code, CHUNK_NAME));
    } catch (error) {
      return `ERR Error compiling function: ${textOf(error).replace(/^ERR /, "")}`;
    }
    try {
      runtimes.loading(isFirst).call(this.#chunk, () => {
        cost?.start();
        return [];
      });
    } catch (error) {
      if (cost !== null) budget?.require(cost.workNs, cost.bytes);
      return `ERR Error registering functions: ${textOf(error)}`;
    }
    const callbacks = Array.from(registered.values(), ({ callback }) => callback);
    const isSmall = (cost?.bytes ?? 0) <= keptBytesMax(this.#code);
    const state = isSmall ? saveState(callbacks, this.#code.length * KEPT_PLACES_PER_BYTE) : null;
    const saved = state?.isComplete === true ? state : null;
    const loaded = { functions: new Map(registered), saved, cost, rules };
    if (cost !== null) registered.clear();
    this.#loaded = saved === null ? null : loaded;
    // Only loads that happen on all nodes may be charged: that of a new library, and of one that is reloaded for each
    // call.
    if (cost !== null && (isFirst || saved === null)) budget?.require(cost.workNs, cost.bytes);
    return loaded;
  }

  functions(all: readonly FunctionFacts[]): ScriptFunction[] {
    return all.map(({ name, description, flags }) => {
      const facts = { name, description, flags };
      return { ...facts, run: (caller, call) => this.#run(facts, caller, call) };
    });
  }

  #run(facts: FunctionFacts, caller: ScriptCaller, call: ScriptCall): void {
    const loaded = this.#load(false, caller.budget);
    if (typeof loaded === "string") return caller.reply.error(loaded);
    const found = loaded.functions.get(facts.name);
    if (found === undefined) return caller.reply.error("ERR Function not found");
    // Charges for restoring the upvalues.
    caller.budget?.require((loaded.cost?.bytes ?? 0) / 8, 0);
    const { commands, runtimes } = this.#engine;
    const { argv } = caller;
    const argumentsAt = FIRST_KEY + call.keyCount;
    const values = (): readonly [LuaValue, LuaValue] => [
      argumentList(argv, FIRST_KEY, argumentsAt),
      argumentList(argv, argumentsAt, argv.count),
    ];
    const runtime = runtimes.running("function", caller.olderRedis);
    const outerState = loaded.saved ?? saveState([found.callback], Infinity)!;
    try {
      runScript(
        commands,
        facts,
        { runtime, callee: found.callback, values, outerState },
        caller,
        call,
      );
    } finally {
      loaded.saved?.restore();
    }
  }
}

/** The message of a Lua error. Other errors are rethrown. */
function textOf(error: unknown): string {
  if (!(error instanceof LuaError)) throw error;
  return messageOf(error);
}

// Implements `redis.register_function`, which takes a name and a callback, or a table of named arguments.

export interface FunctionFacts {
  readonly name: string;
  readonly description: string | null;
  readonly flags: number;
}

export interface Registered extends FunctionFacts {
  readonly callback: LuaFunction;
}

export const WRONG_NAME =
  "Library names can only contain letters, numbers, or underscores(_) and must be at least one character long";

export function isName(name: string): boolean {
  return /^\w+$/.test(name);
}

/** The error for a function that has saved `redis.register_function` during loading and calls it later. */
export function refuseRegistration(call: LuaCall): never {
  const text = "ERR redis.register_function can only be called on FUNCTION LOAD command";
  return call.raise(errorTable(text, false));
}

/** Reads a call of `redis.register_function` and adds what it registers. */
export function registerFunction(
  call: LuaCall,
  functions: Map<string, Registered>,
): readonly LuaValue[] {
  const read = readArguments(call);
  const refuse = (text: string): never => call.raise(errorTable(`ERR ${text}`, false));
  if (typeof read === "string") return refuse(read);
  if (!isName(read.name)) return refuse(WRONG_NAME);
  if (functions.has(read.name)) return refuse("Function already exists in the library");
  functions.set(read.name, read);
  return NOTHING;
}

function readArguments(call: LuaCall): Registered | string {
  if (call.count === 1) return readNamed(call.get(1));
  if (call.count !== 2) return "wrong number of arguments to redis.register_function";
  const name = asText(call.get(1));
  if (name === null) return "first argument to redis.register_function must be a string";
  const callback = call.get(2);
  return callback instanceof LuaFunction
    ? { name, description: null, flags: 0, callback }
    : "second argument to redis.register_function must be a function";
}

interface Named {
  name: string | null;
  description: string | null;
  flags: number;
  callback: LuaFunction | null;
}

function readNamed(table: LuaValue): Registered | string {
  if (!(table instanceof LuaTable)) {
    return "calling redis.register_function with a single argument is only applicable to Lua table (representing named arguments).";
  }
  const named: Named = { name: null, description: null, flags: 0, callback: null };
  for (const [name, value] of entriesOf(table)) {
    const key = asText(name);
    if (key === null) return "named argument key given to redis.register_function is not a string";
    const error = readField(named, key.toLowerCase(), value);
    if (error !== null) return error;
  }
  const { name, description, flags, callback } = named;
  if (name === null) return "redis.register_function must get a function name argument";
  if (callback === null) return "redis.register_function must get a callback argument";
  return { name, description, flags, callback };
}

function readField(named: Named, key: string, value: LuaValue): string | null {
  switch (key) {
    case "function_name":
      named.name = asText(value);
      return named.name === null ? mustBe("function_name", "string") : null;
    case "description":
      named.description = asText(value);
      return named.description === null ? mustBe("description", "string") : null;
    case "callback":
      named.callback = value instanceof LuaFunction ? value : null;
      return named.callback === null ? mustBe("callback", "function") : null;
    case "flags": {
      if (!(value instanceof LuaTable)) {
        return "flags argument to redis.register_function must be a table representing function flags";
      }
      const flags = readFlags(value);
      named.flags = flags ?? 0;
      return flags === null ? "unknown flag given" : null;
    }
    default:
      return "unknown argument given to redis.register_function";
  }
}

function mustBe(name: string, type: string): string {
  return `${name} argument given to redis.register_function must be a ${type}`;
}

function readFlags(list: LuaTable): number | null {
  let flags = 0;
  for (let at = 1; list.get(at) !== undefined; at++) {
    const flag = scriptFlag((asText(list.get(at)) ?? "").toLowerCase());
    if (flag === 0) return null;
    flags |= flag;
  }
  return flags;
}

/** Follows Lua's coercion, which accepts numbers. */
function asText(value: LuaValue): string | null {
  return typeof value === "string" || typeof value === "number" ? describe(value) : null;
}
