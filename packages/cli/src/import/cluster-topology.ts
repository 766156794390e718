/** The nodes of the cluster into which keys are imported: the named node, or one node of each shard. */
import type { HostPort } from "@ferrite/node/config";
import { ALL_SLOTS } from "@ferrite/node/slots";
import type { ConnectionFlags } from "../connection/connection-options.ts";
import type { NodeSession } from "../connection/node-session.ts";
import { BYTES, openSession, withSession } from "../connection/operator-login.ts";
import { readFields, type BulkEncoding } from "../connection/resp-value.ts";
import * as discovery from "../connection/shard-discovery.ts";
import { CliError, unreachable } from "../errors.ts";
import type { World } from "../world.ts";
import type { OnConflict } from "./key-request.ts";
import { DATABASES } from "./keys.ts";
import { Selection } from "./selection.ts";
import { keyCount, ownerOf, Sessions } from "./sessions.ts";
import type { Address, Primary, Topology } from "./sessions.ts";

export type Cluster = Sessions<ClusterTopology>;

/** The caller must close the result. @throws CliError if the node or a shard is unreachable now */
export async function openCluster(
  world: World,
  flags: ConnectionFlags,
  selection: Selection = new Selection(),
  notify = (text: string): void => world.complain(`ferrite: ${text}`),
): Promise<Cluster> {
  const { where, isSharded } = await withSession(world, flags, async (session) => {
    const [hello] = await session.ask([["HELLO"]]);
    return { where: session.where, isSharded: readFields(hello)?.get("mode") === "cluster" };
  });
  const found = isSharded ? await discovery.findShards(world, flags) : null;
  const topology = new ClusterTopology(world, flags, where, found);
  for (const shard of found?.shards ?? []) {
    if (shard.slots.length > 0) (await discovery.openShardSession(world, shard)).close();
  }
  return new Sessions(topology, selection.inCluster(), notify);
}

export class ClusterTopology implements Topology {
  readonly kind: "server" | "cluster";
  /** A shard is known by its ID, because any of its nodes serves it. The shard of the named node comes first. */
  primaries: readonly Primary[] = [{ host: "", port: 0, slots: ALL_SLOTS }];
  readonly #world: World;
  readonly #flags: ConnectionFlags;
  readonly #where: string;
  /** The ID of the named node. */
  readonly #askedId: string | null;
  readonly #informants = new Sessions<Topology>(this, new Selection(), () => undefined);
  /** It includes the shards that have left. */
  readonly #shards = new Map<string | undefined, discovery.FoundShard>();
  #revision = -1;

  constructor(
    world: World,
    flags: ConnectionFlags,
    where: string,
    found: discovery.FoundShards | null,
  ) {
    this.#world = world;
    this.#flags = flags;
    this.#where = found === null ? where : "the sharded cluster";
    this.kind = found === null ? "server" : "cluster";
    const asked = found?.shards.find(({ id }) => id === found.list.shardId)?.nodes.at(0)?.name;
    const members = found?.list.shards.flatMap((shard) => shard.members);
    this.#askedId = members?.find(({ name }) => name === asked)?.id ?? null;
    if (found !== null) this.#take(found.list);
  }

  nameOf(address: Address | undefined): string {
    return address?.id === undefined ? this.#where : `shard ${address.id}`;
  }

  connect({ id }: Address, encoding: BulkEncoding): Promise<NodeSession> {
    const shard = this.#shards.get(id);
    const options = { ...BYTES, encoding };
    if (shard === undefined) return openSession(this.#world, this.#flags, options);
    return discovery.openShardSession(this.#world, shard, options);
  }

  /** Takes the map of the first shard that replies. */
  async refresh(): Promise<void> {
    if (this.kind === "server") return;
    for (const primary of this.primaries) {
      const list = await discovery.readShardList(this.#informants.at(primary)).catch(unreachable);
      if (list !== null && !(list instanceof CliError)) return this.#take(list);
    }
  }

  locate(_announced: HostPort, slot: number): Address {
    return ownerOf(this, slot);
  }

  close(): void {
    this.#informants.closeSessions();
  }

  hasDatabase(database: number): boolean {
    return database < (this.kind === "server" ? DATABASES : 1);
  }

  /** @throws CliError if the cluster cannot take keys of this database */
  requireDatabase(database: number): void {
    if (this.hasDatabase(database) || database >= DATABASES) return;
    const what = `the source has keys in database ${database}, but a sharded cluster has only database 0`;
    throw new CliError("refused", `${what}: choose one with --db and --into-db`);
  }

  #take(list: discovery.ShardList): void {
    if (list.revision <= this.#revision) return;
    this.#revision = list.revision;
    const shards = discovery.shardsOf(list, this.#askedId, this.#flags);
    for (const shard of shards) this.#shards.set(String(shard.id), shard);
    this.primaries = shards
      .toSorted((one, other) => Number(other.id === list.shardId) - Number(one.id === list.shardId))
      .map(({ id, slots }) => ({ host: "", port: 0, id: String(id), slots }));
  }
}

/** Writes that are replayed always overwrite keys in the cluster. @throws CliError if it has selected keys and must keep them */
export async function requireNoConflicts(cluster: Cluster, onConflict: OnConflict): Promise<void> {
  if (onConflict === "replace") return;
  let size = cluster.selection.hasPatterns ? 0 : keyCount(await cluster.sizes());
  if (cluster.selection.hasPatterns)
    for await (const { names } of cluster.scan()) size += names.length;
  if (size === 0) return;
  throw new CliError(
    "refused",
    `the cluster has ${size === 1 ? "a key" : `${size} keys`}: empty it, or let the source's ` +
      "keys overwrite existing ones (`--on-conflict replace`)",
  );
}
