/**
 * The script cache, which is part of the replicated state. So is the LRU order of scripts added by EVAL: only uses that go through the log
 * update it.
 */
import type { Journal, Restorable } from "@ferrite/storage";
import type {
  CachedScript,
  ScriptCacheView,
  ScriptCall,
  ScriptCaller,
} from "../../commands/views/scripts-view.ts";
import { readScript, type Described } from "./first-line.ts";
import { chargeCode } from "./script-budget.ts";
import type { BudgetView } from "../../commands/views/budget-view.ts";
import {
  compiledBytes,
  chunkFunction,
  compile,
  LuaError,
  type LuaFunction,
} from "../../lua/index.ts";
import { FIRST_KEY } from "./script-read-ahead.ts";
import { argumentList, messageOf, runScript, type ScriptEngine } from "./runner.ts";
import { ARGV_HASH, KEYS_HASH } from "./runtimes.ts";

/** The size limit of one script, because compiling it stalls every node. */
export const SCRIPT_BYTES_MAX: number = 1024 * 1024;
/** Scripts added only by EVAL are evicted in LRU order beyond this count. */
export const EVALUATED_SCRIPTS_MAX = 1000;
/** The total source size of scripts added only by EVAL. */
export const EVALUATED_BYTES_MAX: number = 4 * 1024 * 1024;
/** Scripts added by SCRIPT LOAD stay until SCRIPT FLUSH. */
export const LOADED_SCRIPTS_MAX = 10_000;
/** The total source size of scripts added by SCRIPT LOAD. */
export const LOADED_BYTES_MAX: number = 8 * 1024 * 1024;

/** The snapshot form: the script sources, least recently used first. */
export interface ScriptCacheRecord {
  readonly evaluated: readonly Uint8Array[];
  readonly loaded: readonly Uint8Array[];
}

export class ScriptCache implements ScriptCacheView, Restorable {
  readonly #engine: ScriptEngine;
  readonly #journal: Journal;
  #byText = new Map<string, ScriptText>();
  #evaluated = new Stored();
  #loaded = new Stored();
  #uses = 0;
  #isSortDue = false;

  constructor(engine: ScriptEngine, journal: Journal) {
    this.#engine = engine;
    this.#journal = journal;
  }

