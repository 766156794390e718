/** Runs one drill, from its first write to the final comparison of the data, and formats its report. */
import { setTimeout as pause } from "node:timers/promises";
import { hasSlot, slotOf } from "@ferrite/node/slots";
import type { ConnectionFlags } from "../connection/connection-options.ts";
import { withSession, openSession } from "../connection/operator-login.ts";
import { readShardList } from "../connection/shard-discovery.ts";
import { CliError } from "../errors.ts";
import { readStatus } from "../status/members.ts";
import type { World, Style } from "../world.ts";
import { readFields, text, type RespValue } from "../connection/resp-value.ts";
import { DevControl } from "./dev-control.ts";
import { DrillClient, valueOf } from "./drill-client.ts";
import type { Drill } from "./drills.ts";
import { WatchedCluster } from "./watched-cluster.ts";
import { renderTable } from "../terminal/table.ts";

/** The number of lost keys that are listed. */
const NAMED_MAX = 5;

export function drillLines(report: DrillReport, style: Style): string[] {
  const table = renderTable(
    [
      { title: "CLIENTS OF", cell: ({ node, isHit }) => (isHit ? `${node} (hit)` : node) },
      { title: "WRITES", align: "right", cell: ({ writes }) => String(writes) },
      {
        title: "LONGEST WAIT",
        align: "right",
        cell: ({ longestWaitMs }) => seconds(longestWaitMs),
      },
      { title: "REFUSED", align: "right", cell: ({ refused }) => String(refused) },
      { title: "UNKNOWN", align: "right", cell: ({ unknown }) => String(unknown) },
      { title: "RECONNECTS", align: "right", cell: ({ reconnects }) => String(reconnects) },
    ],
    report.clients,
    style,
  );
  const { acknowledged, lost, data } = report;
  const found =
    lost.length === 0
      ? style.good(`All ${acknowledged} acknowledged writes were read back through every node.`)
      : style.bad(`LOST: ${lost.length} reads did not find an acknowledged write.`);
  const named = lost.slice(0, NAMED_MAX).map(({ node, key }) => `  ${key}, through ${node}`);
  const same =
    data === "equal"
      ? style.good("All nodes have the same data.")
      : style.bad(`Data comparison between nodes: ${data}.`);
  return [
    "",
    ...table,
    "",
    `All nodes were healthy ${seconds(report.wholeAfterMs)} after the failure ended.`,
    found,
    ...named,
    same,
  ];
}

function seconds(durationMs: number): string {
  return `${(durationMs / 1000).toFixed(2)} s`;
}

/** The undisturbed period before and after the failure, which serves as a baseline. */
const BASELINE_MS = 1000;
/** The number of such periods to wait for every client's first acknowledged write. */
const BASELINE_PERIODS_MAX = 5;

export interface DrillOptions {
  readonly dataDirectory: string;
  readonly seconds: number;
  /** 0 in an unsharded cluster. */
  readonly shardId: number;
  readonly flags: ConnectionFlags;
  readonly announce: (line: string) => void;
}

export interface DrillReport {
  readonly drill: string;
  /** No acknowledged write is lost, and all nodes have the same data. */
  readonly passed: boolean;
  /** The time from the end of the failure until all nodes were healthy. */
  readonly wholeAfterMs: number;
  readonly clients: readonly {
    readonly node: string;
    /** The failure hit this node, so its clients had to wait for it. */
    readonly isHit: boolean;
    readonly writes: number;
    readonly longestWaitMs: number;
    readonly refused: number;
    readonly unknown: number;
    readonly reconnects: number;
  }[];
  readonly acknowledged: number;
  /** Each missing key, with the node through which it was read. */
  readonly lost: readonly { readonly node: string; readonly key: string }[];
  /** The outcome of the nodes' state comparison. */
  readonly data: string;
}

