/**
 * The connections to the cluster. Each database with keys gets its own connection, which never selects
 * another.
 */
import type { ConnectionFlags } from "../connection/connection-options.ts";
import { Requester } from "../connection/node-session.ts";
import {
  endSession,
  openImportSession,
  BYTES,
  retrying,
  type RetryingSession,
} from "./import-session.ts";
import { readFields, RespError, type RespValue, type Word } from "../connection/resp-value.ts";
import {
  findShards,
  openShardSession,
  shardsOf,
  readShardList,
  type FoundShard,
  type FoundShards,
} from "../connection/shard-discovery.ts";
import { CliError } from "../errors.ts";
import type { World } from "../world.ts";
import { DATABASES, scanKeys } from "./keys.ts";
import { keyOfRequest, type OnConflict } from "./key-request.ts";
import { setTimeout as sleep } from "node:timers/promises";
import { hasSlot, slotOf } from "@ferrite/node/slots";

/** A node redirects as soon as it has given slots away, and its map names their new owner a little later. */
const REDIRECT_DELAY_MS = 50;
export const REDIRECTS_MAX = 1200;

type Request = readonly Word[];

/** Sends each request of an import to the shard that owns its key, and follows slots that move meanwhile. */
export class ShardRouter extends Requester {
  readonly where = "the sharded cluster";
  readonly #world: World;
  readonly #flags: ConnectionFlags;
  readonly #askedId: string | null;
  readonly #sessions = new Map<number, Promise<RetryingSession>>();
  #shards: readonly FoundShard[];
  #revision: number;

  constructor(world: World, flags: ConnectionFlags, { list, shards }: FoundShards) {
    super();
    this.#world = world;
    this.#flags = flags;
    this.#shards = shards;
    this.#revision = list.revision;
    const asked = shards.find(({ id }) => id === list.shardId)?.nodes.at(0)?.name;
    const members = list.shards.flatMap((shard) => shard.members);
    this.#askedId = members.find(({ name }) => name === asked)?.id ?? null;
  }

  /** A session with each shard that owns slots, or with every shard. @throws CliError if one is unreachable */
  all(includesEmpty = false): Promise<readonly Requester[]> {
    const owners = this.#shards.filter(({ slots }) => includesEmpty || slots.length > 0);
    return Promise.all(owners.map(({ id }) => this.sessionOf(id)));
  }

  /** Requests for one key run in their order: after one is redirected, so are the later ones. */
  async ask(requests: readonly Request[]): Promise<readonly RespValue[]> {
    const replies: RespValue[] = [];
    let left = [...requests.keys()];
    for (let redirects = 0; left.length > 0; redirects++) {
      if (redirects > REDIRECTS_MAX) {
        throw new CliError(
          "refused",
          "the shards keep redirecting a key; see `ferrite shard list`",
        );
      }
      const byOwner = Map.groupBy(left, (at) => this.ownerOf(keyOfRequest(requests[at])));
      const askShard = async ([id, positions]: [number, number[]]): Promise<number[]> => {
        const session = await this.sessionOf(id);
        const { repeats } = session;
        const own = await session.ask(positions.map((at) => requests[at]));
        this.repeats += session.repeats - repeats;
        for (const [index, at] of positions.entries()) replies[at] = own[index];
        const moved = positions.filter((at) => isMoved(replies[at]));
        if (moved.length > 0) await this.awaitMove(session);
        return moved;
      };
      left = (await Promise.all(Array.from(byOwner, askShard))).flat();
    }
    return replies;
  }

  close(): void {
    for (const session of this.#sessions.values()) endSession(session);
  }

  /** The ID of the shard that has the key. */
  ownerOf(key: Uint8Array): number {
    const slot = slotOf(key);
    return this.#shards.find(({ slots }) => hasSlot(slots, slot))!.id;
  }

  /** Reads the slot map after a shard has refused a key. @throws CliError */
  async awaitMove(session: Requester): Promise<void> {
    await sleep(REDIRECT_DELAY_MS);
    await this.readMap(session);
  }

  async readMap(session: Requester): Promise<void> {
    const list = await readShardList(session);
    if (list === null || list.revision <= this.#revision) return;
    this.#revision = list.revision;
    this.#shards = shardsOf(list, this.#askedId, this.#flags);
  }

  sessionOf(id: number): Promise<RetryingSession> {
    const find = (): FoundShard | undefined => this.#shards.find((shard) => shard.id === id);
    return this.#sessions.getOrInsertComputed(id, () => {
      const known = find()!;
      return retrying(this.#world, () => openShardSession(this.#world, find() ?? known, BYTES));
    });
  }
}

function isMoved(reply: RespValue): boolean {
  return reply instanceof RespError && reply.text.startsWith("MOVED ");
}

export class DatabaseSessions {
  /** The connection to database 0 of the named node. */
  readonly first: Requester;
  readonly #open: (database: number) => Promise<RetryingSession>;
  readonly #sessions = new Map<number, Promise<RetryingSession>>();
  /** Null unless this is a sharded cluster. */
  router: ShardRouter | null = null;

