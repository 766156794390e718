/** Compares the source with the cluster, one batch of keys at a time. */
import type { DatabaseSessions } from "../database-sessions.ts";
import { toBytes, type DatabaseKey } from "../key-scan.ts";
import type { SourceSessions } from "../source/source-sessions.ts";
import type { Difference } from "./comparison-report.ts";
import { compareKeys, readAll, type KeyComparisonOptions } from "./key-comparison.ts";

export interface Sides extends KeyComparisonOptions {
  readonly source: SourceSessions;
  readonly cluster: DatabaseSessions;
}

export interface ComparedBatch {
  /** The number of the source's keys in this batch. */
  readonly compared: number;
  readonly differences: readonly Difference[];
}

/** Compares all keys that either side has. @throws CliError */
export async function* compareAll(sides: Sides): AsyncGenerator<ComparedBatch> {
  const { source, cluster } = sides;
  for (const database of (await source.sizes()).keys()) {
    for await (const names of source.scan(database)) {
      yield { compared: names.length, differences: await compareIn(sides, database, names) };
    }
  }
  for (const database of (await cluster.sizes()).keys()) {
    for await (const names of cluster.scan(database)) {
      yield { compared: 0, differences: await findExtra(sides, database, names) };
    }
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
  if (!cluster.hasDatabase(database)) {
    return names.map((name) => ({ database, name, kind: "missing" }));
  }
  const pair = { source: await source.of(database), cluster: await cluster.of(database) };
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
  if (database !== 0 && !(await source.sizes()).has(database)) {
    return names.map((name) => ({ database, name, kind: "extra" }));
  }
  const requests = names.map((name) => ["TYPE", toBytes(name)]);
  const types = await readAll(await source.of(database), requests);
  const absent = names.filter((_, at) => types[at] === "none");
  return compareIn(sides, database, absent);
}
