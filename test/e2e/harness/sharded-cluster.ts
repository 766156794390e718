/** A real sharded cluster for a test: one `TestCluster` for each shard, with one CA and unique node names. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { NodeSession } from "../../../packages/cli/src/connection/node-session.ts";
import {
  readShardList,
  type ShardList,
} from "../../../packages/cli/src/connection/shard-discovery.ts";
import { hasSlot, slotOf } from "../../../packages/node/src/engine/shards/slots.ts";
import { TestCluster, until, type TestClusterOptions, type TestNode } from "./cluster.ts";
import { RespError, type RespValue } from "./resp-client.ts";

export const JOIN_TOKEN = "the-join-token-of-the-first-shards-0123456789";
const LIST_TIMEOUT_MS = 30_000;
const REDIRECTS_MAX = 5;

/** `nodes` is the number of nodes in each shard and defaults to 1. The other options apply to every shard. */
export interface ShardedClusterOptions extends TestClusterOptions {
  /** The number of shards. The default is 2. With 1, the cluster is unsharded until `addShard` is called. */
  readonly shards?: number;
}

export class ShardedCluster {
  /**
   * The shards, indexed by ID. Their nodes are called `s0n1`, `s0n2`, `s1n1` and so on. `shards[1].end(0, "SIGKILL")`
   * kills one.
   */
  readonly shards: TestCluster[] = [];
  /** The directory with the CA and all certificates. */
  readonly certificateDirectory: string;
  readonly #options: ShardedClusterOptions;

  /** Starts all shards, which join by token, and waits until the slots are divided. */
  static async start(options: ShardedClusterOptions = {}): Promise<ShardedCluster> {
    const cluster = new ShardedCluster(options);
    const count = options.shards ?? 2;
    const settings = count === 1 ? {} : { shards: String(count), "join-token": JOIN_TOKEN };
    try {
      for (let id = 0; id < count; id++) await cluster.prepareShard({ settings });
      await Promise.all(cluster.shards.map((_, id) => cluster.startShard(id)));
      if (count === 1) await cluster.shards[0].newestLevel();
      else await cluster.settled(count);
      return cluster;
    } catch (error) {
      await cluster.close();
      throw error;
    }
  }

  /** The constructor starts no node. See `prepareShard`. */
  constructor(options: ShardedClusterOptions = {}, certificateDirectory?: string) {
    this.certificateDirectory =
      certificateDirectory ?? mkdtempSync(join(tmpdir(), "ferrite-e2e-ca-"));
    this.#options = options;
  }

  get nodes(): readonly TestNode[] {
    return this.shards.flatMap(({ nodes }) => nodes);
  }

  /** Prepares the ports, directories and certificates of the next shard, without inviting it. */
  async prepareShard(more: TestClusterOptions = {}): Promise<TestCluster> {
    const id = this.shards.length;
    const own = id === 0 ? {} : { "shard-id": String(id), "first-shard": this.shards[0].peers() };
    const shard = await TestCluster.prepare({
      nodes: 1,
      ...this.#options,
      ...more,
      settings: { ...own, ...this.#options.settings, ...more.settings },
      shard: { namePrefix: `s${id}n`, certificateDirectory: this.certificateDirectory },
    });
    this.shards.push(shard);
    return shard;
  }

  /** Starts a shard's stopped founding members and waits until they are ready. An additional shard is ready once it has joined. */
  async startShard(id: number): Promise<void> {
    const shard = this.shards[id];
    const founders = shard.nodes.slice(0, this.#options.founders);
    for (const { index } of founders) if (!shard.isRunning(index)) shard.spawn(index);
    await Promise.all(founders.map(({ index }) => shard.ready(index)));
  }

  /** Invites and starts a further shard, which owns no slots until `rebalance`. */
  async addShard(more: TestClusterOptions = {}): Promise<TestCluster> {
    const id = this.shards.length;
    const shard = await this.prepareShard(more);
    await this.#change("ADD", String(id), ...shard.nodes.map(({ name }) => name));
    await this.startShard(id);
    return shard;
  }

  /** Divides the slots evenly among the shards, and waits until all slot moves have finished. */
  async rebalance(): Promise<void> {
    await this.#change("REBALANCE");
    await this.settled();
  }

  /**
   * Waits until no slot move is planned, and every running node has the same slot map and has deleted the keys of slots that moved
   * away. Rejects if a move failed. With `declaredCount`, it also waits until the slots are divided for that value of the `shards`
   * setting.
   */
  async settled(declaredCount = 0): Promise<void> {
    await until("the slots are divided", async () => {
      const first = await this.list();
      if (first === null || first.declaredCount < declaredCount) return false;
      if (first.moves.length > 0 || first.shards.some(({ repair }) => repair !== null))
        return false;
      if (first.failure !== null) throw new Error(`the moves failed: ${first.failure}`);
      for (const { id, slots, clusterId } of first.shards) {
        for (const { index } of clusterId === null ? [] : this.#running(id)) {
          const own = await this.list(id, index);
          if (own?.revision !== first.revision || own.cleaning) return false;
          if (String(own.ownedSlots) !== String(slots)) return false;
        }
      }
      return true;
    });
  }

  /** Returns FERRITE.SHARD LIST from one node, by default the first running node of the given shard. */
  async list(shardId = 0, index: number = this.#any(shardId)): Promise<ShardList | null> {
    const { host, port } = this.shards[shardId].nodes[index];
    const session = new NodeSession({ host, port }, { tls: null, timeoutMs: LIST_TIMEOUT_MS });
    try {
      const password = this.#options.settings?.["requirepass"];
      if (password !== undefined) await session.askOne("AUTH", password);
      return await readShardList(session);
    } finally {
      session.close();
    }
  }

  /** The ID of the shard that owns a key, according to the first shard. */
  async ownerOf(key: string): Promise<number> {
    const slot = slotOf(Buffer.from(key));
    return (await this.list())?.shards.find(({ slots }) => hasSlot(slots, slot))?.id ?? 0;
  }

  /** Runs one command on a new connection to the first shard, and follows `MOVED`. */
  async call(...words: readonly string[]): Promise<RespValue> {
    let reply = await this.shards[0].call(this.#any(0), ...words);
    for (let redirects = 0; redirects < REDIRECTS_MAX; redirects++) {
      if (!(reply instanceof RespError && reply.text.startsWith("MOVED "))) break;
      const port = Number(reply.text.split(":").at(-1));
      const id = this.shards.findIndex(({ nodes }) => nodes.some((node) => node.port === port));
      reply = await this.shards[id].call(this.#any(id), ...words);
    }
    return reply;
  }

  /** Kills all processes and removes the directories. */
  async close(): Promise<void> {
    const ends = await Promise.allSettled(this.shards.map((shard) => shard.close()));
    rmSync(this.certificateDirectory, { recursive: true, force: true });
    for (const end of ends) if (end.status === "rejected") throw end.reason;
  }

  async #change(...words: readonly string[]): Promise<void> {
    const reply = await this.call("FERRITE.SHARD", ...words);
    if (reply instanceof RespError) throw new Error(`FERRITE.SHARD ${words[0]}: ${reply.text}`);
  }

  #running(shardId: number): readonly TestNode[] {
    const shard = this.shards[shardId];
    return shard.nodes.filter(({ index }) => shard.isRunning(index));
  }

  #any(shardId: number): number {
    const node = this.#running(shardId).at(0);
    if (node === undefined) throw new Error(`no node of shard ${shardId} runs`);
    return node.index;
  }
}
