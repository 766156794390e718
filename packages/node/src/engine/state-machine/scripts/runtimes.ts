/**
 * The Lua environments. Scripts and functions see the same libraries, except for a few fields of `redis`. A library that is loading sees
 * only a reduced `redis` table.
 */
import {
  LuaRuntime,
  nativeFunction,
  NOTHING,
  LuaError,
  LuaTable,
  type LuaLimits,
  type LuaCall,
  type NativeFunction,
  type LuaValue,
} from "../../lua/index.ts";
import { REDIS_VERSION } from "../../commands/redis-version.ts";
import { NO_VERSION_MARK, olderRedisOf, type OlderRedis } from "../../replay/older-redis.ts";
import type { ScriptCommands, ScriptsParts } from "./script-commands.ts";
import { entriesOf, errorTable } from "./lua-reply.ts";
import type { Sha1 } from "../../commands/digest.ts";
import {
  chargesScriptsEqually,
  hasRedis88Texts,
  obeysStepLimit,
} from "../../replay/level-rules.ts";
import { spendSteps, spendText, spendWork, spendUnderBudget } from "../../lua/values/meter.ts";
import { parseNumber, formatNumber } from "../../lua/numbers/number-text.ts";
import { hashString } from "../../lua/values/table-layout.ts";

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

