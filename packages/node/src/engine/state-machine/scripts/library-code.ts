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
  type LuaFunction,
  type LuaValue,
  type SavedState,
  compiledBytes,
} from "../../lua/index.ts";
import type { FunctionFacts, Registered } from "./registration.ts";
import { argumentList, messageOf, type Runner } from "./runner.ts";
import type { Runtimes } from "./runtimes.ts";
import type { Sha1 } from "../../commands/digest.ts";
import { LoadMeter } from "./script-budget.ts";
import type { BudgetView } from "../../commands/views/budget-view.ts";

const CHUNK_NAME = "@user_function";
/** Arguments of FCALL before the keys. */
const KEYS_AT = 3;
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

export interface LibraryEngine {
  readonly runner: Runner;
  readonly runtimes: Runtimes;
  readonly sha1: Sha1;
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

  function(facts: FunctionFacts): ScriptFunction {
    return { ...facts, run: (caller, call) => this.#run(facts, caller, call) };
  }

  #run(facts: FunctionFacts, caller: ScriptCaller, call: ScriptCall): void {
    const loaded = this.#load(false, caller.budget);
    if (typeof loaded === "string") return caller.reply.error(loaded);
    const found = loaded.functions.get(facts.name);
    if (found === undefined) return caller.reply.error("ERR Function not found");
    // Charges for restoring the upvalues.
    caller.budget?.require((loaded.cost?.bytes ?? 0) / 8, 0);
    const { runner, runtimes } = this.#engine;
    const { argv } = caller;
    const argumentsAt = KEYS_AT + call.keyCount;
    const values = (): readonly [LuaValue, LuaValue] => [
      argumentList(argv, KEYS_AT, argumentsAt),
      argumentList(argv, argumentsAt, argv.count),
    ];
    const start = {
      runtime: runtimes.running("function", caller.olderRedis),
      callee: found.callback,
      values,
      outerState: loaded.saved ?? saveState([found.callback], Infinity)!,
    };
    try {
      runner.run(facts, start, caller, call);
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
