/**
 * Applies the writes of a replication stream or an append-only file in their order. A write that cannot be replayed
 * makes its keys *uncertain*. Later writes that name an uncertain key are dropped, and make their keys uncertain too.
 */
import type { RequestFacts } from "@ferrite/node/request-facts";
import { slotOf } from "@ferrite/node/slots";
import type { ImportJob } from "../copy-file.ts";
import { keyId, toBytes, DATABASES, type DatabaseKey } from "../keys.ts";
import {
  bytesOf,
  TRANSACTION_WORDS_MAX,
  type ImportChannel,
  type Write,
} from "../import-channel.ts";
import type { Selection } from "../selection.ts";
import { KeySet } from "./key-set.ts";
import type { StreamCommand } from "./stream-reader.ts";

type Words = readonly Buffer[];

const [SET, UNLINK, RESTORE, PXAT, ABSTTL] = ["SET", "UNLINK", "RESTORE", "PXAT", "ABSTTL"].map(
  (word) => Buffer.from(word),
);
/** The commands whose third word is a duration, each with its unit in milliseconds and its absolute form. */
const DURATIONS: ReadonlyMap<string, readonly [unitMs: number, name: string]> = new Map([
  ["expire", [1000, "PEXPIREAT"]],
  ["pexpire", [1, "PEXPIREAT"]],
  ["hexpire", [1000, "HPEXPIREAT"]],
  ["hpexpire", [1, "HPEXPIREAT"]],
  ["sexpire", [1000, "SPEXPIREAT"]],
  ["spexpire", [1, "SPEXPIREAT"]],
]);
/** No option has a longer name. */
const OPTION_BYTES_MAX = 8;

/**
 * Redis before 7 replicates durations, which count from `nowMs`. Commands that treat several keys independently are
 * split, because their keys may belong to different shards. A command that has changed nothing is dropped.
 */
function plainWrites({ name, words, database }: StreamCommand, nowMs: number): readonly Words[] {
  const [first, key, third] = words;
  if (words.length < 3) return [words];
  const duration = DURATIONS.get(name);
  if (duration !== undefined) {
    return [words.with(0, Buffer.from(duration[1])).with(2, timeAfter(third, duration[0], nowMs))];
  }
  switch (name) {
    case "del":
    case "unlink":
      return words.slice(1).map((each) => [first, each]);
    case "mset":
    case "msetnx":
      return words.flatMap((each, at) =>
        at % 2 === 0 ? [] : [[SET, each, ...words.slice(at + 1, at + 2)]],
      );
    case "setex":
    case "psetex":
      return [
        [SET, key, ...words.slice(3), PXAT, timeAfter(third, name === "setex" ? 1000 : 1, nowMs)],
      ];
    case "copy": {
      // The database may have another number in the cluster.
      const at = databaseOption(words);
      return [
        at > 0 && words.at(at + 1)?.toString() === `${database}` ? words.toSpliced(at, 2) : words,
      ];
    }
    case "xadd":
      return isRejectedDuplicate(words) ? [] : [words];
    case "set":
      return [withAbsoluteOption(words, 3, nowMs)];
    case "getex":
    case "hgetex":
    case "hsetex":
    case "saddex":
    case "increx":
      return [withAbsoluteOption(words, 2, nowMs)];
    case "msetex":
      return [withAbsoluteOption(words, 2 + 2 * Number(key.toString()), nowMs)];
    case "restore":
    case "restore-asking": {
      const isAbsolute = optionOf(third) === "0" || words.slice(4).map(optionOf).includes("absttl");
      const restore = words.with(0, RESTORE);
      return [isAbsolute ? restore : [...restore.with(2, timeAfter(third, 1, nowMs)), ABSTTL]];
    }
    default:
      return [words];
  }
}

/** The options of XADD, each with its number of words. `nomkstream` is cut as `optionOf` cuts it. */
const XADD_OPTIONS: ReadonlyMap<string, number> = new Map(
  Object.entries({
    nomkstrea: 1,
    keepref: 1,
    delref: 1,
    acked: 1,
    maxlen: 2,
    minid: 2,
    limit: 2,
    idmpauto: 2,
    idmp: 3,
  }),
);

/** Redis replicates an XADD that it has accepted with the ID of the entry, and one that it has rejected as a duplicate unchanged. */
function isRejectedDuplicate(words: Words): boolean {
  let isIdempotent = false;
  for (let at = 2; at + 1 < words.length;) {
    const option = optionOf(words[at]);
    const length = XADD_OPTIONS.get(option);
    if (length === undefined) return isIdempotent && option === "*";
    const hasOperator = option.startsWith("m") && ["~", "="].includes(optionOf(words[at + 1]));
    isIdempotent ||= option.startsWith("idmp");
    at += length + (hasOperator ? 1 : 0);
  }
  return false;
}

function databaseOption(copy: Words): number {
  return copy.findIndex((word, index) => index > 2 && optionOf(word) === "db");
}

/** The word in lower case, or its beginning if it is too long to be an option. */
export function optionOf(word: Buffer): string {
  return word.toString("latin1", 0, OPTION_BYTES_MAX + 1).toLowerCase();
}

