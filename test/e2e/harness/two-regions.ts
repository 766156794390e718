/** A real cluster, sharded or not, with its voters in the region "east" and as many standby nodes in "west". */
import { setTimeout as pause } from "node:timers/promises";
import { slotOf } from "../../../packages/node/src/engine/shards/slots.ts";
import { FERRITE, until, type TestCluster, type TestNode } from "./cluster.ts";
import { runProgram, type ProgramResult } from "./program.ts";
import { ConnectionLost, RespClient, RespError, type RespValue } from "./resp-client.ts";
import { ShardedCluster, type ShardedClusterOptions } from "./sharded-cluster.ts";

export type Region = "east" | "west";

export interface RegionNode extends TestNode {
  readonly shard: TestCluster;
}

const REDIRECTS_MAX = 5;
const RETRY_MS = 20;
const CHECKED_AT_ONCE = 500;

export class TwoRegions {
  readonly cluster: ShardedCluster;
  readonly #perRegion: number;

  /** `nodes` is the number of nodes in each shard and region, and defaults to 3. `shards` defaults to 1. */
  static async start(options: ShardedClusterOptions = {}): Promise<TwoRegions> {
    const { nodes = 3, shards = 1, settings } = options;
    const cluster = await ShardedCluster.start({
      ...options,
      shards,
      nodes: 2 * nodes,
      founders: nodes,
      settings: { region: "east", ...settings },
    });
    const regions = new TwoRegions(cluster, nodes);
    try {
      for (const node of regions.nodesOf("west")) regions.spawn(node);
      for (const { shard, index, name } of regions.nodesOf("west")) {
        const reply = await shard.call(
          0,
          "FERRITE.MEMBER",
          "ADD",
          name,
          "LEARNER",
          "WAIT",
          "100000",
        );
        if (reply instanceof RespError) throw new Error(reply.text);
        await shard.ready(index);
      }
      if (shards > 1) await regions.#listedInMap();
      return regions;
    } catch (error) {
      await cluster.close();
      throw error;
    }
  }

  private constructor(cluster: ShardedCluster, perRegion: number) {
    this.cluster = cluster;
    this.#perRegion = perRegion;
  }

  nodesOf(region: Region): readonly RegionNode[] {
    return this.cluster.shards.flatMap((shard) =>
      shard.nodes
        .filter((node) => this.#regionOf(node) === region)
        .map((node) => ({ ...node, shard })),
    );
  }

  spawn(node: RegionNode): void {
    node.shard.spawn(node.index, { region: this.#regionOf(node) });
  }

  async destroy(region: Region): Promise<void> {
    await Promise.all(this.nodesOf(region).map(({ shard, index }) => shard.end(index, "SIGKILL")));
  }

  /** Runs `ferrite` against a node's client port. */
  ferrite({ host, port }: TestNode, ...words: readonly string[]): Promise<ProgramResult> {
    return runProgram(process.execPath, [
      FERRITE,
      ...words,
      "--host",
      host,
      "--port",
      String(port),
    ]);
  }

  /** Runs `ferrite standby promote` with a node's settings. */
  promote(node: RegionNode, ...words: readonly string[]): Promise<ProgramResult> {
    const settings = node.shard.flags(node.index, { region: this.#regionOf(node) });
    return runProgram(process.execPath, [FERRITE, "standby", "promote", ...settings, ...words]);
  }

  /** The arguments that confirm the promotion of this cluster. Call it before the primary region is lost. */
  async confirmation(): Promise<readonly string[]> {
    const status = await this.cluster.shards[0].status(0);
    return ["--yes-i-give-up-the-other-members", String(status.get("cluster_id"))];
  }

  close(): Promise<void> {
    return this.cluster.close();
  }

  #regionOf({ index }: TestNode): Region {
    return index < this.#perRegion ? "east" : "west";
  }

  async #listedInMap(): Promise<void> {
    await until("the slot map lists the standby nodes", async () => {
      const list = await this.cluster.list();
      return list!.shards.every(({ members }) => members.length === 2 * this.#perRegion);
    });
    await this.cluster.settled();
  }
}

/** Sends each command to the node that last served its slot, beginning with `first`. */
export class RoutingClient {
  readonly #first: string;
  readonly #clients = new Map<string, Promise<RespClient>>();
  readonly #addresses = new Map<number, string>();

  constructor({ host, port }: TestNode) {
    this.#first = `${host}:${port}`;
  }

  async call(command: string, key: string, ...rest: readonly string[]): Promise<RespValue> {
    const slot = slotOf(Buffer.from(key));
    for (let redirects = 0; ; redirects++) {
      const client = await this.#clientFor(this.#addresses.get(slot) ?? this.#first);
      const reply = await client.call(command, key, ...rest);
      const isMoved = reply instanceof RespError && reply.text.startsWith("MOVED ");
      if (!isMoved || redirects === REDIRECTS_MAX) return reply;
      this.#addresses.set(slot, reply.text.split(" ")[2]);
    }
  }

  async close(): Promise<void> {
    for (const client of await Promise.allSettled(this.#clients.values())) {
      if (client.status === "fulfilled") client.value.close();
    }
  }

  #clientFor(address: string): Promise<RespClient> {
    const [host, port] = address.split(":");
    const client = this.#clients.get(address) ?? RespClient.connect(Number(port), host);
    this.#clients.set(address, client);
    return client;
  }
}

/** Clients that write new keys continuously and record when each was acknowledged. */
export class Writers {
  readonly acknowledged: { readonly key: string; readonly atMs: number }[] = [];
  readonly errors: string[] = [];
  readonly #clients: readonly RoutingClient[];
  readonly #done: Promise<unknown>;
  #isStopped = false;

  constructor(node: TestNode, count: number, prefix = "written") {
    this.#clients = Array.from({ length: count }, () => new RoutingClient(node));
    this.#done = Promise.all(
      this.#clients.map((client, at) => this.#write(client, `${prefix}:${at}`)),
    );
  }

  /** Waits for this many further acknowledgements. */
  async advance(count: number): Promise<void> {
    const goal = this.acknowledged.length + count;
    await until(`${count} more writes are acknowledged`, () => this.acknowledged.length >= goal);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#clients.map((client) => client.close()));
    await this.#done;
  }

  /** The acknowledged writes that cannot be read through this node, oldest first. */
  async missingAt(node: TestNode): Promise<Writers["acknowledged"]> {
    const client = new RoutingClient(node);
    const missing: Writers["acknowledged"] = [];
    try {
      for (let at = 0; at < this.acknowledged.length; at += CHECKED_AT_ONCE) {
        const part = this.acknowledged.slice(at, at + CHECKED_AT_ONCE);
        const replies = await Promise.all(part.map(({ key }) => client.call("GET", key)));
        const error = replies.find((reply) => reply instanceof RespError);
        if (error instanceof RespError) throw new Error(error.text);
        missing.push(...part.filter(({ key }, offset) => replies[offset] !== key));
      }
    } finally {
      await client.close();
    }
    return missing;
  }

  async #write(client: RoutingClient, prefix: string): Promise<void> {
    for (let count = 0; !this.#isStopped; count++) {
      const key = `${prefix}:${count}`;
      const reply = await client.call("SET", key, key).catch((error: Error) => error);
      if (reply === "OK") this.acknowledged.push({ key, atMs: performance.now() });
      else if (!this.#isStopped) {
        this.errors.push(reply instanceof Error ? reply.message : JSON.stringify(reply));
        if (reply instanceof ConnectionLost) return;
        await pause(RETRY_MS);
      }
    }
  }
}
