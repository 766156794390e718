/** Replays log entries as a restore does, and reports which request has changed which keys. */
import type { Entry, Index } from "@ferrite/raft";
import { ValueType } from "@ferrite/storage";
import { withDatabase } from "../../engine/commands/arguments/database.ts";
import type { RunnableCommand } from "../../engine/commands/command.ts";
import { BEFORE_EXPIRY_MS, isImportCommand } from "../../engine/commands/import.ts";
import { KeyEvent } from "../../engine/commands/key-event.ts";
import { dumpSketch } from "../../engine/commands/sketch/value-type.ts";
import { VALUE_TYPES } from "../../engine/commands/value-types.ts";
import { FERRITE_IMPORT } from "../../engine/rdb/file-writer.ts";
import { ValueOutput } from "../../engine/rdb/value-output.ts";
import { Argv } from "../../engine/resp/argv.ts";
import { byteString } from "../../engine/resp/byte-strings.ts";
import { SlotState } from "../../engine/shards/shard-state.ts";
import { slotOf } from "../../engine/shards/slots.ts";
import type { ApplyListener } from "../../engine/state-machine/apply-listener.ts";
import { uuidText } from "../../engine/state-machine/batch.ts";
import { commandStart, readCommandRecord } from "../../engine/state-machine/command-record.ts";
import type { KeyChangeListener } from "../../engine/state-machine/key-changes.ts";
import type { StateMachine } from "../../engine/state-machine/state-machine.ts";
import { TransactionReader } from "../../engine/state-machine/transaction-record.ts";
import { sha1 } from "../../platform/os/sha1.ts";
import { BackupError } from "../export/errors.ts";
import { keyAt } from "../export/lost-values.ts";
import { replayListener, type Warn } from "./loaded-state.ts";

/** The keys that one request, or one undo, may concern. A `Map` holds at most 2^24. */
export const CHANGED_KEYS_MAX = 10_000_000;
/** A script is named by this much of its hash. */
const SCRIPT_HASH_CHARACTERS = 12;
/** An import builds a large value under such a name, which clients never see. */
const HIDDEN_KEY = /^ferrite-import:\{\d{1,9}\}:[0-9a-f]{16}$/;

/** A request that has changed selected keys. Names are byte strings. */
export interface PastRequest {
  readonly index: Index;
  /** Its position among the requests of the entry, from 1. A blocked client's request counts when it is served. */
  readonly number: number;
  readonly timeMs: number;
  /** The name that the user had then. Null for what the cluster does by itself. */
  readonly user: string | null;
  readonly nodeId: string | null;
  /** Such as "DEL", "EVAL 3f2a9c0d1b7e", "MULTI SET DEL" or "expiry". It has no values. */
  readonly command: string;
  readonly importId: string | null;
  /** The names of the events of each key, separated by spaces, by "<database> <name>". */
  readonly changes: ReadonlyMap<string, string>;
  /** The words of its writes, with a script's text instead of its hash. Other commands, which alone can have passwords, are left out. */
  writes(): readonly (readonly Buffer[])[];
}

export interface HistoryListener {
  selects(database: number, buffer: Uint8Array, start: number, end: number): boolean;
  /** Called before every request. It may read the state. */
  before?(index: Index, number: number): void;
  /** Called right after the request. */
  onRequest(request: PastRequest): void;
  readonly warn: Warn;
}

/** A key with its value in the forms of an RDB file: `value` for a string, and `encoded` for other types. */
export interface PastValue {
  readonly type: string;
  readonly value: Buffer | null;
  readonly encoded: Buffer | null;
  readonly expireAtMs: number | null;
  readonly isBlessed: boolean;
}

/** Who has sent a request. `record` is null for the removals of the leader. */
interface Origin {
  readonly userId: number | null;
  readonly node: string | null;
  readonly record: Buffer | null;
  readonly cause?: string;
}

export class RecordedState implements KeyChangeListener {
  readonly listens = true;
  readonly machine: StateMachine;
  keysMax: number = CHANGED_KEYS_MAX;
  readonly #listener: HistoryListener;
  #number = 0;
  #changes = new Map<string, string>();
  /** A key's "new" event precedes its change. */
  #made: string | null = null;