function withAbsoluteOption(words: Words, from: number, nowMs: number): Words {
  for (let at = from; at + 1 < words.length; at++) {
    const option = optionOf(words[at]);
    if (option === "fields" || option === "members") break;
    // The options IFEQ, IFNE, IFDEQ and IFDNE are followed by a value.
    if (option.startsWith("if")) at++;
    if (option !== "ex" && option !== "px") continue;
    return words
      .with(at, PXAT)
      .with(at + 1, timeAfter(words[at + 1], option === "ex" ? 1000 : 1, nowMs));
  }
  return words;
}

/** An invalid duration is returned as it is, so that the cluster refuses the command. */
function timeAfter(duration: Buffer, unitMs: number, nowMs: number): Buffer {
  const text = duration.toString("latin1");
  if (!/^-?\d{1,19}$/.test(text)) return duration;
  return Buffer.from(String(BigInt(nowMs) + BigInt(text) * BigInt(unitMs)));
}

/** The default of `proto-max-bulk-len`. A node closes the connection at a longer word. */
const COMMAND_BYTES_MAX: number = 64 * 1024 * 1024;
/** Commands that a stream may contain although they change nothing that is imported. */
const NO_WRITES = new Set(["ping", "replconf", "publish", "spublish", "script", "pfcount"]);
/** The importer cannot read Redis's values of the first group, and a script depends on more than its keys. */
const UNREPLAYED_GROUPS = new Set(["probabilistic", "scripting", "search", "ferrite"]);
/** Commands that change a search index, in their public and their replicated forms. */
export const INDEX_COMMAND: RegExp = /^_?ft\.(?!sug)/;
/** Commands that change keys without naming them. */
export const SWEEPING: ReadonlySet<string> = new Set(["flushall", "flushdb", "swapdb"]);

export type FactsOf = (words: readonly Buffer[]) => RequestFacts | null;

/** The module is imported late, because it is slow to load. */
export async function loadFactsOf(): Promise<FactsOf> {
  return (await import("@ferrite/node/request-facts")).factsOfRequest;
}

/** Whether one of the `SWEEPING` commands affects a selected database. */
export function sweepsSelection(command: StreamCommand, selection: Selection): boolean {
  const { name, words, database } = command;
  const swept =
    name === "swapdb" ? words.slice(1).map((word) => Number(word.toString())) : [database];
  return name === "flushall" || swept.some((each) => selection.databaseOf(each) !== null);
}

export function isWrite({ name }: StreamCommand): boolean {
  return !NO_WRITES.has(name);
}

/**
 * How the cluster's copy of a key relates to a write: it is the value before the write, it includes the write already,
 * or neither is known.
 */
export type CopyState = "before" | "after" | "unknown";

export interface WriteOrigin {
  /** When the source ran the write, in Unix milliseconds. */
  readonly atMs: number;
  /** Writes with the same number belong to one transaction. */
  readonly unit: number;
  readonly stateOf?: (key: DatabaseKey) => CopyState;
}

interface NamedKey extends DatabaseKey {
  readonly isWritten: boolean;
}

interface KeyedWrite extends Write {
  readonly keys: readonly NamedKey[];
  readonly hasUnnamedKeys: boolean;
}

export interface ReplayerOptions extends ImportJob {
  /** Without it, the writes are only checked. */
  readonly channel: ImportChannel | null;
  readonly factsOf: FactsOf;
  /** The cluster's own keys: those that it had before the import and that the source has not written. */
  readonly ownKeys: KeySet;
  /** Is called with a reason when a key becomes uncertain. */
  readonly onUncertain?: (key: DatabaseKey, reason: string) => void;
}

export class Replayer {
  /** The uncertain keys by their IDs, each with a rising number. The consumer removes those that it has copied. */
  readonly uncertain: Map<string, number> = new Map();
  /** The number of the latest uncertain key. */
  uncertainCount = 0;
  readonly #options: ReplayerOptions;
  #writes: KeyedWrite[] = [];

  constructor(options: ReplayerOptions) {
    this.#options = options;
  }

  /** The keys that the cluster has before the import. @throws CliError */
  static async readOwnKeys(channel: ImportChannel): Promise<KeySet> {
    const ownKeys = new KeySet();
    for await (const keys of channel.scan()) for (const key of keys) ownKeys.add(key);
    return ownKeys;
  }

  /** Queues the command for `flush`. Returns false if Ferrite knows no keys of it. @throws CliError */
  add(command: StreamCommand, origin: WriteOrigin): boolean {
    const { factsOf, selection, report } = this.#options;
    let isSelected = false;
    for (const words of plainWrites(command, origin.atMs)) {
      const facts = factsOf(words);
      if (facts === null || facts.keys.length === 0) return false;
      const named = keysOf(command, words, facts);
      const keys = this.#inRange(selection.pick(named));
      if (!keys.some(({ isWritten }) => isWritten)) continue;
      isSelected = true;
      const isPartial =
        keys.length < named.length || (facts.hasUnnamedKeys && selection.hasPatterns);
      const problem = this.#problemOf(command, words, facts, isPartial ? null : keys);
      const states = keys.map((key) => origin.stateOf?.(key) ?? "before");
      if (problem === null && states.every((state) => state === "before")) {
        this.#queue(keys[0].database, words, keys, facts.hasUnnamedKeys, origin.unit);
        continue;
      }
      for (const [at, key] of keys.entries()) {
        if (key.isWritten && states[at] !== "after") this.doubt(key, problem ?? command.name);
      }
    }
    if (isSelected) report.changed++;
    return true;
  }

