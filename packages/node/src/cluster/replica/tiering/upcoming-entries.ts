/**
 * The entries that this node has stored and not applied, while it has cold data. Their values are read while they are being
 * committed, and their keys tell which lease reads need not wait for them.
 */
import { EntryKind, type Entry, type Index } from "@ferrite/raft";
import { extractKeys } from "../../../engine/commands/registry/key-extraction.ts";
import { Argv } from "../../../engine/resp/argv.ts";
import { BatchKind, BatchReader } from "../../../engine/state-machine/batch.ts";
import { commandStart, readCommandRecord } from "../../../engine/state-machine/command-record.ts";
import { isInternalWrite } from "../../../engine/state-machine/internal-writes.ts";
import { NeededValues } from "../../../engine/state-machine/needed-values.ts";
import { TransactionReader } from "../../../engine/state-machine/transaction-record.ts";
import type { WriteLookup } from "../../../engine/state-machine/write-client.ts";
import type { ColdTier } from "./cold-tier.ts";

/** A node that is further behind than either limit forgets the entries, and its reads wait for them. */
export const UPCOMING_ENTRIES_MAX = 1024;
const UPCOMING_BYTES_MAX = 16 * 1024 * 1024;
/** Keys are told apart by this many bytes, because V8 does not hash very long strings. */
const KEY_BYTES_MAX = 1024;

/** The commands of these groups change only the keys that they name. */
const PLAIN_GROUPS: ReadonlySet<string> = new Set(
  "string bitmap hash list set sorted-set geo stream hyperloglog json generic".split(" "),
);

const batch = new BatchReader();
const transaction = new TransactionReader();
const argv = new Argv();

interface Upcoming {
  readonly entry: Entry;
  /** The keys that it may change, in any database. Null means any key. It is computed when a read asks. */
  keys?: ReadonlySet<string> | null;
}

export class UpcomingEntries {
  readonly #tier: ColdTier;
  readonly #commands: WriteLookup;
  /** Their indexes are consecutive. */
  readonly #entries: Upcoming[] = [];
  #bytes = 0;

  constructor(tier: ColdTier, commands: WriteLookup) {
    this.#tier = tier;
    this.#commands = commands;
  }

  /** The log gets these entries, which replace any from the same index on. */
  add(entries: readonly Entry[]): void {
    if (entries.length === 0) return;
    const machine = this.#tier.owner.machine();
    const known = this.#entries;
    const isInUse = machine.keyspace.cold.segments.sealed.size > 0;
    const follows = known.at(-1)?.entry.index === entries[0].index - 1;
    const isFull = known.length >= UPCOMING_ENTRIES_MAX || this.#bytes >= UPCOMING_BYTES_MAX;
    if (!isInUse || !follows || isFull) known.length = this.#bytes = 0;
    if (!isInUse) return;
    for (const entry of entries) {
      known.push({ entry });
      this.#bytes += entry.data.length;
      const needed = new NeededValues(machine, this.#commands);
      // What compaction reads would only push other values out of the cache.
      if (batch.open(entry.data) && batch.kind === BatchKind.Commands) needed.addEntry(entry);
      this.#tier.loader.prefetch(needed.places);
    }
  }

  /** Forgets the entries that have been applied, whose buffers may be reused from now on. */
  trim(): void {
    if (this.#entries.length === 0) return;
    const count = this.#tier.owner.machine().appliedIndex + 1 - this.#entries[0].entry.index;
    for (const { entry } of this.#entries.splice(0, count)) this.#bytes -= entry.data.length;
  }

  /** Whether all unapplied entries up to `readIndex` are known, and none can change the key. `term` is the current one. */
  spare(key: string, readIndex: Index, term: number): boolean {
    const entries = this.#entries;
    if (entries.length === 0) return false;
    const firstIndex = entries[0].entry.index;
    const from = this.#tier.owner.machine().appliedIndex + 1 - firstIndex;
    // An entry of the current term proves that it and those before it are the leader's.
    if (from < 0 || entries[readIndex - firstIndex]?.entry.term !== term) return false;
    const name = key.slice(0, KEY_BYTES_MAX);
    for (let at = from; at <= readIndex - firstIndex; at++) {
      const upcoming = entries[at];
      if (upcoming.keys === undefined) upcoming.keys = this.#keysOf(upcoming.entry);
      if (upcoming.keys === null || upcoming.keys.has(name)) return false;
    }
    return true;
  }

  #keysOf({ kind, data }: Entry): ReadonlySet<string> | null {
    if (kind !== EntryKind.Normal || !batch.open(data)) return null;
    const keys = new Set<string>();
    if (batch.kind === BatchKind.Spill) return keys;
    const removes = batch.kind === BatchKind.Expiry || batch.kind === BatchKind.Eviction;
    if (!removes && batch.kind !== BatchKind.Commands) return null;
    while (batch.next()) {
      const { buffer, recordStart: start, recordEnd: end } = batch;
      if (removes) keys.add(buffer.toString("latin1", start, Math.min(end, start + KEY_BYTES_MAX)));
      else if (isInternalWrite(buffer, start, end)) return null;
      else if (transaction.open(buffer, start, end)) {
        while (transaction.nextCommand(argv)) if (!this.#addKeys(keys)) return null;
      } else {
        const isCommand = readCommandRecord(buffer, commandStart(buffer, start, end), end, argv);
        if (!isCommand || !this.#addKeys(keys)) return null;
      }
    }
    return keys;
  }

  /** Returns false if the command in `argv` may change keys that it does not name. */
  #addKeys(keys: Set<string>): boolean {
    const command = this.#commands.lookupWrite(argv);
    if (command === null) return true;
    const isPlain = PLAIN_GROUPS.has(command.group) && command.unnamedKeysOf === undefined;
    const named = extractKeys(command, argv) ?? [];
    for (const { index } of named) keys.add(argv.latin1(index).slice(0, KEY_BYTES_MAX));
    return isPlain && named.length > 0;
  }
}