  constructor(machine: StateMachine, listener: HistoryListener) {
    this.machine = machine;
    this.#listener = listener;
    machine.changes.changeListener = this;
    machine.observer = {
      commandStarts: () => this.#begin(),
      commandFinished: () => {
        if (this.#changes.size === 0) return;
        const { buffer, recordStart, recordEnd, recordUserId, originKey } = machine.reader;
        const record = buffer.subarray(recordStart, recordEnd);
        this.#end({ userId: recordUserId, node: originKey, record });
      },
    };
  }

  /** The listener with which `entry` must be applied. */
  listenerFor(entry: Entry): ApplyListener {
    this.#number = 0;
    let cause = "";
    return {
      ...replayListener(entry, this.#listener.warn),
      removing: (cycle) => {
        if (cycle === null) return this.#end({ userId: null, node: null, record: null, cause });
        cause = cycle === "expire-cycle" ? "expiry" : "eviction";
        return this.#begin();
      },
      waiting: {
        beginAnswer: () => {
          this.#begin();
          return null;
        },
        endAnswer: ({ userId, node, request }) => this.#end({ userId, node, record: request }),
        offered: () => undefined,
        dropped: () => undefined,
      },
    };
  }

  /** Whether the key is stored, even if it has expired. */
  has(database: number, name: Buffer): boolean {
    const { keyspace } = this.machine;
    const find = (): number => keyspace.find(name, 0, name.length, BEFORE_EXPIRY_MS);
    return withDatabase(keyspace, database, find) !== 0;
  }

  /** Whether the key's slot belongs to this shard. */
  owns(name: Buffer): boolean {
    const { shards } = this.machine;
    return !shards.isSharded || shards.stateOf(slotOf(name)) <= SlotState.Frozen;
  }

  /** Whether the key is a hash whose fields have all expired. */
  hasNoElementLeft(database: number, name: Buffer, nowMs: number): boolean {
    const { keyspace } = this.machine;
    return withDatabase(keyspace, database, () => {
      const ref = keyspace.find(name, 0, name.length, nowMs);
      if (ref === 0 || !keyspace.deadlines.areIn(ref)) return false;
      if (keyspace.type(ref) === ValueType.Set) return keyspace.sets.open(ref, nowMs).length === 0;
      keyspace.hashes.open(ref, nowMs);
      return keyspace.hashes.length === 0;
    });
  }

  /** A copy of what a client would find at `nowMs`, or null. @throws KeyspaceError COLD_UNREADABLE */
  valueOf(database: number, name: Buffer, nowMs: number): PastValue | null {
    const { keyspace } = this.machine;
    return withDatabase(keyspace, database, () => {
      const ref = keyspace.find(name, 0, name.length, nowMs);
      if (ref === 0) return null;
      const { name: type, rdb } = VALUE_TYPES[keyspace.type(ref)];
      const facts = {
        type,
        expireAtMs: keyspace.expireAtMs(ref) || null,
        isBlessed: keyspace.blessed.has(ref),
      };
      if (keyspace.type(ref) === ValueType.String) {
        const start = keyspace.valueStart(ref);
        const value = keyspace.valueBuffer(ref).subarray(start, start + keyspace.valueLength(ref));
        return { ...facts, value: Buffer.from(value), encoded: null };
      }
      if (this.hasNoElementLeft(database, name, nowMs)) return null;
      const output = new ValueOutput();
      if (rdb === null) dumpSketch(keyspace, ref, output);
      else
        rdb.dump(keyspace, ref, output, {
          nowMs,
          target: FERRITE_IMPORT,
          idempotentIdsAtMs: nowMs,
        });
      return { ...facts, value: null, encoded: output.bytes };
    });
  }

  keyChanged(
    buffer: Uint8Array,
    start: number,
    end: number,
    kind: KeyEvent,
    database: number,
  ): void {
    const id = kind === KeyEvent.Transferred ? null : this.#idOf(database, buffer, start, end);
    if (id !== null) this.#add(id, "");
  }

  keyEvent(
    buffer: Uint8Array,
    start: number,
    end: number,
    kind: KeyEvent,
    event: string,
    database: number,
  ): void {
    const id = this.#idOf(database, buffer, start, end);
    if (id === null) return;
    if (this.#changes.has(id)) this.#add(id, event);
    else if (kind === KeyEvent.New) this.#made = id;
  }

  keyAltered(buffer: Uint8Array, start: number, end: number, event: string): void {
    const { database, journal } = this.machine.keyspace;
    const id = this.#idOf(database, buffer, start, end);
    if (id !== null) journal.afterCommit(() => this.#add(id, event));
  }

  allWillChange(database: number | null, swappedWith?: number): void {
    const event = swappedWith === undefined ? "flush" : "swapdb";
    const { keyspace, timeMs } = this.machine;
    const names: string[] = [];
    const note = (ref: number): void => {
      const key = keyAt(keyspace, ref);
      for (const place of swappedWith === undefined
        ? [key.database]
        : [key.database, swappedWith]) {
        const id = this.#idOf(place, key.name, 0, key.name.length);
        if (id !== null) names.push(id);
      }
    };
    if (database === null) keyspace.scanAll(0n, Infinity, timeMs, note);
    else withDatabase(keyspace, database, () => keyspace.forEach(timeMs, note));
    keyspace.journal.afterCommit(() => {
      for (const id of names) this.#add(id, event);
    });
  }

  allChanged(): void {}

  stateReplaced(): void {}

  #idOf(database: number, buffer: Uint8Array, start: number, end: number): string | null {
    if (!this.#listener.selects(database, buffer, start, end)) return null;
    if (this.machine.shards.hides(buffer, start, end)) return null;
    const name = byteString(buffer, start, end);
    return HIDDEN_KEY.test(name) ? null : `${database} ${name}`;
  }

  /** It must not throw, because apply would take that for a failure of the command. */
  #add(id: string, event: string): void {
    if (this.#changes.size > this.keysMax) return;
    const events = this.#changes.get(id) ?? (id === this.#made ? "new" : "");
    const isKnown = event === "" || events.split(" ").includes(event);
    this.#changes.set(id, isKnown ? events : events === "" ? event : `${events} ${event}`);
  }

  #begin(): void {
    this.#made = null;
    this.#number++;
    this.#listener.before?.(this.machine.appliedIndex + 1, this.#number);
  }

  #end({ userId, node, record, cause }: Origin): void {
    const changes = this.#changes;
    if (changes.size === 0) return;
    if (changes.size > this.keysMax) throw tooManyKeys(this.keysMax);
    this.#changes = new Map();
    const { machine } = this;
    const writes = record === null ? [] : writesOf(machine, record);
    const labels = [...new Set(writes.map(labelOf))];
    const isTransaction = record !== null && new TransactionReader().open(record, 0, record.length);
    this.#listener.onRequest({
      index: machine.appliedIndex + 1,
      number: this.#number,
      timeMs: machine.timeMs,
      user: userId === null ? null : (machine.users.byId(userId)?.name ?? null),
      nodeId: node === null ? null : uuidText(node),
      // The only internal write that changes keys puts back what a disconnected client has popped.
      command: cause ?? ([...(isTransaction ? ["MULTI"] : []), ...labels].join(" ") || "requeue"),
      importId:
        writes.length > 0 && isImportCommand(writes[0].command) ? writes[0].argv.latin1(2) : null,
      changes,
      writes: () => writes.map((write) => wordsOf(machine, write)),
    });
  }
}