  /** Makes a key uncertain, or reports it if Ferrite lacks its database. @throws CliError */
  doubt(key: DatabaseKey, reason: string): void {
    if (this.#inRange([{ ...key, isWritten: true }]).length === 0) return;
    const id = keyId(key);
    if (this.uncertain.has(id)) return;
    this.#options.ownKeys.delete(key);
    this.uncertain.set(id, ++this.uncertainCount);
    this.#options.onUncertain?.(key, reason);
  }

  /** Applies the queued writes, and resolves with their keys. @throws CliError */
  async flush(): Promise<readonly DatabaseKey[]> {
    const writes = this.#writes;
    this.#writes = [];
    const drop = (write: KeyedWrite, reason: string): void => {
      for (const key of write.keys) if (key.isWritten) this.doubt(key, reason);
    };
    await this.#options.channel?.apply(writes, {
      isWanted: (write) => {
        const { uncertain } = this;
        if (uncertain.size === 0) return true;
        if (!write.hasUnnamedKeys && !write.keys.some((key) => uncertain.has(keyId(key))))
          return true;
        drop(write, "a write that depends on another key that was left out");
        return false;
      },
      refused: (write, text) => drop(write, `${nameOf(write.words[0])}: ${text}`),
    });
    return writes.flatMap(({ keys }) => keys);
  }

  /** Returns why the command cannot be replayed, or null. `keys` is null if the cluster lacks some. */
  #problemOf(
    { isRepeatable = false }: StreamCommand,
    words: readonly Buffer[],
    facts: RequestFacts,
    keys: readonly NamedKey[] | null,
  ): string | null {
    const { cluster, ownKeys } = this.#options;
    const slotted = cluster?.topology.kind === "cluster" ? keys : null;
    const slots = slotted?.map(({ name }) => slotOf(toBytes(name))) ?? [];
    const isReplayed = isRepeatable || (facts.isWrite && !UNREPLAYED_GROUPS.has(facts.group));
    let problem: string | null = null;
    if (!isReplayed) problem = "cannot be replayed";
    else if (keys === null) problem = "uses a key or database that is not imported";
    else if (slots.some((slot) => slot !== slots[0])) problem = "has keys in several slots";
    else if (words.length > TRANSACTION_WORDS_MAX || bytesOf(words) > COMMAND_BYTES_MAX) {
      problem = "is too large";
    } else if (keys.some((key) => !key.isWritten && ownKeys.has(key))) {
      problem = "would read a key that only the cluster has";
    }
    return problem === null ? null : `${nameOf(words[0])} ${problem}`;
  }

  #queue(
    database: number,
    words: readonly Buffer[],
    keys: readonly NamedKey[],
    hasUnnamedKeys: boolean,
    unit: number,
  ): void {
    for (const named of keys) {
      if (!this.#options.ownKeys.delete(named)) continue;
      // The source did not have this key, so its write must not build on the cluster's value.
      const key = toBytes(named.name);
      const own = { database: named.database, words: [UNLINK, key], keys: [named] };
      this.#writes.push({ ...own, key, unit, hasUnnamedKeys: false });
    }
    this.#writes.push({ database, words, key: toBytes(keys[0].name), unit, keys, hasUnnamedKeys });
  }

  /** Reports the written keys of databases that Ferrite lacks, and returns the keys of the others. @throws CliError */
  #inRange(keys: readonly NamedKey[]): readonly NamedKey[] {
    const { cluster, report } = this.#options;
    return keys.filter(({ database, name, isWritten }) => {
      cluster?.topology.requireDatabase(database);
      if (database >= DATABASES && isWritten) {
        report.leaveOutOnce("changedElsewhere", toBytes(name), String(database));
      }
      return database < DATABASES;
    });
  }
}

function nameOf(word: Uint8Array | string): string {
  return Buffer.from(word).toString("latin1").toUpperCase();
}

/** MOVE and COPY may write a key in another database. */
function keysOf(
  { name, database }: StreamCommand,
  words: readonly Buffer[],
  facts: RequestFacts,
): readonly NamedKey[] {
  const keys = facts.keys.map(({ index, isWritten }) => ({
    database,
    name: words[index].toString("latin1"),
    isWritten,
  }));
  if (name === "move") return [...keys, { ...keys[0], database: Number(words[2].toString()) }];
  const at = name === "copy" ? databaseOption(words) : -1;
  return at < 0
    ? keys
    : keys.with(1, { ...keys[1], database: Number(words.at(at + 1)?.toString()) });
}
