/** Looks for what an import cannot copy: keys that move between the source's servers, and its settings. */
import type { Requester } from "../../connection/node-session.ts";
import { CliError } from "../../errors.ts";
import { printable } from "../../terminal/table.ts";
import { readInfo, runAt } from "../sessions.ts";
import type { Source } from "./source-topology.ts";

/** @throws CliError if a slot is being migrated key by key, or has just reached a new node */
export async function requireNoMigration(source: Source): Promise<void> {
  const { kind, primaries } = source.topology;
  if (kind !== "cluster") return;
  const asked = primaries.map((primary) => runAt(source.at(primary), "CLUSTER", "NODES"));
  const tables = ((await Promise.all(asked)) as readonly string[]).join("");
  // The two ends of a move know its result before the node that was asked for the topology does.
  const newOwner = tables
    .matchAll(/^(\w+) \S+ master (?:\S+ ){5}(\d+)/gm)
    .find(([, owner]) => !primaries.some(({ id }) => id === owner));
  const slot = /\[(\d+)->-\w+\]/.exec(tables)?.[1] ?? newOwner?.[2];
  if (slot === undefined) return;
  const fix = "let the resharding finish, or repair it with `redis-cli --cluster fix`";
  throw new CliError("refused", `the source is moving slot ${slot}: ${fix}`);
}

/** Runs a job that is based on SCAN, which misses keys that move between servers. @throws CliError if any may have */
export async function whileUnchanged<T>(source: Source, job: () => Promise<T>): Promise<T> {
  const { layout } = source.topology;
  await requireNoMigration(source);
  const result = await job();
  await source.topology.refresh();
  await requireNoMigration(source);
  if (source.topology.layout === layout) return result;
  const what = "the source had a failover or moved slots, so keys may have been missed";
  throw new CliError("refused", `${what}: run the command again`);
}

export const EVENTS = "notify-keyspace-events";

/** Applications depend on some settings that an import does not copy. Returns one notice for each such setting that differs or cannot be read. @throws CliError */
export async function settingDifferences(
  source: Requester,
  cluster: Requester,
): Promise<readonly string[]> {
  const [theirs, ours] = await Promise.all([source, cluster].map(readSettings));
  return [...theirs].flatMap(([name, value]) => {
    const own = ours.get(name);
    if (value === undefined)
      return [`the source does not show its ${name}; check that Ferrite has the same`];
    // Keyspace events are off by default.
    if (sorted(value) === sorted(own ?? "")) return [];
    const here = own === undefined ? "Ferrite does not show its own" : `Ferrite has "${own}"`;
    const quoted = `"${printable(value)}"`;
    return [
      `the source has ${name} ${quoted}, but ${here}; to match it, run CONFIG SET ${name} ${quoted}`,
    ];
  });
}

export async function readSettings(
  server: Requester,
): Promise<ReadonlyMap<string, string | undefined>> {
  const [events] = await server.ask([["CONFIG", "GET", EVENTS]]);
  return new Map([
    ["maxmemory-policy", (await readInfo(server, "memory")).get("maxmemory_policy")],
    [EVENTS, Array.isArray(events) ? (events[1] as string | undefined) : undefined],
  ]);
}

/** Servers print the flags of keyspace events in different orders. */
function sorted(value: string): string {
  return Array.from(value).toSorted().join("");
}

/** Following a server that has lost data would delete what may be the last copy. */
export function lostData(what: string): CliError {
  const fix = "to copy the source as it is now, start over with an empty cluster";
  return new CliError("refused", `${what}. The cluster keeps its keys; ${fix}`);
}
