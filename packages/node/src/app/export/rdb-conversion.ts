/** Converts snapshots to an RDB file with their keys and function libraries. It blocks, so it runs in `rdb-worker.ts`. */
import type { EntryRef, Keyspace } from "@ferrite/storage";
import { dumpSketch } from "../../engine/commands/sketch/value-type.ts";
import {
  BYTES_PER_ELEMENT,
  type Exporter,
  type ValueTypeSpec,
} from "../../engine/commands/value-type-spec.ts";
import { VALUE_TYPES } from "../../engine/commands/value-types.ts";
import {
  canRead,
  OLDEST_SERVERS,
  RdbFileWriter,
  REDIS_8_12,
  VALKEY_9,
  type RdbTarget,
} from "../../engine/rdb/file-writer.ts";
import { ValueOutput } from "../../engine/rdb/value-output.ts";
import type { StateHeader } from "../../engine/state-machine/snapshot-format.ts";
import { BackupError } from "./errors.ts";
import { keyAt, type LostKey } from "./lost-values.ts";
import { hasForm, librariesOf, type Omission } from "./omissions.ts";
import {
  readStateKeys,
  splitHeader,
  type KeyReading,
  type KeyVisitor,
  type StateSource,
} from "./state-keys.ts";

const LIBRARY_READERS = { ...OLDEST_SERVERS, redis: 700 };
/** A piece is sent early if it has this many notes. */
const NOTES_MAX = 1000;
/** A type with an `Exporter` is held in memory while it is written, with about this overhead. */
const EXPORTED_SIZE_FACTOR = 1.25;

export interface ConversionOptions extends KeyReading {
  readonly target: RdbTarget;
  /** The file's auxiliary fields, such as ctime. */
  readonly facts: ReadonlyMap<string, string>;
  /** Whether the file gets filler fields while no key is ready, because a replica gives up on a silent source. */
  readonly keepsAlive: boolean;
  readonly freeMemoryBytes: number;
  /** See `ReplicaHandshake.parts`. Default: all. */
  readonly parts?: readonly string[];
}

/** What the file holds so far. */
export interface RdbTotals {
  keys: number;
  libraries: number;
  /** The oldest version of the target's server that loads the file. */
  since: number;
  hasJson: boolean;
  /** The progress within a value that takes long to prepare, such as "64 elements of a vector set". */
  progress: string | null;
}

/** Bytes of the file, with the notes that belong to them or to later ones. */
export interface RdbPiece {
  readonly bytes: Uint8Array;
  readonly totals: RdbTotals;
  readonly omissions: readonly Omission[];
  readonly lost: readonly LostKey[];
  /** The users of the first source, which an RDB file cannot hold. Only one piece has them. */
  readonly users: StateHeader["users"] | undefined;
}

/**
 * `sources` are one snapshot, or one of each shard. Every shard has the libraries and search indexes, so only those of
 * the first source count. @throws BackupError, or KeyspaceError if a snapshot is truncated or corrupt
 */
export function convertSnapshots(
  sources: Iterable<StateSource>,
  options: ConversionOptions,
  send: (piece: RdbPiece) => void,
): void {
  const conversion = new Conversion(options, send);
  for (const source of sources) {
    if (options.parts?.includes("keys") === false)
      conversion.onHeader(splitHeader(source.snapshot).header);
    else readStateKeys(source, conversion, options);
  }
  conversion.end();
}

class Conversion implements KeyVisitor {
  readonly #options: ConversionOptions;
  readonly #send: (piece: RdbPiece) => void;
  readonly #writer: RdbFileWriter;
  readonly #totals: RdbTotals;
  readonly #omissions: Omission[] = [];
  readonly #lost: LostKey[] = [];
  readonly #exporters = new Map<ValueTypeSpec, Exporter>();
  #users: RdbPiece["users"];
  #libraries: readonly Uint8Array[] | null = null;
  /** The time of the snapshot. */
  #timeMs = 0;
  #isInValue = false;

  constructor(options: ConversionOptions, send: (piece: RdbPiece) => void) {
    const { facts, target } = (this.#options = options);
    this.#send = send;
    this.#writer = new RdbFileWriter(facts, target);
    const since = OLDEST_SERVERS[target.server];
    this.#totals = { keys: 0, libraries: 0, since, hasJson: false, progress: null };
  }

  onHeader(header: StateHeader): void {
    this.#timeMs = header.timeMs;
    if (this.#libraries !== null) return;
    this.#users = header.users;
    const { target, parts = ["keys", "functions"] } = this.#options;
    this.#libraries = [];
    if (!parts.includes("functions")) return;
    this.#libraries = librariesOf(header, target, (omission) => {
      if (omission.kind === "library" || parts.includes("keys")) this.#omit(omission);
    });
  }

