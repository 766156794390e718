/** Finds the settings of the source that applications depend on and that an import does not copy. */
import type { Requester } from "../../connection/node-session.ts";
import { printable } from "../../terminal/table.ts";
import { readInfo } from "../source/source-topology.ts";

const EVENTS = "notify-keyspace-events";

/** Returns one notice for each setting that differs or cannot be read. @throws CliError */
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

async function readSettings(server: Requester): Promise<ReadonlyMap<string, string | undefined>> {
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