/** @throws CliError unless this is a development cluster with all nodes up */
export async function runDrill(
  world: World,
  drill: Drill,
  options: DrillOptions,
): Promise<DrillReport> {
  const control = await DevControl.connect(world, options.dataDirectory);
  using cleanup = new DisposableStack();
  cleanup.defer(() => control.close());
  const all = await control.describe();
  const nodes = all.filter(({ shardId }) => shardId === options.shardId);
  if (nodes.length === 0) throw new CliError("refused", `there is no shard ${options.shardId}`);
  const down = all.find(({ isRunning }) => !isRunning);
  if (down !== undefined) {
    throw new CliError("refused", `${down.name} is down: a drill needs all nodes to be up`);
  }
  if (nodes.length < drill.nodesMin) {
    const needs = `${drill.name} needs a cluster of ${drill.nodesMin} nodes`;
    throw new CliError("refused", `${needs}, but this one has ${nodes.length}`);
  }
  const cluster = new WatchedCluster(world, options.flags, { control, nodes });
  await cluster.untilHealthy();
  const prefix = `ferrite-drill:${Date.now().toString(36)}${await hashTag(world, cluster)}`;
  const clients = cluster.nodes.map(
    ({ name }) => new DrillClient(world, cluster.flagsOf(name), { node: name, prefix }),
  );
  for (const client of clients) client.start();
  let hit: readonly string[];
  let wholeAfterMs: number;
  try {
    await untilAllWrite(clients);
    hit = await drill.run({ ...options, world, cluster });
    const repairedMs = performance.now();
    await cluster.untilHealthy();
    wholeAfterMs = performance.now() - repairedMs;
    await pause(BASELINE_MS);
  } finally {
    await Promise.all(clients.map((client) => client.stop()));
  }
  const acknowledged = clients.flatMap((client) => client.acknowledged);
  const lost = await Promise.all(
    cluster.nodes.map(async ({ name: node }) => {
      const keys = await lostKeys(world, cluster.flagsOf(node), acknowledged);
      return keys.map((key) => ({ node, key }));
    }),
  );
  using session = await openSession(world, cluster.flagsOf(nodes[0].name));
  const data =
    nodes.length === 1
      ? "equal"
      : (text(readFields(await session.askOne("FERRITE.STATE", "CHECK")), "outcome") ?? "unknown");
  const keys = [...acknowledged, ...clients.flatMap(({ open }) => open)];
  for (let at = 0; at < keys.length; at += KEYS_AT_ONCE) {
    await session.askOne("UNLINK", ...keys.slice(at, at + KEYS_AT_ONCE));
  }
  return {
    drill: drill.name,
    passed: lost.flat().length === 0 && data === "equal",
    wholeAfterMs: Math.round(wholeAfterMs),
    clients: clients.map((client) => ({
      node: client.node,
      isHit: hit.includes(client.node),
      writes: client.acknowledged.length,
      longestWaitMs: Math.round(client.longestWaitMs),
      refused: client.refused,
      unknown: client.open.length,
      reconnects: client.reconnects,
    })),
    acknowledged: acknowledged.length,
    lost: lost.flat(),
    data,
  };
}

/** In a sharded cluster, a hash tag that keeps the drill's keys in the drilled shard. @throws CliError refused */
async function hashTag(world: World, cluster: WatchedCluster): Promise<string> {
  const list = await withSession(world, cluster.flagsOf(cluster.nodes[0].name), async (session) =>
    (await readStatus(session)).shardId === null ? null : await readShardList(session),
  );
  if (list === null) return "";
  if (list.moves.length > 0 || list.ownedSlots.length === 0) {
    throw new CliError("refused", "a drill needs a shard that owns slots, and no move in progress");
  }
  // The numbers below 110,000 cover every slot.
  let tag = 0;
  while (!hasSlot(list.ownedSlots, slotOf(Buffer.from(String(tag))))) tag++;
  return `{${tag}}`;
}

/** Without writes, a drill would pass trivially. @throws CliError refused */
async function untilAllWrite(clients: readonly DrillClient[]): Promise<void> {
  for (let calms = 1; ; calms++) {
    await pause(BASELINE_MS);
    const idle = clients.find(({ acknowledged }) => acknowledged.length === 0);
    if (idle === undefined) return;
    // Keep waiting for a client that is only slow. Its request timeout bounds the wait.
    if (calms < BASELINE_PERIODS_MAX || idle.problem === null) continue;
    const text = `writes through ${idle.node} fail, so no failure was injected: ${idle.problem}`;
    throw new CliError("refused", text);
  }
}

const KEYS_AT_ONCE = 500;

/** The keys that lack their acknowledged value, according to linearizable reads through this node. */
async function lostKeys(
  world: World,
  flags: ConnectionFlags,
  keys: readonly string[],
): Promise<readonly string[]> {
  using session = await openSession(world, flags);
  await session.askOne("FERRITE.CONSISTENCY", "linearizable");
  const lost: string[] = [];
  for (let at = 0; at < keys.length; at += KEYS_AT_ONCE) {
    const some = keys.slice(at, at + KEYS_AT_ONCE);
    const values = (await session.askOne("MGET", ...some)) as readonly RespValue[];
    lost.push(...some.filter((key, index) => values[index] !== valueOf(key)));
  }
  return lost;
}
