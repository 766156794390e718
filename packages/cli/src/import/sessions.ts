/** The connections of an import to the source or to the cluster. They are binary-safe, follow slots and survive outages. */
import { formatHostPort, type HostPort } from "@ferrite/node/config";
import { ALL_SLOTS, commonSlots, hasSlot, slotOf, type SlotRanges } from "@ferrite/node/slots";
import { Requester, type NodeSession } from "../connection/node-session.ts";
import { RespError, type BulkEncoding, type RespValue } from "../connection/resp-value.ts";
import { CliError, unreachable } from "../errors.ts";
import { pause } from "../stop-signal.ts";
import { printable } from "../terminal/table.ts";
import { keyOfRequest, type Request } from "./key-request.ts";
import { KEYS_AT_ONCE, toBytes } from "./keys.ts";
import type { Selection } from "./selection.ts";

/** A longer outage needs an operator. */
export const OUTAGE_TIMEOUT_MS = 600_000;
export const RETRY_DELAY_MS = 1000;
const TEMPORARY = /^(?:CLUSTERDOWN|UNKNOWNOUTCOME|LOADING|NOSPACE|TRYAGAIN|MASTERDOWN|BUSY)\b/;
const REDIRECT = /^(MOVED|ASK) (\d+) (.*):(\d+)$/;
/** A node redirects as soon as it has given slots away, and the others learn of their new owner a little later. */
export const REDIRECT_DELAY_MS = 50;
/** More redirects count as an outage. */
const REDIRECTS_MAX = 100;

export interface Address extends HostPort {
  /** The ID of a node in a Redis Cluster, or of a shard of Ferrite. */
  readonly id?: string;
}

export interface Primary extends Address {
  /** Without shards, there is one primary with all slots. */
  readonly slots: SlotRanges;
}

/** The servers of one side. */
export interface Topology {
  readonly kind: "server" | "cluster" | "sentinel";
  readonly primaries: readonly Primary[];
  /** The name in messages of one server, or of all. */
  nameOf(address: Address | undefined): string;
  /** The caller must close the session. @throws CliError */
  connect(address: Address, encoding: BulkEncoding): Promise<NodeSession>;
  /** Reads the primaries again. @throws CliError */
  refresh(): Promise<void>;
  /** How to reach the server that a redirect for `slot` names. */
  locate(announced: HostPort, slot: number): Address;
  /** The number of keys in each database, for servers that do not show it in INFO. @throws CliError */
  countKeys?(): Promise<ReadonlyMap<number, number>>;
  close(): void;
}

export function ownerOf({ primaries }: Topology, slot: number): Primary {
  return primaries.find(({ slots }) => hasSlot(slots, slot)) ?? primaries[0];
}

export interface Route {
  readonly database?: number;
  readonly encoding?: BulkEncoding;
  /** Names the server for all requests. Without it, each request goes to the owner of its key. */
  readonly server?: () => Address;
  /** With it, requests must be idempotent, because they are repeated during an outage. It is called once for each outage. */
  readonly onOutage?: (problem: string) => void;
}

/** A request on its way, with its position in the pipeline. */
interface Routed {
  readonly at: number;
  readonly address: Address;
  readonly isAsking: boolean;
}

/** Connects on demand. */
export class RoutedSession extends Requester {
  readonly where: string;
  readonly #topology: Topology;
  readonly #route: Route;
  readonly #sessions = new Map<string, Promise<NodeSession>>();
  #isInOutage = false;
  #isClosed = false;

  constructor(topology: Topology, route: Route) {
    super();
    this.#topology = topology;
    this.#route = route;
    this.where = topology.nameOf(route.server?.());
  }

