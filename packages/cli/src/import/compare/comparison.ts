/** Compares the source with the cluster, one batch of keys at a time. */
import type { Cluster } from "../cluster-topology.ts";
import { readAll } from "../key-reads.ts";
import { toBytes, type DatabaseKey } from "../keys.ts";
import type { Source } from "../source/source-topology.ts";
import {
  compareKeys,
  readFacts,
  factsDifference,
  KINDS,
  type KeyComparisonOptions,
  type Facts,
  type DifferenceKind,
} from "./key-comparison.ts";
import { isDeepStrictEqual } from "node:util";
import type { Requester } from "../../connection/node-session.ts";
import { RespError, type RespValue, type Word } from "../../connection/resp-value.ts";
import { counted, KeyGroups, nameList } from "../import-report.ts";

export interface Difference extends DatabaseKey {
  readonly kind: DifferenceKind;
}

/** Counts and names the keys that differ, and formats them as text or JSON. */
export class ComparisonReport {
  /** The number of keys that SCAN has returned at the source. */
  compared = 0;
  readonly #groups: KeyGroups<DifferenceKind, number>;

  /** `namesMax` limits the key names that are kept for each kind of difference and database. */
  constructor(namesMax: number) {
    this.#groups = new KeyGroups(KINDS, namesMax);
  }

  get different(): number {
    return this.#groups.count;
  }

  /** SCAN may return a key twice. */
  add({ kind, database, name }: Difference): void {
    this.#groups.addOnce(kind, database, toBytes(name));
  }

  lines(): string[] {
    const { compared, different } = this;
    const result = different === 1 ? "1 difference" : `${different || "no"} differences`;
    return [
      `${counted(compared)} compared, ${result}`,
      ...this.#groups.sorted().map(({ kind, detail: database, count, keys }) => {
        const where = database === 0 ? "" : ` in database ${database}`;
        return `${KINDS[kind]}: ${counted(count)}${where}${nameList(keys, count)}`;
      }),
    ];
  }

  toJSON(): unknown {
    const differences = this.#groups
      .sorted()
      .map(({ kind, detail, ...keys }) => ({ kind, database: detail, ...keys }));
    return { compared: this.compared, different: this.different, differences };
  }
}

/**
 * The commands of a quick comparison, which takes the same short time for a value of any size because it reads only the length and
 * the ends. Their key is the second word.
 */
const PROBES: ReadonlyMap<string, readonly string[]> = new Map([
  ["string", ["STRLEN", "GETRANGE 0 255"]],
  ["list", ["LLEN", "LINDEX 0", "LINDEX -1"]],
  ["set", ["SCARD"]],
  ["zset", ["ZCARD", "ZRANGE 0 0", "ZRANGE -1 -1"]],
  ["hash", ["HLEN"]],
  ["stream", ["XLEN", "XREVRANGE + - COUNT 1"]],
  ["vectorset", ["VCARD"]],
]);

/** Returns the keys that may differ. Only a full comparison can say whether they do. @throws CliError */
export async function findSuspects(
  sides: Sides,
  keys: readonly DatabaseKey[],
): Promise<readonly DatabaseKey[]> {
  const { source, cluster, hasExpireTime } = sides;
  const suspects: DatabaseKey[] = [];
  for (const [database, group] of Map.groupBy(keys, (key) => key.database)) {
    const names = group.map(({ name }) => toBytes(name));
    const [theirs, ours] = await Promise.all([
      readSummaries(source.of(database), names, hasExpireTime),
      readSummaries(cluster.of(database), names, true),
    ]);
    const isSuspect = (at: number): boolean =>
      factsDifference(theirs[at], ours[at], hasExpireTime) !== null ||
      theirs[at].probes.some((reply) => reply instanceof RespError) ||
      !isDeepStrictEqual(theirs[at].probes, ours[at].probes);
    suspects.push(...group.filter((_, at) => isSuspect(at)));
  }
  return suspects;
}

async function readSummaries(
  side: Requester,
  names: readonly Buffer[],
  hasExpireTime: boolean,
): Promise<readonly (Facts & { readonly probes: readonly RespValue[] })[]> {
  const facts = await readFacts(side, names, hasExpireTime);
  const requests = facts.map(({ type }, at) =>
    (PROBES.get(type) ?? []).map((probe) =>
      (probe.split(" ") as Word[]).toSpliced(1, 0, names[at]),
    ),
  );
  const replies = await side.ask(requests.flat());
  let next = 0;
  return facts.map((each, at) => ({
    ...each,
    probes: replies.slice(next, (next += requests[at].length)),
  }));
}

export interface Sides extends KeyComparisonOptions {
  readonly source: Source;
  readonly cluster: Cluster;
}

export interface ComparedBatch {
  /** The number of the source's keys in this batch. */
  readonly compared: number;
  readonly differences: readonly Difference[];
}

/** Compares all keys that either side has. @throws CliError */
export async function* compareAll(sides: Sides): AsyncGenerator<ComparedBatch> {
  for await (const { database, names } of sides.source.scan()) {
    yield { compared: names.length, differences: await compareIn(sides, database, names) };
  }
  for await (const { database, names } of sides.cluster.scan()) {
    yield { compared: 0, differences: await findExtra(sides, database, names) };
  }
}

/** @throws CliError */
export async function compareSome(
  sides: Sides,
  keys: readonly DatabaseKey[],
): Promise<readonly Difference[]> {
  const differences: Difference[] = [];
  for (const [database, group] of Map.groupBy(keys, (key) => key.database)) {
    const names = group.map(({ name }) => name);
    differences.push(...(await compareIn(sides, database, names)));
  }
  return differences;
}

async function compareIn(
  { source, cluster, ...options }: Sides,
  database: number,
  names: readonly string[],
): Promise<readonly Difference[]> {
  if (!cluster.topology.hasDatabase(database)) {
    return names.map((name) => ({ database, name, kind: "missing" }));
  }
  const pair = { source: source.of(database), cluster: cluster.of(database) };
  const kinds = await compareKeys(pair, names, options);
  return Array.from(kinds, ([name, kind]) => ({ database, name, kind }));
}

/** `names` are keys of the cluster. Those that the source has too were compared before. */
async function findExtra(
  sides: Sides,
  database: number,
  names: readonly string[],
): Promise<readonly Difference[]> {
  const { source } = sides;
  // A Redis Cluster refuses to select a database other than 0.
  if (source.selection.sourceOf(database) !== 0 && !(await source.sizes()).has(database)) {
    return names.map((name) => ({ database, name, kind: "extra" }));
  }
  const requests = names.map((name) => ["TYPE", toBytes(name)]);
  const types = await readAll(source.of(database), requests);
  const absent = names.filter((_, at) => types[at] === "none");
  return compareIn(sides, database, absent);
}
