/** The connections that read keys and metadata from the source, whichever server has them now. */
import { formatHostPort } from "@ferrite/node/config";
import { ALL_SLOTS, commonSlots, hasSlot, slotOf, type SlotRanges } from "@ferrite/node/slots";
import { Requester, type NodeSession } from "../../connection/node-session.ts";
import {
  RespError,
  type BulkEncoding,
  type RespValue,
  type Word,
} from "../../connection/resp-value.ts";
import { RetryingSession, endSession } from "../import-session.ts";
import { CliError } from "../../errors.ts";
import { databaseSizes } from "../database-sessions.ts";
import { scanKeys } from "../keys.ts";
import { accepted, reconnecting, type Address, type SourceTopology } from "./source-topology.ts";
import { keyOfRequest } from "../key-request.ts";

/** More redirects mean that the nodes disagree, which needs a delay before the next attempt. */
const REDIRECTS_MAX = 5;
const REDIRECT = /^(MOVED|ASK) \d+ (.*):(\d+)$/;

type Request = readonly Word[];

/** A request on its way, with its position in the pipeline. */
interface Routed {
  readonly at: number;
  readonly address: Address;
  readonly isAsking: boolean;
}

export interface Route {
  readonly database?: number;
  /** All requests go to this server. */
  readonly only?: Address | null;
  readonly encoding?: BulkEncoding;
}

/** Sends each request to the primary that has its key, and follows MOVED and ASK. It connects on demand. */
export class SourceRouter extends Requester {
  readonly where: string;
  readonly #topology: SourceTopology;
  readonly #encoding: BulkEncoding;
  readonly #database: number;
  readonly #only: Address | null;
  readonly #sessions = new Map<string, Promise<NodeSession>>();

  constructor(topology: SourceTopology, { database = 0, only = null, encoding = "latin1" }: Route) {
    super();
    this.#encoding = encoding;
    this.#topology = topology;
    this.#database = database;
    this.#only = only;
    const single = only ?? (topology.kind === "server" ? topology.primaries[0] : null);
    this.where = single === null ? "the source" : formatHostPort(single);
  }

  async ask(requests: readonly Request[]): Promise<readonly RespValue[]> {
    const { kind, primaries } = this.#topology;
    if (this.#only !== null || kind !== "cluster") {
      return this.#askServer(this.#only ?? primaries[0], requests);
    }
    const replies: RespValue[] = [];
    let left = requests.map((request, at): Routed => {
      const slot = slotOf(keyOfRequest(request));
      const address = primaries.find(({ slots }) => hasSlot(slots, slot)) ?? primaries[0];
      return { at, address, isAsking: false };
    });
    for (let redirects = 0; left.length > 0; redirects++) {
      if (redirects > REDIRECTS_MAX) {
        throw new CliError("unreachable", "the nodes of the source keep redirecting a key");
      }
      const groups = Map.groupBy(left, ({ address }) => `${address.host} ${address.port}`);
      const asked = Array.from(groups.values(), (group) =>
        this.#askGroup(group, requests, replies),
      );
      left = (await Promise.all(asked)).flat();
      if (left.some(({ isAsking }) => !isAsking)) await this.#topology.refresh();
    }
    return replies;
  }

  close(): void {
    for (const session of this.#sessions.values()) endSession(session);
  }

  /** Fills in `replies`, and returns the requests that were redirected. */
  async #askGroup(
    group: readonly Routed[],
    requests: readonly Request[],
    replies: RespValue[],
  ): Promise<readonly Routed[]> {
    const [{ address }] = group;
    const own = await this.#askServer(
      address,
      group.flatMap(({ at, isAsking }) => (isAsking ? [["ASKING"], requests[at]] : [requests[at]])),
    );
    const redirected: Routed[] = [];
    let next = 0;
    for (const { at, isAsking } of group) {
      if (isAsking) accepted(this, "ASKING", own[next++]);
      const reply = own[next++];
      replies[at] = reply;
      const redirect = reply instanceof RespError ? REDIRECT.exec(reply.text) : null;
      if (redirect === null) continue;
      const [, kind, host, port] = redirect;
      const target = { host: host === "" ? address.host : host, port: Number(port) };
      redirected.push({ at, address: target, isAsking: kind === "ASK" });
    }
    return redirected;
  }

  async #askServer(address: Address, requests: readonly Request[]): Promise<readonly RespValue[]> {
    const name = formatHostPort(address);
    const session = this.#sessions.getOrInsertComputed(name, () => this.#open(address));
    try {
      return await (await session).ask(requests);
    } catch (error) {
      if (this.#sessions.get(name) === session) this.#sessions.delete(name);
      throw error;
    }
  }

  async #open(address: Address): Promise<NodeSession> {
    const session = await this.#topology.connect(address, this.#encoding);
    try {
      if (this.#database !== 0) await session.askOne("SELECT", String(this.#database));
      return session;
    } catch (error) {
      session.close();
      throw error;
    }
  }
}

/** Redis has 16 databases by default. */
const DATABASES_COUNTED_MAX = 1024;

export class SourceSessions {
  readonly topology: SourceTopology;
  readonly #notify: (text: string) => void;
  readonly #byDatabase = new Map<number, Promise<RetryingSession>>();
  readonly #byServer = new Map<string, Requester>();
  readonly #opened = new Set<{ close(): void }>();

  /** Takes over `topology`. */
  constructor(topology: SourceTopology, notify: (text: string) => void) {
    this.topology = topology;
    this.#notify = notify;
  }

