import type {
  ScriptCall,
  ScriptCaller,
  ScriptFunction,
} from "../../commands/views/scripts-view.ts";
import {
  chunkFunction,
  compile,
  LuaError,
  type LuaFunction,
  type LuaValue,
} from "../../lua/index.ts";
import type { FunctionFacts, Registered } from "./registration.ts";
import { argumentList, messageOf, type Runner } from "./runner.ts";
import type { Runtimes } from "./runtimes.ts";
import { keepsNothing } from "./shared-state.ts";

const CHUNK_NAME = "@user_function";
/** Arguments of FCALL before the keys. */
const KEYS_AT = 3;

/** What runs the code of libraries. */
export interface LibraryEngine {
  readonly runner: Runner;
  readonly runtimes: Runtimes;
  /** What the library that is being loaded has registered. */
  readonly registered: Registered[];
}

/**
 * The code of a library, with its functions as they are once it was loaded. One whose functions can keep something in variables around them is
 * loaded anew for each call: what they keep would else depend on what has run on this node.
 */
export class LibraryCode {
  readonly #code: string;
  readonly #engine: LibraryEngine;
  #chunk: LuaFunction | null = null;
  /** Null when they have to be loaded for each call, or were not yet. */
  #loaded: readonly Registered[] | null = null;

  constructor(code: string, engine: LibraryEngine) {
    this.#code = code;
    this.#engine = engine;
  }

  /** Runs the code. All that it registers, or an error. `isFirst`: the cluster does not have it yet. */
  load(isFirst: boolean): readonly Registered[] | string {
    if (this.#loaded !== null) return this.#loaded;
    const { runtimes, registered } = this.#engine;
    registered.length = 0;
    try {
      this.#chunk ??= chunkFunction(compile(this.#code, CHUNK_NAME));
    } catch (error) {
      return `ERR Error compiling function: ${textOf(error).replace(/^ERR /, "")}`;
    }
    try {
      runtimes.loading(isFirst).call(this.#chunk);
    } catch (error) {
      return `ERR Error registering functions: ${textOf(error)}`;
    }
    const functions = [...registered];
    if (functions.every(({ callback }) => keepsNothing(callback))) this.#loaded = functions;
    return functions;
  }

  function(facts: FunctionFacts): ScriptFunction {
    return { ...facts, run: (caller, call) => this.#run(facts, caller, call) };
  }

  #run(facts: FunctionFacts, caller: ScriptCaller, call: ScriptCall): void {
    const functions = this.load(false);
    if (typeof functions === "string") return caller.reply.error(functions);
    const found = functions.find(({ name }) => name === facts.name);
    if (found === undefined) return caller.reply.error("ERR Function not found");
    const { runner, runtimes } = this.#engine;
    const { argv } = caller;
    const argumentsAt = KEYS_AT + call.keyCount;
    const values = (): readonly [LuaValue, LuaValue] => [
      argumentList(argv, KEYS_AT, argumentsAt),
      argumentList(argv, argumentsAt, argv.count),
    ];
    const start = { runtime: runtimes.functions, callee: found.callback, values };
    runner.run(facts, start, caller, call);
  }
}

/** Of what Lua has raised. */
function textOf(error: unknown): string {
  if (!(error instanceof LuaError)) throw error;
  return messageOf(error);
}
