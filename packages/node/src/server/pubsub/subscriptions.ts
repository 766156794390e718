/** The subscriptions of this node's clients, and the delivery of messages to them. */
import { Glob } from "@ferrite/acl";
import { NameMap, NameSet } from "../../engine/commands/registry/name-map.ts";
import type { ClientView, ClientSubscriptions } from "../../security/client/client-view.ts";
import type { SubscriptionKind, Publication } from "../../engine/commands/views/pubsub-view.ts";
import { encodeReply } from "../../engine/resp/encoded-reply.ts";
import { DELIVERIES_PER_TICK_MAX } from "./limits.ts";
import { decimalLength, writeDecimal } from "../../engine/commands/arguments/integer.ts";

/** The first element of a delivered message. */
const WORDS = { channel: "message", pattern: "pmessage", shard: "smessage" } as const;

export interface DeliveryPorts {
  /**
   * False while this node's ACL state may be stale. Messages are then dropped ("withheld"), because a subscriber may
   * have lost its permission without this node knowing.
   */
  knowsUsers(): boolean;
  /** Gets the number of withheld deliveries, and the clients that have missed them. */
  withheld(count: number, clients: ReadonlySet<ClientView>): void;
}

/** Delivers messages to this node's subscribers. */
export class Deliveries {
  readonly #subscriptions: Subscriptions;
  readonly #ports: DeliveryPorts;
  /** One for RESP2 and one for RESP3. */
  readonly #rolls: readonly [MessageBuffer, MessageBuffer] = [
    new MessageBuffer(),
    new MessageBuffer(),
  ];

  constructor(subscriptions: Subscriptions, ports: DeliveryPorts) {
    this.#ports = ports;
    this.#subscriptions = subscriptions;
  }

  /** Returns the number of receivers. */
  deliver(publication: Publication): number {
    if (!this.#ports.knowsUsers()) {
      this.withhold(publication, 1);
      return 0;
    }
    return this.#subscriptions.each(publication, (listened) => this.#give(listened, [publication]));
  }

  /**
   * Delivers the first message without a count in `receivers`, and those directly after it on the same channel, which
   * cost a subscriber no more than one. Appends their counts, and returns the number of hand-offs to subscribers.
   */
  deliverRun(publications: readonly Publication[], receivers: number[]): number {
    const first = publications[receivers.length];
    if (!this.#ports.knowsUsers()) {
      const { length } = runFrom(publications, receivers.length, Infinity);
      this.withhold(first, length);
      for (let left = length; left > 0; left--) receivers.push(0);
      return 0;
    }
    const targets: SubscriptionTarget[] = [];
    const count = this.#subscriptions.each(first, (listened) => targets.push(listened));
    // A client with two matching subscriptions must get both copies of a message before the next message.
    const isOneByOne = targets.length > 1;
    const lengthMax = isOneByOne ? DELIVERIES_PER_TICK_MAX / count : Infinity;
    const run = runFrom(publications, receivers.length, lengthMax);
    const parts = isOneByOne ? run.map((publication) => [publication]) : [run];
    for (const part of parts) for (const listened of targets) this.#give(listened, part);
    for (let left = run.length; left > 0; left--) receivers.push(count);
    return count * parts.length;
  }

  /** Reports `length` messages on this channel as withheld. */
  withhold(publication: Publication, length: number): void {
    const clients = new Set<ClientView>();
    const count = this.#subscriptions.each(publication, (listened) => {
      for (const client of listened.clients) clients.add(client);
    });
    if (count > 0) this.#ports.withheld(length * count, clients);
  }

  #give(listened: SubscriptionTarget, run: readonly Publication[]): void {
    const [two, three] = this.#rolls;
    let isInTwo = false;
    let isInThree = false;
    for (const client of listened.clients) {
      if (client.protocol === 3) {
        if (!isInThree) write(three, 3, listened, run);
        isInThree = true;
        client.observe(three.memory, three.start, three.end);
      } else {
        if (!isInTwo) write(two, 2, listened, run);
        isInTwo = true;
        client.observe(two.memory, two.start, two.end);
      }
    }
  }
}

/** The message at `from`, and those directly after it on the same channel. */
function runFrom(
  publications: readonly Publication[],
  from: number,
  lengthMax: number,
): readonly Publication[] {
  const end = Math.min(publications.length, from + lengthMax);
  let to = from + 1;
  while (to < end && isOfOneChannel(publications[from], publications[to])) to++;
  return publications.slice(from, to);
}