  readonly onString: KeyVisitor["onString"] = (record, isBlessed) => {
    this.#count("keys", 0);
    this.#writer.string(record, isBlessed && this.#takesMark());
    this.#sendIfFull();
  };

  onKey(keyspace: Keyspace, ref: EntryRef, isBlessed: boolean): void {
    const { target } = this.#options;
    const type = VALUE_TYPES[keyspace.type(ref)];
    const key = { ...keyAt(keyspace, ref), type: type.name };
    if (!hasForm(type, target)) return this.#omit({ kind: "key", key });
    let isFirst = true;
    // The first byte is the value's form. If the target cannot read that, all parts are discarded.
    const take = (bytes: Buffer): void => {
      if (this.#isInValue) this.#writer.append(bytes);
      else if (isFirst) {
        const readers = type.rdb?.forms[bytes[0]] ?? { [target.server]: target.version };
        if (canRead(target, readers)) {
          const expireAtMs = keyspace.expireAtMs(ref) || null;
          const marked = { ...key, expireAtMs, isBlessed: isBlessed && this.#takesMark() };
          this.#writer.key({ ...marked, value: null, encoded: bytes });
          this.#count("keys", readers[target.server]!);
          this.#totals.hasJson ||= type.name === "ReJSON-RL";
          this.#isInValue = true;
        } else this.#omit({ kind: "key", key });
      }
      isFirst = false;
      this.#sendIfFull();
    };
    const output = new ValueOutput(undefined, take);
    this.#encode(keyspace, ref, output, key);
    take(output.bytes);
    this.#isInValue = false;
  }

  readonly onLost = (key: LostKey): void => {
    this.#lost.push(key);
    this.#sendIfFull();
  };

  onWork(): void {
    if (this.#isInValue) return;
    if (this.#options.keepsAlive) this.#writer.fact("ferrite-working", "");
    this.#sendBytes(this.#writer.take());
  }

  end(): void {
    for (const code of this.#libraries ?? []) {
      this.#count("libraries", LIBRARY_READERS[this.#options.target.server]);
      this.#writer.library(code);
    }
    this.#sendBytes(this.#writer.end());
  }

  #encode(keyspace: Keyspace, ref: EntryRef, output: ValueOutput, key: Omission["key"]): void {
    const { target, freeMemoryBytes } = this.#options;
    const { rdb, nouns, sizeInScripts } = VALUE_TYPES[keyspace.type(ref)];
    if (rdb === null) return dumpSketch(keyspace, ref, output);
    if (rdb.newExporter === null || target.isFerrite === true) {
      // Passing 0 as the current time includes expired fields, just as expired keys are included.
      return rdb.dump(keyspace, ref, output, {
        nowMs: 0,
        target,
        idempotentIdsAtMs: this.#timeMs,
        onOmitted: (kind) => this.#omit({ kind, key }),
      });
    }
    const neededBytes = sizeInScripts(keyspace, ref) * BYTES_PER_ELEMENT * EXPORTED_SIZE_FACTOR;
    if (neededBytes > freeMemoryBytes) {
      const mebibytes = Math.ceil(neededBytes / 2 ** 20);
      const text = `converting a ${nouns[0]} needs ${mebibytes} MiB of free memory`;
      throw new BackupError("MEMORY", `${text}; run \`ferrite export\` on a machine that has them`);
    }
    const type = VALUE_TYPES[keyspace.type(ref)];
    const exporter = this.#exporters.getOrInsertComputed(type, rdb.newExporter);
    for (const elements of exporter(keyspace, ref, output)) {
      this.#totals.progress = `${elements} elements of a ${nouns[0]}`;
      this.onWork();
    }
    this.#totals.progress = null;
  }

  #takesMark(): boolean {
    const takes = canRead(this.#options.target, REDIS_8_12);
    if (takes) this.#totals.since = Math.max(this.#totals.since, REDIS_8_12.redis!);
    else this.#omissions.push({ kind: "blessing" });
    return takes;
  }

  #count(what: "keys" | "libraries", since: number): void {
    const totals = this.#totals;
    const headerSince = canRead(this.#options.target, VALKEY_9) ? VALKEY_9.valkey! : 0;
    totals[what]++;
    totals.since = Math.max(totals.since, since, headerSince);
  }

  #omit(omission: Omission): void {
    this.#omissions.push(omission);
    this.#sendIfFull();
  }

  #sendIfFull(): void {
    if (this.#writer.isFull || this.#omissions.length + this.#lost.length >= NOTES_MAX)
      this.#sendBytes(this.#writer.take());
  }

  #sendBytes(bytes: Buffer): void {
    const [omissions, lost] = [this.#omissions.splice(0), this.#lost.splice(0)];
    this.#send({ bytes, totals: { ...this.#totals }, omissions, lost, users: this.#users });
    this.#users = undefined;
  }
}