  capture(): () => void {
    const before = [
      new Map(this.#byText),
      new Stored(this.#evaluated.scripts.values()),
      new Stored(this.#loaded.scripts.values()),
    ] as const;
    return () => void ([this.#byText, this.#evaluated, this.#loaded] = before);
  }

  get isEmpty(): boolean {
    return this.#byText.size === 0;
  }

  get count(): number {
    return this.#byText.size;
  }

  get bytes(): number {
    return this.#evaluated.bytes + this.#loaded.bytes;
  }

  get memoryBytes(): number {
    return this.#evaluated.memoryBytes + this.#loaded.memoryBytes;
  }

  byHash(hash: string): ScriptText | undefined {
    return this.#evaluated.scripts.get(hash) ?? this.#loaded.scripts.get(hash);
  }

  byText(text: string): ScriptText | undefined {
    return this.#byText.get(text);
  }

  take(text: string, reason: "evaluated" | "loaded", budget?: BudgetView): ScriptText | string {
    if (reason === "loaded") this.#journal.preserve(this);
    const known = this.#byText.get(text);
    if (known === undefined) return this.#add(text, reason, budget);
    if (reason === "evaluated") this.used(known);
    else if (this.#evaluated.scripts.has(known.hash)) {
      if (!this.#hasRoomToLoad(text)) return TOO_MANY;
      this.#evaluated.remove(known);
      this.#loaded.add(known);
    }
    return known;
  }

  /** A rollback restores the order, because a request that the members skip has run on only some of them. */
  used({ hash }: CachedScript): void {
    const script = this.#evaluated.moveToEnd(hash);
    if (script === undefined) return;
    const { lastUse } = script;
    script.lastUse = ++this.#uses;
    this.#journal.onRollBack(() => {
      script.lastUse = lastUse;
      if (!this.#isSortDue) this.#journal.afterEnd(() => this.#sortByUse());
      this.#isSortDue = true;
    });
  }

  clear(): void {
    this.#journal.preserve(this);
    this.#byText = new Map();
    this.#evaluated = new Stored();
    this.#loaded = new Stored();
  }

  record(): ScriptCacheRecord {
    return { evaluated: this.#evaluated.texts(), loaded: this.#loaded.texts() };
  }

  /** @throws RangeError if the record is malformed */
  restore({ evaluated, loaded }: ScriptCacheRecord): void {
    this.clear();
    for (const [texts, stored] of [
      [evaluated, this.#evaluated],
      [loaded, this.#loaded],
    ] as const) {
      for (const bytes of texts) {
        if (!(bytes instanceof Uint8Array)) throw new RangeError("a script is no text");
        const text = Buffer.from(bytes).toString("latin1");
        const facts = readScript(text);
        if (typeof facts === "string") throw new RangeError(facts);
        this.#keep(new ScriptText(text, facts, this.#engine), stored);
      }
    }
  }

  /** The input to the state hash. */
  hashes(): readonly (readonly string[])[] {
    return [[...this.#evaluated.scripts.keys()], [...this.#loaded.scripts.keys()]];
  }

  #add(text: string, reason: "evaluated" | "loaded", budget?: BudgetView): ScriptText | string {
    if (text.length > SCRIPT_BYTES_MAX) return TOO_LONG;
    chargeCode(budget, text);
    const facts = readScript(text);
    if (typeof facts === "string") return `ERR ${facts}`;
    const script = new ScriptText(text, facts, this.#engine);
    const error = script.compile();
    if (error !== null) return error;
    if (reason === "loaded") {
      if (!this.#hasRoomToLoad(text)) return TOO_MANY;
      this.#keep(script, this.#loaded);
    } else {
      this.#keep(script, this.#evaluated);
      const evicted = this.#makeRoom();
      // A stopped script stays cached like one that has failed, because clients go on to call it by its hash.
      this.#journal.onRollBack((willRunAgain) => willRunAgain && this.#takeBack(script, evicted));
    }
    return script;
  }

  #keep(script: ScriptText, stored: Stored): void {
    script.lastUse = ++this.#uses;
    this.#byText.set(script.text, script);
    stored.add(script);
  }

  #hasRoomToLoad(text: string): boolean {
    const { scripts, bytes } = this.#loaded;
    return scripts.size < LOADED_SCRIPTS_MAX && bytes + text.length <= LOADED_BYTES_MAX;
  }

  /** Returns the evicted scripts. */
  #makeRoom(): readonly ScriptText[] {
    const { scripts } = this.#evaluated;
    const evicted: ScriptText[] = [];
    for (const script of scripts.values()) {
      const isFull =
        scripts.size > EVALUATED_SCRIPTS_MAX || this.#evaluated.bytes > EVALUATED_BYTES_MAX;
      if (!isFull) break;
      this.#evaluated.remove(script);
      this.#byText.delete(script.text);
      evicted.push(script);
    }
    return evicted;
  }

  #sortByUse(): void {
    const scripts = [...this.#evaluated.scripts.values()];
    this.#evaluated = new Stored(scripts.toSorted((one, other) => one.lastUse - other.lastUse));
    this.#isSortDue = false;
  }

  #takeBack(added: ScriptText, evicted: readonly ScriptText[]): void {
    this.#evaluated.remove(added);
    this.#byText.delete(added.text);
    this.#evaluated = new Stored([...evicted, ...this.#evaluated.scripts.values()]);
    for (const script of evicted) this.#byText.set(script.text, script);
  }
}

const TOO_LONG = `ERR a script can have ${SCRIPT_BYTES_MAX} bytes`;
const TOO_MANY = `ERR no more than ${LOADED_SCRIPTS_MAX} scripts of ${LOADED_BYTES_MAX} bytes together can be loaded: SCRIPT FLUSH forgets all`;

/** Scripts by their hash, in order. */
class Stored {
  readonly scripts = new Map<string, ScriptText>();
  bytes = 0;
  memoryBytes = 0;
  /** The hash of the most recently used script. It avoids reordering when a script runs several times in a row. */
  #last = "";

  constructor(scripts: Iterable<ScriptText> = []) {
    for (const script of scripts) this.add(script);
  }

  add(script: ScriptText): void {
    this.scripts.set(script.hash, script);
    this.bytes += script.text.length;
    this.memoryBytes += compiledBytes(script.text);
    this.#last = script.hash;
  }

  remove({ hash, text }: ScriptText): void {
    if (!this.scripts.delete(hash)) return;
    this.bytes -= text.length;
    this.memoryBytes -= compiledBytes(text);
  }

  /** Returns the script if it has moved. */
  moveToEnd(hash: string): ScriptText | undefined {
    if (hash === this.#last) return undefined;
    const script = this.scripts.get(hash);
    if (script === undefined) return undefined;
    this.scripts.delete(hash);
    this.scripts.set(hash, script);
    this.#last = hash;
    return script;
  }

  texts(): readonly Uint8Array[] {
    return Array.from(this.scripts.values(), ({ text }) => Buffer.from(text, "latin1"));
  }
}

const CHUNK_NAME = "@user_script";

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
    text: string,
    { code, flags }: Described<{ flags: number | null }>,
    engine: ScriptEngine,
  ) {
    this.text = text;
    this.hash = engine.sha1(Buffer.from(text, "latin1")).toString("hex");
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
    const { commands, runtimes } = this.#engine;
    const runtime = runtimes.running("script", caller.olderRedis);
    const { argv } = caller;
    const argumentsAt = FIRST_KEY + call.keyCount;
    const values = (): readonly [] => {
      runtime.globals.setString("KEYS", KEYS_HASH, argumentList(argv, FIRST_KEY, argumentsAt));
      runtime.globals.setString("ARGV", ARGV_HASH, argumentList(argv, argumentsAt, argv.count));
      return [];
    };
    const running = { name: this.hash, flags: this.flags };
    runScript(commands, running, { runtime, callee: this.#chunk!, values }, caller, call);
  }
}