  /** @throws CliError for a permanent error, or when an outage has lasted too long */
  async ask(requests: readonly Request[]): Promise<readonly RespValue[]> {
    const { onOutage } = this.#route;
    if (onOutage === undefined) return this.#send(requests);
    const endMs = performance.now() + OUTAGE_TIMEOUT_MS;
    for (let isRetry = false; ; isRetry = true) {
      const outcome = await this.#attempt(requests, isRetry).catch(unreachable);
      if (!(outcome instanceof CliError)) {
        this.#isInOutage = false;
        return outcome;
      }
      if (this.#isClosed || performance.now() > endMs) throw outcome;
      if (!this.#isInOutage) onOutage(outcome.message);
      this.#isInOutage = true;
      this.repeats++;
      await pause(RETRY_DELAY_MS);
    }
  }

  close(): void {
    this.#isClosed = true;
    // A session that failed to open needs no closing.
    for (const session of this.#sessions.values()) session.then(closeIt, () => undefined);
  }

  /** Returns an error for a temporary refusal. */
  async #attempt(
    requests: readonly Request[],
    isRetry: boolean,
  ): Promise<readonly RespValue[] | CliError> {
    if (isRetry && !this.#isClosed) await this.#topology.refresh();
    const replies = await this.#send(requests);
    const refusal = replies.find((one) => one instanceof RespError && TEMPORARY.test(one.text));
    if (!(refusal instanceof RespError)) return replies;
    return new CliError("refused", `${this.where}: ${refusal.text}`);
  }

  async #send(requests: readonly Request[]): Promise<readonly RespValue[]> {
    const topology = this.#topology;
    const { server } = this.#route;
    if (server !== undefined || topology.kind !== "cluster") {
      return this.#askServer(server?.() ?? topology.primaries[0], requests);
    }
    const replies: RespValue[] = [];
    let left = requests.map((request, at): Routed => {
      return { at, address: ownerOf(topology, slotOf(keyOfRequest(request))), isAsking: false };
    });
    for (let redirects = 0; left.length > 0; redirects++) {
      if (redirects > REDIRECTS_MAX) {
        throw new CliError("unreachable", `the nodes of ${this.where} keep redirecting a key`);
      }
      if (redirects > 1) await pause(REDIRECT_DELAY_MS);
      const groups = Map.groupBy(left, ({ address }) => idOf(address)).values();
      const asked = Array.from(groups, (group) => this.#askGroup(group, requests, replies));
      left = (await Promise.all(asked)).flat();
      if (left.some(({ isAsking }) => !isAsking)) await topology.refresh();
    }
    return replies;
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
    let next = 0;
    return group.flatMap(({ at, isAsking }) => {
      if (isAsking) accepted(this, "ASKING", own[next++]);
      const reply = (replies[at] = own[next++]);
      const redirect = reply instanceof RespError ? REDIRECT.exec(reply.text) : null;
      if (redirect === null) return [];
      const [, kind, slot, host, port] = redirect;
      const named = { host: host === "" ? address.host : host, port: Number(port) };
      return { at, address: this.#topology.locate(named, Number(slot)), isAsking: kind === "ASK" };
    });
  }

  async #askServer(address: Address, requests: readonly Request[]): Promise<readonly RespValue[]> {
    if (this.#isClosed) throw new CliError("interrupted", "the import has ended");
    const id = idOf(address);
    const session = this.#sessions.getOrInsertComputed(id, () => this.#open(address));
    try {
      return await (await session).ask(requests);
    } catch (error) {
      // Another request may have opened a new connection already.
      if (this.#sessions.get(id) === session) this.#sessions.delete(id);
      throw error;
    }
  }

  async #open(address: Address): Promise<NodeSession> {
    const { database = 0, encoding = "latin1" } = this.#route;
    const session = await this.#topology.connect(address, encoding);
    try {
      if (database !== 0) await session.askOne("SELECT", String(database));
      return session;
    } catch (error) {
      session.close();
      throw error;
    }
  }
}

function idOf(address: Address): string {
  return address.id ?? formatHostPort(address);
}

function closeIt(session: { close(): void }): void {
  session.close();
}

/** The sessions with one side. They show only the selected keys, and number the databases as the cluster does. */
export class Sessions<T extends Topology> {
  readonly topology: T;
  readonly selection: Selection;
  readonly #onOutage: (problem: string) => void;
  readonly #sessions = new Map<string, RoutedSession>();

  constructor(topology: T, selection: Selection, notify: (text: string) => void) {
    this.topology = topology;
    this.selection = selection;
    this.#onOutage = (problem) => notify(`${problem}; trying again`);
  }

  /** The session for commands without keys. */
  get first(): Requester {
    return this.shard(this.topology.primaries[0]);
  }

  /** Routes requests by their keys. */
  of(database: number): Requester {
    return this.#session("keys", { database, onOutage: this.#onOutage });
  }

  /** One primary, and after a failover its successor. */
  shard({ id, slots }: Primary, route: Pick<Route, "database" | "encoding"> = {}): Requester {
    const { topology } = this;
    const server = (): Address =>
      topology.primaries.find((one) => one.id === id) ?? ownerOf(topology, slots.at(0)?.[0] ?? 0);
    return this.#session(`shard ${id}`, { ...route, server, onOutage: this.#onOutage });
  }

  /** The primaries that have any of `slots`. */
  shards(database = 0, slots: SlotRanges = ALL_SLOTS): readonly Requester[] {
    const owners = this.topology.primaries.filter((one) => commonSlots(one.slots, slots).length);
    return owners.map((primary) => this.shard(primary, { database }));
  }

  /** One server. A failed request is not repeated. */
  at(address: Address, database = 0): Requester {
    const name = `server ${address.id} ${formatHostPort(address)}`;
    return this.#session(name, { database, server: () => address });
  }

  /** The number of all keys in each non-empty database, by the server's own numbers. @throws CliError */
  async allSizes(): Promise<ReadonlyMap<number, number>> {
    const sizes = new Map<number, number>();
    for (const shard of this.shards()) {
      const facts = await shard.askText("INFO", "keyspace");
      for (const [, database, keys] of facts.matchAll(/^db(\d+):keys=(\d+)/gm)) {
        sizes.set(Number(database), (sizes.get(Number(database)) ?? 0) + Number(keys));
      }
    }
    return sizes.size > 0 ? sizes : ((await this.topology.countKeys?.()) ?? sizes);
  }

  /** Like `allSizes`, for the selected databases. @throws CliError */
  async sizes(): Promise<ReadonlyMap<number, number>> {
    const sizes = new Map<number, number>();
    for (const [own, keys] of await this.allSizes()) {
      const database = this.selection.databaseOf(own);
      if (database !== null) sizes.set(database, keys);
    }
    return sizes;
  }

  /** The selected keys of the primaries that have any of `slots`. A key may appear more than once. @throws CliError */
  async *scan(
    slots?: SlotRanges,
    command: readonly string[] = ["SCAN"],
  ): AsyncGenerator<{ readonly database: number; readonly names: readonly string[] }> {
    for (const database of (await this.sizes()).keys()) {
      for (const shard of this.shards(database, slots)) {
        for (let cursor: string | null = "0"; cursor !== null;) {
          const { repeats } = shard;
          const reply = await shard.askOne(...command, cursor, "COUNT", String(KEYS_AT_ONCE));
          const [next, keys] = reply as readonly [string, readonly string[]];
          // A new connection may lead to another process, in which the cursor means something else.
          if (shard.repeats !== repeats && cursor !== "0") cursor = "0";
          else cursor = next === "0" ? null : next;
          const names = [...new Set(keys)].filter((name) => this.selection.matches(toBytes(name)));
          yield { database, names };
        }
      }
    }
  }

  /** Sessions that are requested afterwards open new connections. */
  closeSessions(): void {
    this.#sessions.forEach(closeIt);
    this.#sessions.clear();
  }

  [Symbol.dispose](): void {
    this.topology.close();
    this.closeSessions();
  }

  #session(name: string, route: Route): Requester {
    const database = this.selection.sourceOf(route.database ?? 0);
    const open = (): RoutedSession => new RoutedSession(this.topology, { ...route, database });
    return this.#sessions.getOrInsertComputed(`${name} ${database} ${route.encoding}`, open);
  }
}

export function keyCount(sizes: ReadonlyMap<number, number>): number {
  return sizes.values().reduce((sum, keys) => sum + keys, 0);
}

/** The fields of one section of INFO. @throws CliError */
export async function readInfo(
  session: Requester,
  section: string,
): Promise<ReadonlyMap<string, string>> {
  return infoFields(await session.askText("INFO", section));
}

export function infoFields(info: string): ReadonlyMap<string, string> {
  return new Map(info.matchAll(/^(\w+):(.*)$/gm).map(([, name, value]) => [name, value]));
}

/** Returns a reply that is not an error. @throws CliError, which is "unreachable" if the error is temporary */
export function accepted(
  { where }: Pick<Requester, "where">,
  command: string,
  reply: RespValue,
): RespValue {
  if (!(reply instanceof RespError)) return reply;
  const code = TEMPORARY.test(reply.text) ? "unreachable" : "refused";
  throw new CliError(code, `${where} refuses ${command}: ${printable(reply.text)}`);
}

/** Repeats a request once on a new connection, in case the server has merely closed the old one. @throws CliError */
export async function reconnecting<T>(request: () => Promise<T>): Promise<T> {
  const first = await request().catch(unreachable);
  return first instanceof CliError ? request() : first;
}

/** Runs a command whose first two words name it. @throws CliError like `accepted` */
export async function runAt(server: Requester, ...words: readonly string[]): Promise<RespValue> {
  const [reply] = await reconnecting(() => server.ask([words]));
  return accepted(server, words.slice(0, 2).join(" "), reply);
}