  /** Routes requests by their keys, and retries them during an outage or a failover. */
  of(database: number): Promise<Requester> {
    return this.#byDatabase.getOrInsertComputed(database, () =>
      this.#retrying(() => ({ database })),
    );
  }

  /** The first primary, with replies that are decoded as UTF-8. Requests are retried. */
  text(): Promise<Requester> {
    return this.#shard(ALL_SLOTS, { encoding: "utf8" });
  }

  /** One server. A failed request is not retried. */
  at(address: Address, database = 0): Requester {
    return this.#byServer.getOrInsertComputed(`${formatHostPort(address)} ${database}`, () => {
      const router = new SourceRouter(this.topology, { only: address, database });
      this.#opened.add(router);
      return router;
    });
  }

  /** The number of keys in each non-empty database. @throws CliError */
  async sizes(): Promise<ReadonlyMap<number, number>> {
    const shards = await Promise.all(
      this.topology.primaries.map(({ slots }) => this.#shard(slots, {})),
    );
    try {
      const sizes = await databaseSizes(shards);
      return sizes.size > 0 ? sizes : await this.#countKeys();
    } finally {
      for (const shard of shards) this.#release(shard);
    }
  }

  /** Some services, such as ElastiCache Serverless, list no databases in INFO, so each one is asked for its size. */
  async #countKeys(): Promise<ReadonlyMap<number, number>> {
    const sizes = new Map<number, number>();
    for (const primary of this.topology.primaries) {
      using server = await this.topology.connect(primary);
      for (let database = 0; database < DATABASES_COUNTED_MAX; database++) {
        const keys = Number(await server.askOne("DBSIZE"));
        if (keys > 0) sizes.set(database, (sizes.get(database) ?? 0) + keys);
        const [selected] = await server.ask([["SELECT", String(database + 1)]]);
        if (selected instanceof RespError) break;
      }
    }
    return sizes;
  }

  /** The keys of all primaries that have any of `slots`. See `scanKeys`. */
  async *scan(database: number, slots: SlotRanges = ALL_SLOTS): AsyncGenerator<readonly string[]> {
    for (const primary of this.topology.primaries) {
      if (commonSlots(primary.slots, slots).length === 0) continue;
      const shard = await this.#shard(primary.slots, { database });
      try {
        yield* scanKeys(shard);
      } finally {
        this.#release(shard);
      }
    }
  }

  /** The slots that are being migrated key by key or have just reached a new node, each with the ID of its destination. @throws CliError */
  async #migratingSlots(): Promise<readonly { slot: string; destination: string }[]> {
    if (this.topology.kind !== "cluster") return [];
    const tables = await Promise.all(
      this.topology.primaries.map(async (primary) => {
        const [reply] = await reconnecting(() => this.at(primary).ask([["CLUSTER", "NODES"]]));
        return accepted(this.at(primary), "CLUSTER NODES", reply) as string;
      }),
    );
    const marks = tables.join("").matchAll(/\[(\d+)->-(\w+)\]/g);
    // The two ends of a move know its result before the node that was asked for the topology does.
    const owners = tables.join("").matchAll(/^(\w+) \S+ master (?:\S+ ){5}(\d+)/gm);
    const known = new Set(this.topology.primaries.map(({ id }) => id));
    return [
      ...Array.from(marks, ([, slot, destination]) => ({ slot, destination })),
      ...Array.from(owners, ([, destination, slot]) => ({ slot, destination })).filter(
        ({ destination }) => !known.has(destination),
      ),
    ];
  }

  /** Runs a job that is based on SCAN, which misses keys that move between servers. @throws CliError if any may have */
  async whileUnchanged<T>(job: () => Promise<T>): Promise<T> {
    const { layout } = this.topology;
    await this.requireNoMigration();
    const result = await job();
    await this.topology.refresh();
    await this.requireNoMigration();
    if (this.topology.layout === layout) return result;
    const what = "the source had a failover or moved slots, so keys may have been missed";
    throw new CliError("refused", `${what}: run the command again`);
  }

  /** @throws CliError */
  async requireNoMigration(): Promise<void> {
    const migrating = (await this.#migratingSlots()).at(0);
    if (migrating === undefined) return;
    const fix = "let the resharding finish, or repair it with `redis-cli --cluster fix`";
    throw new CliError("refused", `the source is moving slot ${migrating.slot}: ${fix}`);
  }

  /** Closes all connections. Sessions that are requested afterwards open new ones. */
  closeSessions(): void {
    this.topology.disconnect();
    for (const each of this.#opened) each.close();
    this.#opened.clear();
    this.#byDatabase.clear();
    this.#byServer.clear();
  }

  close(): void {
    this.topology.close();
    this.closeSessions();
  }

  /** A session with the primary that has the first of `slots`, and after an outage with its successor. */
  #shard([[slot]]: SlotRanges, route: Route): Promise<RetryingSession> {
    return this.#retrying(() => {
      const { primaries } = this.topology;
      const only = primaries.find(({ slots }) => hasSlot(slots, slot)) ?? primaries[0];
      return { ...route, only };
    });
  }

  async #retrying(route: () => Route): Promise<RetryingSession> {
    let attempts = 0;
    const session = await RetryingSession.open({
      open: async () => {
        if (attempts++ > 0) await this.topology.refresh();
        return new SourceRouter(this.topology, route());
      },
      onOutage: (problem) => this.#notify(`${problem}; trying again`),
    });
    this.#opened.add(session);
    return session;
  }

  #release(session: RetryingSession): void {
    session.close();
    this.#opened.delete(session);
  }
}
