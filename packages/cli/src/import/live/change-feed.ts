/** Reads the replication stream of one link, and queues the keys that it changes. */
import { CliError } from "../../errors.ts";
import { DATABASES } from "../limits.ts";
import type { ChangeQueue } from "./change-queue.ts";
import type { CommandKeys } from "./changed-keys.ts";
import type { ReplicaLink, ReplicationPosition } from "./replica-link.ts";

/** Commands that change keys without naming them. */
const SWEEPING = new Set(["flushall", "flushdb", "swapdb"]);
/** Commands that change a search index, in their public and their replicated forms. */
const INDEX_COMMAND = /^_?ft\._?(?:create|alter|drop|alias|syn)/;

export interface ChangeFeedOptions {
  readonly queue: ChangeQueue;
  readonly commandKeys: CommandKeys;
  /** Reports changed keys, as latin1, in a database that Ferrite does not have. */
  readonly onElsewhere: (database: number, keys: readonly string[]) => void;
}

export class ChangeFeed implements ReplicationPosition {
  readonly id: string;
  /** The keys of all writes up to this replication offset have been queued. */
  offset: number;
  /** The database that the stream has selected. */
  database: number;
  isClosed = false;
  readonly #link: ReplicaLink;
  readonly #options: ChangeFeedOptions;

  constructor(link: ReplicaLink, database: number, options: ChangeFeedOptions) {
    this.#link = link;
    this.#options = options;
    this.id = link.id;
    this.offset = link.offset;
    this.database = database;
  }

  /** Runs until it is closed. @throws CliError, which is "unreachable" if the link broke */
  async run(): Promise<void> {
    const { queue } = this.#options;
    while (!this.isClosed) {
      await this.#take(await this.#link.nextCommand());
      this.offset = this.#link.offset;
      queue.signal();
      while (queue.isFull) await queue.progress;
    }
  }

  close(): void {
    this.isClosed = true;
    this.#link.close();
  }

  async #take(words: readonly Buffer[]): Promise<void> {
    const { queue, commandKeys, onElsewhere } = this.#options;
    const name = words[0]?.toString("latin1").toLowerCase() ?? "";
    if (name === "select") {
      this.database = Number(words[1]?.toString("latin1"));
    } else if (name === "replconf") {
      this.#link.acknowledge();
    } else if (name === "function") {
      queue.writeCount++;
      queue.libraryCommands.push(words);
    } else if (INDEX_COMMAND.test(name)) {
      queue.writeCount++;
      queue.hasIndexChanges = true;
      if (name.includes("alias")) queue.aliasNames.push(words[1].toString());
    } else if (SWEEPING.has(name)) {
      if (this.database >= DATABASES && name === "flushdb") return;
      const what = `the source ran ${name.toUpperCase()}, which replaced its keys`;
      throw new CliError("refused", `${what}: start over with an empty cluster`);
    } else {
      const keys = await commandKeys.of(words);
      if (keys.length > 0) queue.writeCount++;
      for (const database of new Set([this.database, this.#targetOf(name, words)])) {
        if (database >= DATABASES) onElsewhere(database, keys);
        else for (const key of keys) queue.add({ database, name: key });
      }
    }
  }

  /** The destination database of MOVE and COPY, and otherwise the selected database. */
  #targetOf(name: string, words: readonly Buffer[]): number {
    // Avoid decoding the arguments of other commands, which may be long.
    if (name !== "move" && name !== "copy") return this.database;
    const texts = words.map((word) => word.toString("latin1"));
    if (name === "move") return Number(texts[2]);
    const at = texts.findIndex((text, index) => index > 2 && text.toLowerCase() === "db");
    return at > 0 ? Number(texts[at + 1]) : this.database;
  }
}
