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

/** The limit on keys that are remembered, so that each is counted only once. */
const DISTINCT_KEYS_MAX = 1_000_000;

interface Group<K, D> {
  readonly kind: K;
  readonly detail: D;
  count: number;
  readonly keys: string[];
}

/** Counts keys by kind and detail, and keeps the first names of each group. */
export class KeyGroups<K extends string, D> {
  readonly #order: readonly string[];
  readonly #namesMax: number;
  readonly #groups = new Map<string, Group<K, D>>();
  readonly #seen = new Set<string>();

  /** The groups are listed in the order of `kinds`. */
  constructor(kinds: Readonly<Record<K, unknown>>, namesMax: number) {
    this.#order = Object.keys(kinds);
    this.#namesMax = namesMax;
  }

  add(kind: K, detail: D, key: Uint8Array | null, count = 1): void {
    const empty = { kind, detail, count: 0, keys: [] };
    const group = this.#groups.getOrInsert(`${kind} ${String(detail)}`, empty);
    group.count += count;
    if (key !== null && group.keys.length < this.#namesMax) group.keys.push(keyText(key));
  }

  addOnce(kind: K, detail: D, key: Uint8Array): void {
    const id = `${kind} ${String(detail)} ${Buffer.from(key).toString("latin1")}`;
    if (this.#seen.has(id)) return;
    if (this.#seen.size < DISTINCT_KEYS_MAX) this.#seen.add(id);
    this.add(kind, detail, key);
  }

  get count(): number {
    return this.#groups.values().reduce((sum, { count }) => sum + count, 0);
  }

  sorted(): readonly Group<K, D>[] {
    const rankOf = ({ kind }: Group<K, D>): number => this.#order.indexOf(kind);
    return [...this.#groups.values()].toSorted((one, other) => rankOf(one) - rankOf(other));
  }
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
  readonly #groups: KeyGroups<LeftOutReason, string | null>;

  /** `namesMax` limits the key names that are kept for each group. */
  constructor(namesMax: number) {
    this.#groups = new KeyGroups(REASONS, namesMax);
  }

  leaveOut(reason: LeftOutReason, key: Uint8Array, detail: string | null = null): void {
    this.#groups.add(reason, detail, key);
  }

  /** Counts a key only once, however often it is reported. */
  leaveOutOnce(reason: LeftOutReason, key: Uint8Array, detail: string): void {
    this.#groups.addOnce(reason, detail, key);
  }

  /** A null name means all libraries of the source. */
  leaveOutLibrary(name: string | null, refusal: string): void {
    const which = name === null ? "functions" : `function library ${keyText(Buffer.from(name))}`;
    this.#leftOutLibraries.push(`${which}: ${refusal}`);
  }

  /** A later write may have recreated a part of an evicted key. */
  leaveOutEvicted(count: number): void {
    if (count > 0) this.#groups.add("evicted", null, null, count);
  }

  /** True if nothing but expired keys and unfinished copies was left out. */
  get isComplete(): boolean {
    const isKept = this.#groups
      .sorted()
      .some(({ kind }) => kind !== "expired" && kind !== "importing");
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
    const groups = this.#groups
      .sorted()
      .map(
        ({ kind, detail, count, keys }) =>
          `${counted(count)} ${REASONS[kind](detail ?? "")}${nameList(keys, count)}`,
      );
    return [...groups, ...this.#leftOutDefinitions()].map((text) => `Left out: ${text}`);
  }

  /** JSON omits the fields that are undefined. */
  toJSON(): object {
    const { written, unchanged, changed, libraries, searchProblems, problems } = this;
    const groups = this.#groups.sorted();
    return {
      written,
      unchanged,
      changed,
      leftOut: groups.map(({ kind, detail, ...keys }) => ({
        reason: kind,
        detail: detail ?? undefined,
        ...keys,
      })),
      libraries,
      functions: this.#leftOutLibraries.length,
      searchIndexes: this.searchIndexes || undefined,
      leftOutSearchIndexes: this.leftOutSearchIndexes || undefined,
      searchProblems: searchProblems.length === 0 ? undefined : searchProblems,
      problems: problems.length === 0 ? undefined : problems,
    };
  }

  #leftOutDefinitions(): readonly string[] {
    const { leftOutSearchIndexes: count, searchProblems } = this;
    const isUnexplained = count > 0 && searchProblems.length === 0;
    const indexes = isUnexplained ? [searchIndexesText(count)] : searchProblems;
    return [...this.#leftOutLibraries, ...indexes, ...this.problems];
  }
}

/** The end of a line that lists the first of `count` keys. */
export function nameList(names: readonly string[], count: number): string {
  const more = count - names.length;
  return names.length === 0 ? "" : `: ${names.join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}

export function counted(count: number): string {
  return count === 1 ? "1 key" : `${count} keys`;
}
