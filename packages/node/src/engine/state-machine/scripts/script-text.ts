import type { CachedScript, ScriptCall, ScriptCaller } from "../../commands/views/scripts-view.ts";
import { chunkFunction, compile, LuaError, type LuaFunction } from "../../lua/index.ts";
import { argumentList, messageOf, type Runner } from "./runner.ts";
import { ARGV_HASH, KEYS_HASH, type Runtimes } from "./runtimes.ts";
import type { Sha1 } from "../../commands/digest.ts";

const CHUNK_NAME = "@user_script";
/** Arguments of EVAL before the keys. */
const KEYS_AT = 3;

export interface ScriptEngine {
  readonly runner: Runner;
  readonly runtimes: Runtimes;
  readonly sha1: Sha1;
}

/** A script as it came by EVAL or SCRIPT LOAD. It is compiled when it first runs on this node. */
export class ScriptText implements CachedScript {
  /** Orders the scripts of the cache by their last use. */
  lastUse = 0;
  readonly hash: string;
  /** A byte string. */
  readonly text: string;
  readonly flags: number | null;
  readonly #code: string;
  readonly #engine: ScriptEngine;
  #chunk: LuaFunction | null = null;

  constructor(
    { text, hash }: { readonly text: string; readonly hash: string },
    { code, flags }: { readonly code: string; readonly flags: number | null },
    engine: ScriptEngine,
  ) {
    this.text = text;
    this.hash = hash;
    this.#code = code;
    this.flags = flags;
    this.#engine = engine;
  }

  /** Returns the compilation error, or null. */
  compile(): string | null {
    try {
      this.#chunk = chunkFunction(compile(this.#code, CHUNK_NAME));
      return null;
    } catch (error) {
      if (!(error instanceof LuaError)) throw error;
      const text = messageOf(error).replace(/^ERR /, "");
      return `ERR Error compiling script (new function): ${text}`;
    }
  }

  run(caller: ScriptCaller, call: ScriptCall): void {
    const error = this.#chunk === null ? this.compile() : null;
    if (error !== null) return caller.reply.error(error);
    const { runner, runtimes } = this.#engine;
    const runtime = runtimes.running("script", caller.olderRedis);
    const { argv } = caller;
    const argumentsAt = KEYS_AT + call.keyCount;
    const values = (): readonly [] => {
      runtime.globals.setString("KEYS", KEYS_HASH, argumentList(argv, KEYS_AT, argumentsAt));
      runtime.globals.setString("ARGV", ARGV_HASH, argumentList(argv, argumentsAt, argv.count));
      return [];
    };
    const running = { name: this.hash, flags: this.flags };
    runner.run(running, { runtime, callee: this.#chunk!, values }, caller, call);
  }
}
