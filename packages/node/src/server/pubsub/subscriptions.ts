/** The subscriptions of this node's clients. */
import { Glob } from "@ferrite/acl";
import { NameMap, NameSet } from "../../engine/commands/registry/name-map.ts";
import type { ClientView, ClientSubscriptions } from "../../security/client/client-view.ts";
import type { SubscriptionKind, Publication } from "../../engine/commands/views/pubsub-view.ts";

/**
 * Whether only its own node counts this subscriber in PUBSUB NUMSUB and SHARDNUMSUB, as in Redis Cluster. Programs on
 * ioredis's `Cluster`, such as Socket.IO's adapter, add up the counts of all nodes.
 */
export function isCountedLocally(subscriber: Pick<ClientView, "name">): boolean {
  return subscriber.name.startsWith("ioredis-cluster(");
}

export const KINDS: readonly SubscriptionKind[] = ["channel", "pattern", "shard"];

/** A channel or pattern with its subscribers. */
export interface SubscriptionTarget {
  readonly kind: SubscriptionKind;
  readonly name: string;
  /** Null unless this is a pattern. */
  readonly glob: Glob | null;
  readonly clients: Set<ClientView>;
  /** How many of the clients only this node counts. */
  localCount: number;
  /** The encoded message prefix for RESP2 and RESP3; null until first needed. */
  readonly heads: (Buffer | null)[];
}

class OwnSubscriptions implements ClientSubscriptions {
  readonly channel: NameSet = new NameSet();
  readonly pattern: NameSet = new NameSet();
  readonly shard: NameSet = new NameSet();
  /** When the first of them began. */
  sinceMs = 0;
  isCountedLocally = false;

  get isEmpty(): boolean {
    return this.channel.size + this.pattern.size + this.shard.size === 0;
  }
}

export class Subscriptions {
  readonly #listened: Readonly<Record<SubscriptionKind, NameMap<SubscriptionTarget>>> = {
    channel: new NameMap(),
    pattern: new NameMap(),
    shard: new NameMap(),
  };
  readonly #ofClients = new Map<ClientView, OwnSubscriptions>();

  get isEmpty(): boolean {
    return this.#ofClients.size === 0;
  }

  size(kind: SubscriptionKind): number {
    return this.#listened[kind].size;
  }

  /** Throws RangeError for a pattern of more than GLOB_BYTES_MAX. */
  add(client: ClientView, kind: SubscriptionKind, name: string, nowMs: number = 0): void {
    const listened = this.#listened[kind];
    let found = listened.get(name);
    if (found === undefined) {
      const glob = kind === "pattern" ? new Glob(Buffer.from(name, "latin1")) : null;
      found = { kind, name, glob, clients: new Set(), localCount: 0, heads: [null, null] };
      listened.set(name, found);
    }
    let own = this.#ofClients.get(client);
    if (own === undefined) {
      own = new OwnSubscriptions();
      own.sinceMs = nowMs;
      own.isCountedLocally = isCountedLocally(client);
      this.#ofClients.set(client, own);
      client.subscriptions = own;
    }
    if (own.isCountedLocally && !found.clients.has(client)) found.localCount++;
    found.clients.add(client);
    own[kind].add(name);
  }

  remove(client: ClientView, kind: SubscriptionKind, name: string): void {
    const own = this.#ofClients.get(client);
    if (own?.[kind].delete(name) !== true) return;
    this.#forget(client, kind, name);
    if (!own.isEmpty) return;
    this.#ofClients.delete(client);
    client.subscriptions = null;
  }

  removeAll(client: ClientView): void {
    const own = this.#ofClients.get(client);
    if (own === undefined) return;
    for (const kind of KINDS) for (const name of own[kind]) this.#forget(client, kind, name);
    this.#ofClients.delete(client);
    client.subscriptions = null;
  }

  /**
   * Calls `give` for each channel or pattern that matches. Returns the number of receivers, counting a client once per
   * subscription.
   */
  each(
    { isShard, channel }: Pick<Publication, "isShard" | "channel">,
    give: (listened: SubscriptionTarget) => void,
  ): number {
    if (this.isEmpty) return 0;
    const name = Buffer.from(channel.buffer, channel.byteOffset, channel.length).toString("latin1");
    let count = 0;
    const direct = this.#listened[isShard ? "shard" : "channel"].get(name);
    if (direct !== undefined) {
      count += direct.clients.size;
      give(direct);
    }
    if (isShard) return count;
    for (const listened of this.#listened.pattern.values()) {
      if (listened.glob?.matches(channel, 0, channel.length) !== true) continue;
      count += listened.clients.size;
      give(listened);
    }
    return count;
  }

  /** The subscribed names, optionally filtered by a glob pattern. */
  names(kind: SubscriptionKind, pattern: string | null): readonly string[] {
    const names = [...this.#listened[kind].keys()];
    if (pattern === null) return names;
    const glob = new Glob(Buffer.from(pattern, "latin1"));
    return names.filter((name) => {
      const bytes = Buffer.from(name, "latin1");
      return glob.matches(bytes, 0, bytes.length);
    });
  }

  /** The clients that had subscribed by this time, and whose subscriptions pass the test. */
  clientsSince(atMs: number, test: (own: ClientSubscriptions) => boolean): readonly ClientView[] {
    return [...this.#ofClients]
      .filter(([, own]) => own.sinceMs <= atMs && test(own))
      .map(([client]) => client);
  }

  clientsOf(kind: SubscriptionKind, name: string): readonly ClientView[] {
    return [...(this.#listened[kind].get(name)?.clients ?? [])];
  }

  count(kind: SubscriptionKind, name: string): number {
    return this.#listened[kind].get(name)?.clients.size ?? 0;
  }

  /** The count that another node adds to its reply to PUBSUB NUMSUB. */
  countForPeers(kind: SubscriptionKind, name: string): number {
    const found = this.#listened[kind].get(name);
    return found === undefined ? 0 : found.clients.size - found.localCount;
  }

  #forget(client: ClientView, kind: SubscriptionKind, name: string): void {
    const found = this.#listened[kind].get(name);
    if (found?.clients.delete(client) !== true) return;
    if (this.#ofClients.get(client)?.isCountedLocally === true) found.localCount--;
    if (found.clients.size === 0) this.#listened[kind].delete(name);
  }
}