function isOfOneChannel(one: Publication, other: Publication): boolean {
  if (one.isShard !== other.isShard || one.channel.length !== other.channel.length) return false;
  for (let at = 0; at < one.channel.length; at++) {
    if (one.channel[at] !== other.channel[at]) return false;
  }
  return true;
}

/** Encodes the messages as RESP3 pushes or RESP2 arrays. */
function write(
  roll: MessageBuffer,
  protocol: 2 | 3,
  listened: SubscriptionTarget,
  run: readonly Publication[],
): void {
  const head = (listened.heads[protocol - 2] ??= headOf(protocol, listened));
  const namesChannel = listened.kind === "pattern";
  let bytes = 0;
  for (const { channel, message } of run) {
    bytes += head.length + (namesChannel ? channel.length : 0) + message.length;
  }
  roll.begin(bytes, run.length * (namesChannel ? 2 : 1));
  for (const { channel, message } of run) {
    roll.raw(head);
    if (namesChannel) roll.bulk(channel);
    roll.bulk(message);
  }
}

/** The prefix that all messages of a subscription share, including its channel or pattern. */
function headOf(protocol: 2 | 3, { kind, name }: SubscriptionTarget): Buffer {
  return encodeReply(protocol, (reply) => {
    reply.push(kind === "pattern" ? 4 : 3);
    reply.bulk(Buffer.from(WORDS[kind], "latin1"));
    reply.bulk(Buffer.from(name, "latin1"));
  });
}

const CHUNK_BYTES: number = 64 * 1024;
/** An upper bound for a bulk string's type byte, length and line ends. */
const HEADER_BYTES_MAX = 24;
const DOLLAR = 0x24;
const CARRIAGE_RETURN = 0x0d;
const LINE_FEED = 0x0a;

/**
 * An append-only buffer of encoded messages, which all their subscribers share:
 *
 *   chunk   | message | message | message |      |      one buffer per protocol version
 *            <--- after a burst, a subscriber of one channel is sent a single range
 *
 * Written bytes never change. A chunk is garbage-collected once no client holds a range of it.
 */
class MessageBuffer {
  /** The latest messages are in `memory[start, end)`. */
  memory: Buffer = Buffer.alloc(0);
  start = 0;
  end = 0;

  /**
   * Reserves contiguous space. `bytes` is the total that `raw` and `bulk` will get, and `bulks` the number of `bulk`
   * calls.
   */
  begin(bytes: number, bulks: number): void {
    const needed = bytes + bulks * HEADER_BYTES_MAX;
    if (this.end + needed > this.memory.length) {
      this.memory = Buffer.allocUnsafeSlow(Math.max(CHUNK_BYTES, needed));
      this.end = 0;
    }
    this.start = this.end;
  }

  /** Appends bytes that are already RESP. */
  raw(bytes: Uint8Array): void {
    this.memory.set(bytes, this.end);
    this.end += bytes.length;
  }

  bulk(bytes: Uint8Array): void {
    const digits = decimalLength(bytes.length);
    this.memory[this.end] = DOLLAR;
    writeDecimal(this.memory, this.end + 1, digits, bytes.length);
    this.end += 1 + digits;
    this.#endLine();
    this.raw(bytes);
    this.#endLine();
  }

  #endLine(): void {
    this.memory[this.end] = CARRIAGE_RETURN;
    this.memory[this.end + 1] = LINE_FEED;
    this.end += 2;
  }
}

export const KINDS: readonly SubscriptionKind[] = ["channel", "pattern", "shard"];

/** A channel or pattern with its subscribers. */
export interface SubscriptionTarget {
  readonly kind: SubscriptionKind;
  readonly name: string;
  /** Null unless this is a pattern. */
  readonly glob: Glob | null;
  readonly clients: Set<ClientView>;
  /** The encoded message prefix for RESP2 and RESP3; null until first needed. */
  readonly heads: (Buffer | null)[];
}

class OwnSubscriptions implements ClientSubscriptions {
  readonly channel: NameSet = new NameSet();
  readonly pattern: NameSet = new NameSet();
  readonly shard: NameSet = new NameSet();
  /** When the first of them began. */
  sinceMs = 0;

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
      found = { kind, name, glob, clients: new Set(), heads: [null, null] };
      listened.set(name, found);
    }
    let own = this.#ofClients.get(client);
    if (own === undefined) {
      own = new OwnSubscriptions();
      own.sinceMs = nowMs;
      this.#ofClients.set(client, own);
      client.subscriptions = own;
    }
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

  #forget(client: ClientView, kind: SubscriptionKind, name: string): void {
    const found = this.#listened[kind].get(name);
    if (found?.clients.delete(client) !== true) return;
    if (found.clients.size === 0) this.#listened[kind].delete(name);
  }
}
