/** What was written at the source since its snapshot: keys, each once, however often it changed. */
import { CliError } from "../../errors.ts";
import { DATABASES } from "../limits.ts";
import type { CommandKeys } from "./changed-keys.ts";
import type { ReplicaLink, ReplicaPlace } from "./replica-link.ts";

/** When more have changed the source has to keep what comes. */
const CHANGED_KEYS_MAX = 1_000_000;

/** They change keys without naming them. */
const SWEEPING = new Set(["flushall", "flushdb", "swapdb"]);

/** A key at the source. Its name as latin1. */
export interface ChangedKey {
  readonly database: number;
  readonly name: string;
}

/** A source that is gone for longer has probably forgotten what it would have to send. */
const PATIENCE_MS = 600_000;
const RETRY_DELAY_MS = 1000;

export interface ChangeFeedOptions {
  readonly commandKeys: CommandKeys;
  /** Goes on where the link before has ended. @throws CliError */
  readonly resume: (place: ReplicaPlace) => Promise<ReplicaLink>;
  readonly onTrouble: (problem: string) => void;
  /** Keys have changed in a database that has no place here. Names as latin1. */
  readonly onElsewhere: (database: number, keys: readonly string[]) => void;
}

export class ChangeFeed {
  /** What has changed libraries of functions, in its order; who runs them takes them away. */
  readonly libraryCommands: (readonly Buffer[])[] = [];
  #link: ReplicaLink;
  readonly #options: ChangeFeedOptions;
  #isClosed = false;
  /** Database, blank, name: in the order in which they changed first. */
  #changed = new Set<string>();
  #database = 0;
  #offset: number;
  #step = Promise.withResolvers<void>();

  constructor(link: ReplicaLink, options: ChangeFeedOptions) {
    this.#link = link;
    this.#options = options;
    this.#offset = link.offset;
  }

  /** All writes of the source up to here are among those that were given out, or are waiting. */
  get offset(): number {
    return this.#offset;
  }

  /** Keys that have changed and were not given out since. */
  get waitingCount(): number {
    return this.#changed.size;
  }

  /** Until it is closed. @throws CliError when the source is gone for good, or everything has to be copied anew */
  async run(): Promise<never> {
    for (;;) {
      const problem = await this.#read().catch(unreachable);
      if (this.#isClosed) throw problem;
      this.#options.onTrouble(problem.message);
      await this.#resume();
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#link.close();
  }

  async #resume(): Promise<void> {
    this.#link.close();
    const place = this.#link.placeAt(this.#offset);
    const endMs = performance.now() + PATIENCE_MS;
    for (;;) {
      await new Promise((resolve) => setTimeout(resolve, RETRY_DELAY_MS));
      const link = await this.#options.resume(place).catch(unreachable);
      if (!(link instanceof CliError)) {
        this.#link = link;
        if (this.#isClosed) link.close();
        return;
      }
      if (this.#isClosed || performance.now() > endMs) throw link;
    }
  }

  async #read(): Promise<never> {
    for (;;) {
      await this.#take(await this.#link.nextCommand());
      this.#offset = this.#link.offset;
      this.#next();
      while (this.#changed.size >= CHANGED_KEYS_MAX) await this.#step.promise;
    }
  }

  /** In the order in which they changed first; empty when nothing waits. */
  changedKeys(countMax: number): readonly ChangedKey[] {
    const keys: ChangedKey[] = [];
    for (const key of this.#changed) {
      if (keys.length >= countMax) break;
      const blank = key.indexOf(" ");
      keys.push({ database: Number(key.slice(0, blank)), name: key.slice(blank + 1) });
      this.#changed.delete(key);
    }
    if (keys.length > 0) this.#next();
    return keys;
  }

  /** Resolves when something has come, or room was made. */
  get progress(): Promise<void> {
    return this.#step.promise;
  }

  #next(): void {
    const step = this.#step;
    this.#step = Promise.withResolvers();
    step.resolve();
  }

  async #take(words: readonly Buffer[]): Promise<void> {
    const name = words[0]?.toString("latin1").toLowerCase() ?? "";
    if (name === "select") {
      this.#database = Number(words[1]?.toString("latin1"));
    } else if (name === "replconf") {
      this.#link.acknowledge();
    } else if (name === "function") {
      this.libraryCommands.push(words);
    } else if (SWEEPING.has(name)) {
      if (this.#database >= DATABASES && name === "flushdb") return;
      const what = `the source ran ${name.toUpperCase()}, which replaced its keys`;
      throw new CliError("refused", `${what}: start over with an empty cluster`);
    } else {
      const keys = await this.#options.commandKeys.of(words);
      for (const database of new Set([this.#database, this.#targetOf(name, words)])) {
        if (database >= DATABASES) this.#options.onElsewhere(database, keys);
        else for (const key of keys) this.#changed.add(`${database} ${key}`);
      }
    }
  }

  /** To which MOVE and COPY have brought a key; else that of the command. */
  #targetOf(name: string, words: readonly Buffer[]): number {
    // Of others the words may be long.
    if (name !== "move" && name !== "copy") return this.#database;
    const texts = words.map((word) => word.toString("latin1"));
    if (name === "move") return Number(texts[2]);
    const at = texts.findIndex((text, index) => index > 2 && text.toLowerCase() === "db");
    return at > 0 ? Number(texts[at + 1]) : this.#database;
  }
}

/** What passes when the connection is made again; everything else is thrown on. */
function unreachable(error: unknown): CliError {
  if (error instanceof CliError && error.code === "unreachable") return error;
  throw error;
}
