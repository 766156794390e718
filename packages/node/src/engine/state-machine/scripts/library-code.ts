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
} from "../../lua/index.ts";
import type { FunctionFacts, Registered } from "./registration.ts";
import { argumentList, messageOf, type Runner } from "./runner.ts";
import type { Runtimes } from "./runtimes.ts";
import type { Sha1 } from "../../commands/views/sha1.ts";

const CHUNK_NAME = "@user_function";
/** Arguments of FCALL before the keys. */
const KEYS_AT = 3;
/** What is kept of a library for each byte of its code, which is limited, while a line can make a table of 100 MB. */
const KEPT_PLACES_PER_BYTE = 2;

/** What runs the code of libraries. */
export interface LibraryEngine {
  readonly runner: Runner;
  readonly runtimes: Runtimes;
  readonly sha1: Sha1;
  /** What the library that is being loaded has registered. */
  readonly registered: Map<string, Registered>;
}

interface Loaded {
  readonly functions: ReadonlyMap<string, Registered>;
  /** Undoes what a call has done to the variables around them; null: that can not be done. */
  readonly putBack: (() => void) | null;
}

/**
 * The code of a library, with its functions as they are once it was loaded. What a call does to the variables around them is undone, or
 * the library is loaded anew for each: what they keep would else depend on what has run on this node.
 */
export class LibraryCode {
  readonly #code: string;
  readonly #engine: LibraryEngine;
  #chunk: LuaFunction | null = null;
  /** Null when they have to be loaded for each call, or were not yet. */
  #loaded: Loaded | null = null;

  constructor(code: string, engine: LibraryEngine) {
    this.#code = code;
    this.#engine = engine;
  }

  /** Runs the code of a library that the cluster does not have yet. All that it registers, or an error. */
  register(): readonly FunctionFacts[] | string {
    const loaded = this.#load(true);
    return typeof loaded === "string" ? loaded : [...loaded.functions.values()];
  }

  #load(isFirst: boolean): Loaded | string {
    if (this.#loaded !== null) return this.#loaded;
    const { runtimes, registered } = this.#engine;
    registered.clear();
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
    const callbacks = Array.from(registered.values(), ({ callback }) => callback);
    const putBack = saveState(callbacks, this.#code.length * KEPT_PLACES_PER_BYTE);
    const loaded = { functions: new Map(registered), putBack };
    if (putBack !== null) this.#loaded = loaded;
    return loaded;
  }

  function(facts: FunctionFacts): ScriptFunction {
    return { ...facts, run: (caller, call) => this.#run(facts, caller, call) };
  }

  #run(facts: FunctionFacts, caller: ScriptCaller, call: ScriptCall): void {
    const loaded = this.#load(false);
    if (typeof loaded === "string") return caller.reply.error(loaded);
    const found = loaded.functions.get(facts.name);
    if (found === undefined) return caller.reply.error("ERR Function not found");
    const { runner, runtimes } = this.#engine;
    const { argv } = caller;
    const argumentsAt = KEYS_AT + call.keyCount;
    const values = (): readonly [LuaValue, LuaValue] => [
      argumentList(argv, KEYS_AT, argumentsAt),
      argumentList(argv, argumentsAt, argv.count),
    ];
    const start = { runtime: runtimes.functions, callee: found.callback, values };
    try {
      runner.run(facts, start, caller, call);
    } finally {
      loaded.putBack?.();
    }
  }
}

/** Of what Lua has raised. */
function textOf(error: unknown): string {
  if (!(error instanceof LuaError)) throw error;
  return messageOf(error);
}
