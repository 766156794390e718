/** Counts the written and skipped keys of an import, and formats them as text or JSON. */
import { keyText } from "../terminal/key-text.ts";

export function searchIndexesText(count: number): string {
  return count === 1
    ? "the definition of 1 search index (create it again with FT.CREATE)"
    : `the definitions of ${count} search indexes (create them again with FT.CREATE)`;
}

/** In the order of the report. The detail is the type or the database. */
const REASONS = {
  type: (type: string) => `of type ${type}, which Ferrite does not support`,
  changed: (type: string) => `that changed during the import, of type ${type}`,
  changedElsewhere: (database: string) =>
    `that changed during the import in database ${database}; Ferrite has 0 to 15`,
  database: (database: string) => `in database ${database}; Ferrite has 0 to 15`,
  tooLong: () => "with a value of more than 512 MiB",
  conflict: () =>
    "with a different value or expiry time in the cluster (`--on-conflict replace` overwrites it)",
  notReplayed: (reason: string) => `with a write that could not be replayed (${reason})`,
  command: (name: string) => `named by the command ${name}, which was skipped`,
  evicted: () => "that the cluster evicted during the import; raise its maxmemory and start over",
  importing: () => "of slots that the server was importing; the node that owns them has the data",
  expired: () => "that had expired",
} as const;

export type LeftOutReason = keyof typeof REASONS;

/** The limit on keys that `leaveOutOnce` remembers. Further keys are not counted. */
const DISTINCT_KEYS_MAX = 1_000_000;

interface Group {
  readonly reason: LeftOutReason;
  readonly detail: string | null;
  count: number;
  readonly names: string[];
}

export class ImportReport {
  written = 0;
  /** Keys that already had the same value, usually from an earlier import. */
  unchanged = 0;
  /** The writes that were replayed after the snapshot, and the keys that were copied again. */
  changed = 0;
  /** The number of function libraries written. */
  libraries = 0;
  /** The code of the libraries that were written or refused, as latin1. */
  readonly seenLibraries: Set<string> = new Set();
  /** The number of search indexes that the cluster has as the source does. */
  searchIndexes = 0;
  leftOutSearchIndexes = 0;
  /** What could not be copied of a running server's indexes and aliases, each with its reason. */
  searchProblems: readonly string[] = [];
  /** What else was left out, such as the truncated end of an append-only file. */
  readonly problems: string[] = [];
  readonly #leftOutLibraries: string[] = [];
  readonly #namesMax: number;
  readonly #groups = new Map<string, Group>();
  readonly #seen = new Set<string>();

  /** `namesMax` limits the key names that are kept for each group. */
  constructor(namesMax: number) {
    this.#namesMax = namesMax;
  }

  leaveOut(reason: LeftOutReason, key: Uint8Array, detail: string | null = null): void {
    const { names } = this.leaveOutUnnamed(reason, 1, detail);
    if (names.length < this.#namesMax) names.push(keyText(key));
  }

  /** Counts a key only once, however often it is reported. */
  leaveOutOnce(reason: LeftOutReason, key: Uint8Array, detail: string): void {
    const id = `${reason} ${detail} ${Buffer.from(key).toString("latin1")}`;
    if (this.#seen.has(id) || this.#seen.size >= DISTINCT_KEYS_MAX) return;
    this.#seen.add(id);
    this.leaveOut(reason, key, detail);
  }

  /** A null name means all libraries of the source. */
  leaveOutLibrary(name: string | null, refusal: string): void {
    const which = name === null ? "functions" : `function library ${keyText(Buffer.from(name))}`;
    this.#leftOutLibraries.push(`${which}: ${refusal}`);
  }

  /** A later write may have recreated a part of an evicted key. */
  leaveOutEvicted(count: number): void {
    if (count > 0) this.leaveOutUnnamed("evicted", count, null);
  }

  leaveOutUnnamed(reason: LeftOutReason, count: number, detail: string | null): Group {
    const empty = { reason, detail, count: 0, names: [] };
    const group = this.#groups.getOrInsert(`${reason} ${detail}`, empty);
    group.count += count;
    return group;
  }

  /** True if nothing but expired keys and unfinished copies was left out. */
  get isComplete(): boolean {
    const isKept = this.#sorted().some(
      ({ reason }) => reason !== "expired" && reason !== "importing",
    );
    return !isKept && this.#leftOutDefinitions().length === 0;
  }

  lines(isDryRun = false): string[] {
    const verb = isDryRun ? "would be written" : "written";
    const same = this.unchanged === 0 ? "" : `, ${counted(this.unchanged)} already present`;
    const changed =
      this.changed === 0
        ? ""
        : `, ${this.changed} ${this.changed === 1 ? "change" : "changes"} since then`;
    return [
      `${counted(this.written)} ${verb}${same}${changed}`,
      ...(this.libraries === 0 ? [] : [`Function libraries ${verb}: ${this.libraries}`]),
      ...(this.searchIndexes === 0 ? [] : [`Search indexes ${verb}: ${this.searchIndexes}`]),
      ...this.leftOutLines(),
    ];
  }

  leftOutLines(): string[] {
    const definitions = this.#leftOutDefinitions().map((text) => `Left out: ${text}`);
    return [...this.#sorted().map(groupLine), ...definitions];
  }

  toJSON(): object {
    const { written, unchanged, changed, libraries } = this;
    const functions = this.#leftOutLibraries.length;
    const leftOut = this.#sorted().map(({ reason, detail, count, names }) => ({
      reason,
      ...(detail === null ? {} : { detail }),
      count,
      keys: names,
    }));
    const { searchIndexes, leftOutSearchIndexes, searchProblems } = this;
    const indexes = {
      ...(searchIndexes === 0 ? {} : { searchIndexes }),
      ...(leftOutSearchIndexes === 0 ? {} : { leftOutSearchIndexes }),
      ...(searchProblems.length === 0 ? {} : { searchProblems }),
      ...(this.problems.length === 0 ? {} : { problems: this.problems }),
    };
    return { written, unchanged, changed, leftOut, libraries, functions, ...indexes };
  }

  #leftOutDefinitions(): readonly string[] {
    const { leftOutSearchIndexes: count, searchProblems } = this;
    const isUnexplained = count > 0 && searchProblems.length === 0;
    const indexes = isUnexplained ? [searchIndexesText(count)] : searchProblems;
    return [...this.#leftOutLibraries, ...indexes, ...this.problems];
  }

  #sorted(): readonly Group[] {
    const order = Object.keys(REASONS);
    return [...this.#groups.values()].toSorted(
      (one, other) => order.indexOf(one.reason) - order.indexOf(other.reason),
    );
  }
}

function groupLine({ reason, detail, count, names }: Group): string {
  return `Left out: ${counted(count)} ${REASONS[reason](detail ?? "")}${nameList(names, count)}`;
}

/** The end of a line that lists the first of `count` keys. */
export function nameList(names: readonly string[], count: number): string {
  const more = count - names.length;
  return names.length === 0 ? "" : `: ${names.join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}

export function counted(count: number): string {
  return count === 1 ? "1 key" : `${count} keys`;
}