  private constructor(
    first: RetryingSession,
    open: (database: number) => Promise<RetryingSession>,
  ) {
    this.first = first;
    this.#open = open;
    this.#sessions.set(0, Promise.resolve(first));
  }

  /**
   * If the cluster is sharded, `of(0)` routes requests by their keys. The caller must close the result.
   * @throws CliError if the node is unreachable now
   */
  static async openCluster(world: World, flags: ConnectionFlags): Promise<DatabaseSessions> {
    const open = (database: number): Promise<RetryingSession> =>
      openImportSession(world, flags, {}, database);
    const sessions = new DatabaseSessions(await open(0), open);
    try {
      const [hello] = await sessions.first.ask([["HELLO"]]);
      const found =
        readFields(hello)?.get("mode") === "cluster" ? await findShards(world, flags) : null;
      if (found !== null) sessions.router = new ShardRouter(world, flags, found);
      await sessions.router?.all();
      return sessions;
    } catch (error) {
      sessions.close();
      throw error;
    }
  }

  hasDatabase(database: number): boolean {
    return database < (this.router === null ? DATABASES : 1);
  }

  /** @throws CliError if the cluster cannot take keys of this database */
  requireDatabase(database: number): void {
    if (this.router === null || database === 0 || database >= DATABASES) return;
    throw new CliError(
      "refused",
      `the source has keys in database ${database}, but a sharded cluster has only database 0`,
    );
  }

  /** @throws CliError, also if the database does not exist */
  of(database: number): Promise<Requester> {
    this.requireDatabase(database);
    if (this.router !== null) return Promise.resolve(this.router);
    return this.#sessions.getOrInsertComputed(database, this.#open);
  }

  /** The number of keys in each non-empty database. @throws CliError */
  async sizes(): Promise<ReadonlyMap<number, number>> {
    return databaseSizes((await this.router?.all()) ?? [this.first]);
  }

  /** The keys of all shards. See `scanKeys`. */
  async *scan(database: number): AsyncGenerator<readonly string[]> {
    for (const shard of await this.shards(database)) yield* scanKeys(shard);
  }

  /** A session with the database at each shard. @throws CliError */
  async shards(database: number): Promise<readonly Requester[]> {
    return (await this.router?.all()) ?? [await this.of(database)];
  }

  [Symbol.dispose](): void {
    this.close();
  }

  close(): void {
    this.router?.close();
    for (const session of this.#sessions.values()) endSession(session);
  }
}

/** The number of keys that the servers together have in each non-empty database. @throws CliError */
export async function databaseSizes(
  servers: readonly Requester[],
): Promise<ReadonlyMap<number, number>> {
  const sizes = new Map<number, number>();
  for (const server of servers) {
    const facts = await server.askText("INFO", "keyspace");
    for (const [, database, keys] of facts.matchAll(/^db(\d+):keys=(\d+)/gm)) {
      sizes.set(Number(database), (sizes.get(Number(database)) ?? 0) + Number(keys));
    }
  }
  return sizes;
}

/** Writes that are replayed always overwrite keys in the cluster. Returns whether it has any. @throws CliError */
export async function requireNoConflicts(
  cluster: DatabaseSessions,
  onConflict: OnConflict,
): Promise<boolean> {
  const size = keyCount(await cluster.sizes());
  if (size === 0 || onConflict === "replace") return size > 0;
  throw new CliError(
    "refused",
    `the cluster has ${size === 1 ? "a key" : `${size} keys`}: empty it, or let the source's ` +
      "keys overwrite existing ones (`--on-conflict replace`)",
  );
}

export function keyCount(sizes: ReadonlyMap<number, number>): number {
  return [...sizes.values()].reduce((sum, keys) => sum + keys, 0);
}
