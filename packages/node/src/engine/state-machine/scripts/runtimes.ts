/**
 * The Lua environments. Scripts and functions see the same libraries, except for a few fields of `redis`. A library that is loading sees
 * only a reduced `redis` table.
 */
import type { AgreedSettings } from "../../commands/agreed-settings.ts";
import { LuaRuntime, type LuaLimits, type LuaTable, type NativeFunction } from "../../lua/index.ts";
import { hashString } from "../../lua/values/string-hash.ts";
import { REDIS_VERSION } from "../../commands/redis-version.ts";
import { NO_VERSION_MARK, olderRedisOf, type OlderRedis } from "../../replay/older-redis.ts";
import { loadingLibrary, redisLibrary, osLibrary } from "./redis-library.ts";
import type { ScriptCommands } from "./script-commands.ts";
import { entriesOf } from "./table-entries.ts";
import type { Sha1 } from "../../commands/digest.ts";
import { chargesScriptsEqually, obeysStepLimit } from "../../replay/level-rules.ts";

/** `lua-memory-limit`: the total that one script may allocate, including garbage. V8 may hold a multiple of it. */
const SCRIPT_BYTES_MAX = 128 * 1024 * 1024;
/** These limits must never change, so that a library that loaded once can always be reloaded. */
const LOADING_AGAIN: Partial<LuaLimits> = {
  bytesMax: 512 * 1024 * 1024,
  countsClosures: false,
  countsWork: false,
};
const LOADING_FIRST: Partial<LuaLimits> = {
  bytesMax: SCRIPT_BYTES_MAX,
  countsClosures: true,
  countsWork: true,
};

export const KEYS_HASH: number = hashString("KEYS");
export const ARGV_HASH: number = hashString("ARGV");

export interface RuntimesParts {
  readonly settings: { readonly current: AgreedSettings };
  readonly commands: ScriptCommands;
  readonly sha1: Sha1;
  /** The cluster's feature level. */
  readonly level: () => number;
  /** Implements `redis.register_function`. */
  readonly register: NativeFunction;
}

/** Creates the runtimes lazily, because many nodes never run a script. */
export class Runtimes {
  /** The node started from a snapshot with cached scripts, so the other members have probably run a script. */
  hasRestoredScripts = false;
  readonly #parts: RuntimesParts;
  /** Each has one runtime, except while records of earlier releases are applied. */
  readonly #texts = new Map<OlderRedis | undefined, LuaRuntime>();
  readonly #functions = new Map<OlderRedis | undefined, LuaRuntime>();
  readonly #loading = new Map<OlderRedis | undefined, LuaRuntime>();

  constructor(parts: RuntimesParts) {
    this.#parts = parts;
  }

  running(kind: "script" | "function", olderRedis: OlderRedis | undefined): LuaRuntime {
    const runtimes = kind === "script" ? this.#texts : this.#functions;
    const runtime =
      runtimes.get(olderRedis) ??
      runtimes.getOrInsert(olderRedis, this.#made(kind === "script", olderRedis));
    if (kind === "script") this.#declareArguments(runtime);
    return this.#limited(runtime);
  }

  /**
   * Declares KEYS and ARGV in advance. Otherwise the first script of a process would be charged for growing the table
   * of globals, and a restarted node would abort that script earlier than the others. Older releases do charge it, so
   * for their logs this node imitates a member that has never restarted: it charges unless a script has
   * probably run before.
   */
  #declareArguments({ globals }: LuaRuntime): void {
    if (globals.getString("ARGV", ARGV_HASH) !== undefined) return;
    if (!chargesScriptsEqually(this.#parts.level()) && !this.hasRestoredScripts) return;
    globals.set("KEYS", false);
    globals.set("ARGV", false);
  }

  /** The rules under which libraries load now. A node may reload a library at any time, so no record's mark counts. */
  get loadingRules(): OlderRedis | undefined {
    return olderRedisOf(this.#parts.level(), NO_VERSION_MARK);
  }

  /** `isFirst` is true for a new library, and false when a stored one is reloaded. */
  loading(isFirst: boolean): LuaRuntime {
    const rules = this.loadingRules;
    if (!this.#loading.has(rules)) this.#loading.set(rules, this.#bare(rules));
    const runtime = this.#loading.get(rules)!;
    runtime.limits = { ...runtime.limits, ...(isFirst ? LOADING_FIRST : LOADING_AGAIN) };
    return runtime;
  }

  /** Applies the current cluster-wide limits. */
  #limited(runtime: LuaRuntime): LuaRuntime {
    const { scriptStepsMax } = this.#parts.settings.current;
    const stepsMax = obeysStepLimit(this.#parts.level()) ? scriptStepsMax : Number.MAX_SAFE_INTEGER;
    if (runtime.limits.stepsMax !== stepsMax) runtime.limits = { ...runtime.limits, stepsMax };
    return runtime;
  }

  #made(forTexts: boolean, olderRedis: OlderRedis | undefined): LuaRuntime {
    const { commands, sha1 } = this.#parts;
    const runtime = new LuaRuntime({ bytesMax: SCRIPT_BYTES_MAX }, !olderRedis?.lacksNewerLua);
    runtime.drawSeed = () => commands.drawSeed();
    install(runtime, redisLibrary(commands, sha1, { forTexts, olderRedis }), olderRedis);
    if (!olderRedis?.lacksOsLibrary) runtime.globals.set("os", osLibrary(commands));
    runtime.protect();
    return runtime;
  }

  #bare(olderRedis: OlderRedis | undefined): LuaRuntime {
    const { register, commands } = this.#parts;
    const runtime = new LuaRuntime({}, !olderRedis?.lacksNewerLua);
    const { globals } = runtime;
    for (const [name] of entriesOf(globals)) globals.set(name, undefined);
    const library = loadingLibrary(register, commands, olderRedis?.version ?? REDIS_VERSION);
    install(runtime, library, olderRedis);
    runtime.protect();
    // Reading a missing field raises the same error as reading a missing global.
    library.metatable = globals.metatable;
    return runtime;
  }
}

/** `server` is Valkey's name for the same table. */
function install(
  { globals }: LuaRuntime,
  library: LuaTable,
  olderRedis: OlderRedis | undefined,
): void {
  globals.set("redis", library);
  if (!olderRedis?.lacksNewerLua) globals.set("server", library);
}