export function tooManyKeys(keysMax: number): BackupError {
  const text = `more than ${keysMax} keys have changed (CHANGED_KEYS_MAX): select some with --match`;
  return new BackupError("MEMORY", text);
}

interface Write {
  readonly command: RunnableCommand;
  readonly argv: Argv;
}

function writesOf({ table }: StateMachine, record: Buffer): readonly Write[] {
  const writes: Write[] = [];
  const add = (argv: Argv): void => {
    const command = table.lookupWrite(argv);
    if (command !== null) writes.push({ command, argv });
  };
  const transaction = new TransactionReader();
  let argv = new Argv();
  if (transaction.open(record, 0, record.length)) {
    for (; transaction.nextCommand(argv); argv = new Argv()) add(argv);
  } else if (readCommandRecord(record, commandStart(record, 0, record.length), record.length, argv))
    add(argv);
  return writes;
}

function labelOf({ command: { name, group }, argv }: Write): string {
  const label = name.replace("|", " ").toUpperCase();
  if (group !== "scripting" || name.includes("|")) return label;
  if (name.startsWith("fcall")) return `${label} ${argv.latin1(1)}`;
  const hash = name.startsWith("evalsha")
    ? argv.latin1(1).toLowerCase()
    : sha1(argv.bytes(1)).toString("hex");
  return `EVAL ${hash.slice(0, SCRIPT_HASH_CHARACTERS)}`;
}

function wordsOf({ scripts }: StateMachine, { command, argv }: Write): readonly Buffer[] {
  const words = Array.from({ length: argv.count }, (_, index) => argv.bytes(index));
  if (!command.name.startsWith("evalsha")) return words;
  const text = scripts.cache.byHash(argv.latin1(1).toLowerCase())?.text;
  if (text === undefined) return words;
  return [Buffer.from("EVAL"), Buffer.from(text, "latin1"), ...words.slice(2)];
}
