/** Runs one drill, from its first write to the final comparison of the data, and formats its report. */
import { setTimeout as pause } from "node:timers/promises";
import { hasSlot, slotOf } from "@ferrite/node/slots";
import type { ConnectionFlags } from "../connection/connection-options.ts";
import { withSession, openSession } from "../connection/operator-login.ts";
import { readShardList } from "../connection/shard-discovery.ts";
import { CliError } from "../errors.ts";
import { readStatus } from "../status/node-report.ts";
import type { World, Style } from "../world.ts";
import { readFields, RespError, type RespValue } from "../connection/resp-value.ts";
import { DevControl, WatchedCluster } from "./watched-cluster.ts";
import { renderTable } from "../terminal/table.ts";
import type { NodeSession } from "../connection/node-session.ts";

export interface DrillScene extends Pick<DrillOptions, "dataDirectory" | "seconds" | "announce"> {
  readonly world: World;
  readonly cluster: WatchedCluster;
}

export interface Drill {
  readonly name: string;
  readonly about: string;
  readonly nodesMin: number;
  /** Resolves with the directly affected nodes once the failure is removed. The cluster may still be recovering. */
  run(scene: DrillScene): Promise<readonly string[]>;
}

/** Simulates a busy application without saturating the disk, because a drill measures the unavailability window. */
const PAUSE_MS = 2;
const RETRY_MS = 10;
/** The keys expire even if the drill is interrupted. */
const KEY_SECONDS = 3600;

/** A client that writes continuously through one node and records the outcomes. */
export class DrillClient {
  readonly node: string;
  /** Keys whose write was acknowledged; the value is the key's number. */
  readonly acknowledged: string[] = [];
  /** Keys whose write has an unknown outcome. */
  readonly open: string[] = [];
  /** The number of writes that were definitely rejected. */
  refused = 0;
  /** The number of connections that broke or failed. */
  reconnects = 0;
  longestWaitMs = 0;
  /** The most recent error. */
  problem: string | null = null;
  readonly #world: World;
  readonly #flags: ConnectionFlags;
  readonly #prefix: string;
  #written = 0;
  #lastMs = performance.now();
  #isStopped = false;
  readonly #work: Promise<void>;

  constructor(world: World, flags: ConnectionFlags, node: string, prefix: string) {
    this.#world = world;
    this.#flags = flags;
    this.node = node;
    this.#prefix = `${prefix}:${node}`;
    this.#work = this.#run();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#work;
    // Count the time since the last acknowledgement, in case no later write succeeded.
    this.#waited();
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      try {
        await withSession(this.#world, this.#flags, (session) => this.#write(session));
      } catch (error) {
        // This includes a login that fails because the node is starting.
        if (!(error instanceof CliError)) throw error;
        this.reconnects++;
        this.problem = error.message;
        await pause(RETRY_MS);
      }
    }
  }

  async #write(session: NodeSession): Promise<void> {
    while (!this.#isStopped) {
      const number = this.#written++;
      const key = `${this.#prefix}:${number}`;
      const request = ["SET", key, String(number), "EX", String(KEY_SECONDS)];
      const [reply = null] = await session.ask([request]).catch((error: unknown) => {
        this.open.push(key);
        throw error;
      });
      if (reply instanceof RespError) this.problem = reply.text;
      if (reply === "OK") this.#acknowledge(key);
      else if (!(reply instanceof RespError) || reply.text.startsWith("UNKNOWNOUTCOME")) {
        this.open.push(key);
      } else this.refused++;
      await pause(reply === "OK" ? PAUSE_MS : RETRY_MS);
    }
  }

  #acknowledge(key: string): void {
    this.#waited();
    this.acknowledged.push(key);
  }

  #waited(): void {
    const nowMs = performance.now();
    this.longestWaitMs = Math.max(this.longestWaitMs, nowMs - this.#lastMs);
    this.#lastMs = nowMs;
  }
}

/** The number that a key was written with. */
export function valueOf(key: string): string {
  return key.slice(key.lastIndexOf(":") + 1);
}

/** The number of lost keys that are listed. */
const NAMED_MAX = 5;

export function drillLines(report: DrillReport, style: Style): string[] {
  const table = renderTable(
    [
      { title: "CLIENTS OF", cell: ({ node, isHit }) => (isHit ? `${node} (hit)` : node) },
      { title: "WRITES", align: "right", cell: ({ writes }) => writes },
      {
        title: "LONGEST WAIT",
        align: "right",
        cell: ({ longestWaitMs }) => seconds(longestWaitMs),
      },
      { title: "REFUSED", align: "right", cell: ({ refused }) => refused },
      { title: "UNKNOWN", align: "right", cell: ({ unknown }) => unknown },
      { title: "RECONNECTS", align: "right", cell: ({ reconnects }) => reconnects },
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
  /** How long the failure lasts. */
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
  readonly clients: readonly ReturnType<typeof clientReport>[];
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
  using control = await DevControl.connect(world, options.dataDirectory);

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
  const cluster = new WatchedCluster(world, options.flags, control, nodes);
  await cluster.untilHealthy();
  const prefix = `ferrite-drill:${Date.now().toString(36)}${await hashTag(world, cluster)}`;
  const clients = cluster.nodes.map(
    ({ name }) => new DrillClient(world, cluster.flagsOf(name), name, prefix),
  );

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
      : (readFields(await session.askOne("FERRITE.STATE", "CHECK"))?.text("outcome") ?? "unknown");
  const keys = [...acknowledged, ...clients.flatMap(({ open }) => open)];
  for (let at = 0; at < keys.length; at += KEYS_AT_ONCE) {
    await session.askOne("UNLINK", ...keys.slice(at, at + KEYS_AT_ONCE));
  }
  return {
    drill: drill.name,
    passed: lost.flat().length === 0 && data === "equal",
    wholeAfterMs: Math.round(wholeAfterMs),
    clients: clients.map((client) => clientReport(client, hit)),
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

function clientReport(client: DrillClient, hit: readonly string[]) {
  return {
    node: client.node,
    /** The failure hit this node, so its clients had to wait for it. */
    isHit: hit.includes(client.node),
    writes: client.acknowledged.length,
    longestWaitMs: Math.round(client.longestWaitMs),
    refused: client.refused,
    unknown: client.open.length,
    reconnects: client.reconnects,
  };
}
