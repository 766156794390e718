/** The replicated scripts and functions, and the engine that runs them. */
import type { ScriptsView } from "../../commands/views/scripts-view.ts";
import type { WriteLookup } from "../write-client.ts";
import { Libraries, type LibraryRecord } from "./libraries.ts";
import { refuseRegistration, registerFunction, type Registered } from "./library-code.ts";
import { Runtimes } from "./runtimes.ts";
import { ScriptCache, type ScriptCacheRecord } from "./script-cache.ts";
import { ScriptCommands, type ScriptsParts } from "./script-commands.ts";
import { SubscriberTable } from "../subscriber-table.ts";
import type { Sha1 } from "../../commands/digest.ts";
import type { CommandSpec, RunnableCommand, WriteCommand } from "../../commands/command.ts";
import type { Argv } from "../../resp/argv.ts";
import { acceptsCount } from "../../commands/registry/refusal.ts";
import { FEATURE_LEVEL_MAX } from "../../feature-level.ts";
import { arityAt } from "../../replay/level-rules.ts";

/** The snapshot form. */
export interface ScriptsRecord {
  readonly cache: ScriptCacheRecord;
  readonly libraries: readonly LibraryRecord[];
}

/** Ordinary amounts of code are part of a node's own overhead, so that they never cause evictions. */
export const UNCOUNTED_BYTES: number = 16 * 1024 * 1024;

export class Scripts implements ScriptsView {
  readonly cache: ScriptCache;
  readonly libraries: Libraries;
  /** Only scripts and transactions read it. */
  readonly subscribers: SubscriberTable;
  readonly #sha1: Sha1;
  readonly #runtimes: Runtimes;

  constructor(parts: ScriptsParts) {
    const { sha1 } = parts;
    this.#sha1 = sha1;
    this.subscribers = new SubscriberTable(sha1);
    const commands = new ScriptCommands({ ...parts, scripts: this, subscribers: this.subscribers });
    const registered = new Map<string, Registered>();
    const runtimes = new Runtimes({
      ...parts,
      commands,
      register: (call) =>
        commands.isRunning ? refuseRegistration(call) : registerFunction(call, registered),
    });
    this.#runtimes = runtimes;
    this.cache = new ScriptCache({ commands, runtimes, sha1 }, parts.keyspace.journal);
    this.libraries = new Libraries(
      { commands, runtimes, sha1, registered },
      parts.keyspace.journal,
    );
    parts.keyspace.sizes.extra = this;
  }

  /** The part of their memory that counts towards `maxmemory`. */
  get countedBytes(): number {
    return Math.max(this.cache.memoryBytes + this.libraries.memoryBytes - UNCOUNTED_BYTES, 0);
  }

  /** Null if empty, so that the state equals that of versions without scripting. */
  record(): ScriptsRecord | null {
    if (this.#isEmpty()) return null;
    return { cache: this.cache.record(), libraries: this.libraries.record() };
  }

  /** @throws RangeError if the record is malformed */
  restore(record: ScriptsRecord | null): void {
    this.cache.restore(record?.cache ?? { evaluated: [], loaded: [] });
    this.#runtimes.hasRestoredScripts = !this.cache.isEmpty;
    this.libraries.restoreRecord(record?.libraries ?? []);
  }

  /** Equal on nodes that have the same scripts and libraries, in the same eviction order. */
  digest(): string | null {
    if (this.#isEmpty()) return null;
    const hashes = [...this.cache.hashes(), this.libraries.hashes()];
    return this.#sha1(Buffer.from(hashes.map(String).join(";"))).toString("hex");
  }

  #isEmpty(): boolean {
    return this.cache.isEmpty && this.libraries.isEmpty;
  }
}

// Hides commands above the cluster's feature level from scripts. Members of the previous release and replayed logs do not know those commands, and a script must behave
// identically on every node.

export class CommandsOfLevel implements WriteLookup {
  readonly #commands: WriteLookup;
  readonly #level: () => number;

  /** `level` returns the cluster's feature level at the entry being applied. */
  constructor(commands: WriteLookup, level: () => number) {
    this.#commands = commands;
    this.#level = level;
  }

  lookup(argv: Argv): RunnableCommand | null {
    const command = this.#commands.lookup(argv);
    const level = this.#level();
    if (command === null || level === FEATURE_LEVEL_MAX) return command;
    return acceptsCount(arityAt(level, command), argv.count) ? this.#known(command) : null;
  }

  lookupWrite(argv: Argv): WriteCommand | null {
    return this.#known(this.#commands.lookupWrite(argv));
  }

  resolve(argv: Argv): CommandSpec | null {
    return this.#known(this.#commands.resolve(argv));
  }

  #known<Command extends CommandSpec>(command: Command | null): Command | null {
    return (command?.needsLevel ?? 0) > this.#level() ? null : command;
  }
}
