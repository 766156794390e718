/** Collects the keys that the source has changed since its snapshot. Each key is queued once, however often it changes. */
import { CliError } from "../../errors.ts";
import { DATABASES } from "../limits.ts";
import type { CommandKeys } from "./changed-keys.ts";
import type { ReplicaLink, ReplicationPosition } from "./replica-link.ts";

/** With this many queued keys, reading pauses and the source must buffer its writes. */
const CHANGED_KEYS_MAX = 1_000_000;

/** Commands that change keys without naming them. */
const SWEEPING = new Set(["flushall", "flushdb", "swapdb"]);

/** A key of the source, with its name as latin1. */
export interface ChangedKey {
  readonly database: number;
  readonly name: string;
}

/** After a longer outage, the source's replication backlog has probably been overwritten. */
const RECONNECT_TIMEOUT_MS = 600_000;
const RETRY_DELAY_MS = 1000;

export interface ChangeFeedOptions {
  readonly commandKeys: CommandKeys;
  /** Opens a new link that resumes at this position. @throws CliError */
  readonly resume: (position: ReplicationPosition) => Promise<ReplicaLink>;
  readonly onOutage: (problem: string) => void;
  /** Reports changed keys, as latin1, in a database that Ferrite does not have. */
  readonly onElsewhere: (database: number, keys: readonly string[]) => void;
}

export class ChangeFeed {
  /** The FUNCTION commands of the source, in order. The consumer removes those that it runs. */
  readonly libraryCommands: (readonly Buffer[])[] = [];
  #link: ReplicaLink;
  readonly #options: ChangeFeedOptions;
  #isClosed = false;
  /** Entries are "database name", in the order of their first change. */
  #changed = new Set<string>();
  #database = 0;
  #offset: number;
  #step = Promise.withResolvers<void>();

  constructor(link: ReplicaLink, options: ChangeFeedOptions) {
    this.#link = link;
    this.#options = options;
    this.#offset = link.offset;
  }

  /** The keys of all writes up to this replication offset have been returned or are queued. */
  get offset(): number {
    return this.#offset;
  }

  /** The number of queued keys. */
  get waitingCount(): number {
    return this.#changed.size;
  }

  /** Runs until it is closed. @throws CliError if the source stays unreachable, or a full copy is needed */
  async run(): Promise<never> {
    for (;;) {
      const problem = await this.#read().catch(unreachable);
      if (this.#isClosed) throw problem;
      this.#options.onOutage(problem.message);
      await this.#resume();
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#link.close();
  }

  async #resume(): Promise<void> {
    this.#link.close();
    const position = this.#link.positionAt(this.#offset);
    const endMs = performance.now() + RECONNECT_TIMEOUT_MS;
    for (;;) {
      await new Promise((resolve) => setTimeout(resolve, RETRY_DELAY_MS));
      const link = await this.#options.resume(position).catch(unreachable);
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

  /** Removes and returns up to `countMax` queued keys, in the order of their first change. */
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

  /** Resolves when a command has arrived or keys were removed from the queue. */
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

  /** The destination database of MOVE and COPY, and otherwise the selected database. */
  #targetOf(name: string, words: readonly Buffer[]): number {
    // Avoid decoding the arguments of other commands, which may be long.
    if (name !== "move" && name !== "copy") return this.#database;
    const texts = words.map((word) => word.toString("latin1"));
    if (name === "move") return Number(texts[2]);
    const at = texts.findIndex((text, index) => index > 2 && text.toLowerCase() === "db");
    return at > 0 ? Number(texts[at + 1]) : this.#database;
  }
}

/** Returns an error that a reconnect may fix, and rethrows any other. */
function unreachable(error: unknown): CliError {
  if (error instanceof CliError && error.code === "unreachable") return error;
  throw error;
}
