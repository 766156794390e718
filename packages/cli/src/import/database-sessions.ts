/**
 * The connections to the cluster. Each database with keys gets its own connection, which never selects
 * another.
 */
import type { ConnectionFlags } from "../connection/connection-options.ts";
import type { Requester } from "../connection/node-session.ts";
import { endSession, type RetryingSession } from "../connection/retrying-session.ts";
import { readFields } from "../connection/resp-value.ts";
import { findShards } from "../connection/shard-discovery.ts";
import { CliError } from "../errors.ts";
import type { World } from "../world.ts";
import { DATABASES } from "./limits.ts";
import { openImportSession } from "./import-session.ts";
import type { OnConflict } from "./key-request.ts";
import { scanKeys } from "./key-scan.ts";
import { ShardRouter } from "./shard-router.ts";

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
