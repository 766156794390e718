/** The replicated scripts and functions, and the engine that runs them. */
import type { Keyspace } from "@ferrite/storage";
import type { AgreedSettings } from "../../commands/agreed-settings.ts";
import type { ScriptsView } from "../../commands/views/scripts-view.ts";
import type { Computations } from "../../commands/computations.ts";
import type { KeyChanges } from "../key-changes.ts";
import type { WriteCheck } from "../write-check.ts";
import type { WriteLookup } from "../write-client.ts";
import { Libraries, type LibraryRecord } from "./libraries.ts";
import { refuseRegistration, registerFunction, type Registered } from "./registration.ts";
import { Runner } from "./runner.ts";
import { Runtimes } from "./runtimes.ts";
import { ScriptCache, type ScriptCacheRecord } from "./script-cache.ts";
import { ScriptCommands } from "./script-commands.ts";
import { SubscriberTable } from "../subscriber-table.ts";
import type { Sha1 } from "../../commands/digest.ts";
import type { SearchIndexes } from "../../commands/search-indexes.ts";
import type { ShardState } from "../../shards/shard-state.ts";

export interface ScriptsParts {
  readonly keyspace: Keyspace;
  readonly commands: WriteLookup;
  readonly check: WriteCheck;
  readonly sha1: Sha1;
  readonly changes: KeyChanges;
  readonly computations: Computations;
  readonly searchIndexes: SearchIndexes;
  readonly shards: ShardState;
  readonly settings: { readonly current: AgreedSettings };
  /** The cluster's feature level. */
  readonly level: () => number;
}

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
  readonly subscribers: SubscriberTable = new SubscriberTable();
  readonly #sha1: Sha1;
  readonly #runtimes: Runtimes;

  constructor(parts: ScriptsParts) {
    const { sha1 } = parts;
    this.#sha1 = sha1;
    const commands = new ScriptCommands({ ...parts, scripts: this, subscribers: this.subscribers });
    const registered = new Map<string, Registered>();
    const runtimes = new Runtimes({
      commands,
      sha1,
      settings: parts.settings,
      level: parts.level,
      register: (call) =>
        commands.isRunning ? refuseRegistration(call) : registerFunction(call, registered),
    });
    this.#runtimes = runtimes;
    const runner = new Runner(commands);
    this.cache = new ScriptCache({ runner, runtimes, sha1 }, parts.keyspace.journal);
    this.libraries = new Libraries({ runner, runtimes, sha1, registered }, parts.keyspace.journal);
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

  subscribersDigest(): string | null {
    return this.subscribers.digest(this.#sha1);
  }

  #isEmpty(): boolean {
    return this.cache.isEmpty && this.libraries.isEmpty;
  }
}