export interface RuntimesParts extends Pick<ScriptsParts, "settings" | "sha1" | "level"> {
  readonly commands: ScriptCommands;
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
    const runtime = this.#loading.getOrInsertComputed(rules, () => this.#bare(rules));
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

// The `redis` table that scripts see. Its fields are set in Redis's order, which determines the order of `pairs`. Error messages match
// Redis's.

/** The levels of `redis.log`, from least to most severe. */
const LOG_LEVELS = ["debug", "verbose", "notice", "warning"] as const;

/** Accepted for compatibility. A script's writes always reach all nodes. */
const REPLICATION_FLAGS: Readonly<Record<string, number>> = {
  REPL_NONE: 0,
  REPL_AOF: 1,
  REPL_SLAVE: 2,
  REPL_REPLICA: 2,
  REPL_ALL: 3,
};

/** A longer message of `redis.abort` is truncated. */
const ABORT_TEXT_BYTES_MAX = 64 * 1024;

type Field = readonly [name: string, value: LuaValue | NativeFunction];

export interface RedisLibraryKind {
  /** True for EVAL scripts, which have a few more fields than library functions. */
  readonly forTexts: boolean;
  readonly olderRedis: OlderRedis | undefined;
}

/** The table for running code. */
export function redisLibrary(
  commands: ScriptCommands,
  sha1: Sha1,
  { forTexts, olderRedis }: RedisLibraryKind,
): LuaTable {
  return tableOf([
    ["call", (call) => runCommand(commands, call, true)],
    ["pcall", (call) => runCommand(commands, call, false)],
    ...logFields(commands),
    ...versionFields(olderRedis?.version ?? REDIS_VERSION),
    ["setresp", (call) => setProtocol(commands, call)],
    ["sha1hex", (call) => hashText(sha1, call)],
    ["error_reply", errorReply],
    ["status_reply", statusReply],
    ["set_repl", (call) => setReplication(commands, call)],
    ...Object.entries(REPLICATION_FLAGS),
    ["acl_check_cmd", (call) => checkRights(commands, call)],
    ...(forTexts ? TEXT_FIELDS : []),
    ...(olderRedis?.lacksNewerLua ? [] : [["abort", abort] as const]),
  ]);
}

export function osLibrary(commands: ScriptCommands): LuaTable {
  return tableOf([["clock", () => commands.workSeconds()]]);
}

/** The reduced table that is available while a library loads. */
export function loadingLibrary(
  register: NativeFunction,
  commands: ScriptCommands,
  version: string,
): LuaTable {
  return tableOf([
    ["register_function", register],
    ...logFields(commands),
    ...versionFields(version),
  ]);
}

/** Stubs, because there is no debugger and scripts are always replicated. */
const TEXT_FIELDS: readonly Field[] = [
  ["breakpoint", () => false],
  ["debug", () => NOTHING],
  ["replicate_commands", () => true],
];

function tableOf(fields: readonly Field[]): LuaTable {
  const table = new LuaTable();
  for (const [name, value] of fields) {
    table.set(name, typeof value === "function" ? nativeFunction(value) : value);
  }
  return table;
}

function logFields(commands: ScriptCommands): readonly Field[] {
  return [
    ["log", (call) => writeLog(commands, call)],
    ...LOG_LEVELS.map((level, number) => [`LOG_${level.toUpperCase()}`, number] as const),
  ];
}

function versionFields(text: string): readonly Field[] {
  const [major, minor, patch] = text.split(".").map(Number);
  return [
    ["REDIS_VERSION_NUM", (major << 16) | (minor << 8) | patch],
    ["REDIS_VERSION", text],
  ];
}

function runCommand(commands: ScriptCommands, call: LuaCall, raises: boolean): LuaValue {
  const misuse = commands.read(call);
  if (misuse !== null) return refuse(call, errorTable(misuse, false), raises);
  const refusal = commands.run();
  if (refusal !== null) return refuse(call, errorTable(refusal, true), raises);
  const { value, errorText } = commands.answer;
  // The reply must become garbage when the script drops it.
  commands.answer.value = undefined;
  return errorText === null ? value : refuse(call, value, raises);
}

function refuse(call: LuaCall, error: LuaValue, raises: boolean): LuaValue {
  return raises ? call.raise(error) : error;
}

/** Raises `text` with the code ERR. */
function fail(call: LuaCall, text: string): never {
  return call.raise(errorTable(`ERR ${text}`, false));
}

/** Ends the script and undoes its changes. It does so whatever its argument is, because a script that got here must not commit. */
function abort(call: LuaCall): never {
  const given = call.get(1);
  const reason = given instanceof LuaTable ? given.get("err") : given;
  const text = (asText(reason) ?? "no reason given").slice(0, ABORT_TEXT_BYTES_MAX);
  throw new LuaError(`the script called redis.abort: ${text}`, "stop");
}

/** Logging is expensive, because writing a line is slow and a verbose script could fill the disk. */
const LOG_STEPS = 5000;

function writeLog(commands: ScriptCommands, call: LuaCall): LuaValue | readonly LuaValue[] {
  if (call.count < 2) fail(call, "redis.log() requires two arguments or more.");
  const number = asNumber(call.get(1));
  if (number === undefined) fail(call, "First argument must be a number (log level).");
  const level = LOG_LEVELS[Math.trunc(number)];
  if (level === undefined) {
    // A library that is loading cannot catch the error, so it gets the newest text.
    const isOlder = commands.isRunning && !commands.follows(hasRedis88Texts);
    fail(call, isOlder ? "Invalid debug level." : "Invalid log level.");
  }
  spendSteps(LOG_STEPS);
  const words = call
    .values(2)
    .map(asText)
    .filter((word) => word !== null);
  spendText(words.reduce((length, word) => length + word.length, 0));
  commands.log(level, words.join(" "));
  return NOTHING;
}

function setProtocol(commands: ScriptCommands, call: LuaCall): readonly LuaValue[] {
  if (call.count !== 1) fail(call, "redis.setresp() requires one argument.");
  const version = Math.trunc(asNumber(call.get(1)) ?? 0);
  if (version !== 2 && version !== 3) fail(call, "RESP version must be 2 or 3.");
  commands.answer.protocol = version;
  return NOTHING;
}

/** The fixed cost of a hash. Each byte costs one more step. */
const HASH_STEPS = 100;

function hashText(sha1: Sha1, call: LuaCall): LuaValue {
  if (call.count !== 1) fail(call, "wrong number of arguments");
  const text = asText(call.get(1)) ?? "";
  spendSteps(HASH_STEPS + text.length);
  spendUnderBudget(64, 64);
  return sha1(Buffer.from(text, "latin1")).toString("hex");
}

const WRONG_REPLY = "ERR wrong number or type of arguments";

function errorReply(call: LuaCall): LuaValue {
  const text = call.get(1);
  if (call.count !== 1 || typeof text !== "string") return errorTable(WRONG_REPLY, false);
  spendText(text.length);
  return errorTable(withCode(text.startsWith("-") ? text.slice(1) : text), false);
}

/** The text before the first space is the error code. A text without a space gets ERR. */
function withCode(text: string): string {
  const blank = text.indexOf(" ");
  const message = text.slice(blank + 1).replace(/^[\r\n]+|(?<![\r\n])[\r\n]+$/g, "");
  return `${blank < 0 ? "ERR" : text.slice(0, blank)} ${message}`;
}

function statusReply(call: LuaCall): LuaValue {
  const text = call.get(1);
  if (call.count !== 1 || typeof text !== "string") return errorTable(WRONG_REPLY, false);
  return tableOf([["ok", text]]);
}

function setReplication(commands: ScriptCommands, call: LuaCall): readonly LuaValue[] {
  if (call.count !== 1) {
    const required = commands.follows(hasRedis88Texts) ? "one argument" : "two arguments";
    fail(call, `redis.set_repl() requires ${required}.`);
  }
  const flags = Math.trunc(asNumber(call.get(1)) ?? 0);
  if ((flags & ~REPLICATION_FLAGS["REPL_ALL"]) !== 0) {
    fail(call, "Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
  }
  return NOTHING;
}

function checkRights(commands: ScriptCommands, call: LuaCall): LuaValue {
  const misuse = commands.read(call);
  if (misuse !== null) call.raise(errorTable(misuse, false));
  const mayRun = commands.mayRun();
  return typeof mayRun === "string" ? fail(call, mayRun) : mayRun;
}

/** Follows Lua's coercion, which accepts numeric strings. */
function asNumber(value: LuaValue): number | undefined {
  if (typeof value !== "string") return typeof value === "number" ? value : undefined;
  spendWork(value.length >>> 3);
  return parseNumber(value);
}

/** Follows Lua's coercion, which accepts numbers. */
function asText(value: LuaValue): string | null {
  if (typeof value === "string") return value;
  return typeof value === "number" ? formatNumber(value) : null;
}
