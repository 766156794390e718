/**
 * Client-side caching (CLIENT TRACKING). A read is recorded in the step that replies to it, and a change is reported in
 * the step that applies it. So invalidations never lag behind reads on this node.
 */
import type { KeyFilter } from "@ferrite/acl";
import { NameMap, NameSet } from "../../engine/commands/registry/name-map.ts";
import type { CommandSpec, RunnableCommand } from "../../engine/commands/command.ts";
import { nameIn } from "../../engine/commands/arguments/database.ts";
import { extractKeys } from "../../engine/commands/registry/key-extraction.ts";
import type {
  ClientView,
  ClientTracking,
  TrackingMode,
} from "../../security/client/client-view.ts";
import type { Argv } from "../../engine/resp/argv.ts";
import { asBuffer } from "../../engine/state-machine/batch.ts";
import { OldestEntries } from "../../platform/os/oldest-entries.ts";
import { encodeReply } from "../../engine/resp/encoded-reply.ts";
import type { Reply } from "../../engine/resp/reply.ts";
import type { KeyChangeListener } from "../../engine/state-machine/key-changes.ts";
import {
  RedirectLeases,
  Redirects,
  type InvalidatedKeys,
  type LeasePorts,
  type Redirect,
  type RedirectPorts,
} from "./redirects.ts";

/** RESP2 clients receive invalidations on this channel, on the connection that they redirect to. */
const CHANNEL = "__redis__:invalidate";

/** An invalidation message for some keys, or for all (null). It is encoded once for all its receivers. */
export class Invalidation {
  readonly keys: InvalidatedKeys;
  #push: Buffer | null = null;
  #message: Buffer | null = null;

  constructor(keys: InvalidatedKeys) {
    this.keys = keys;
  }

  /** For RESP3. */
  get push(): Buffer {
    return (this.#push ??= encodeReply(3, (reply) => {
      reply.push(2);
      reply.bulkText("invalidate");
      this.#writeKeys(reply);
    }));
  }

  /** For a subscriber in RESP2. */
  get message(): Buffer {
    return (this.#message ??= encodeReply(2, (reply) => {
      reply.array(3);
      reply.bulkText("message");
      reply.bulkText(CHANNEL);
      this.#writeKeys(reply);
    }));
  }

  #writeKeys(reply: Reply): void {
    if (this.keys === null) return reply.nullBulk();
    reply.array(this.keys.length);
    for (const key of this.keys) reply.bulk(Buffer.from(key, "latin1"));
  }
}

/** The RESP3 notice that a client's redirect target is gone. */
export function redirectionBroken(clientId: number): Buffer {
  return encodeReply(3, (reply) => {
    reply.push(2);
    reply.bulkText("tracking-redir-broken");
    reply.integer(clientId);
  });
}

interface Prefix {
  readonly text: string;
  readonly clients: Set<ClientView>;
  /** Each changed key with its last writer; null if that is not a client of this node. */
  readonly changed: NameMap<ClientView | null>;
}

/** Broadcast tracking (BCAST): the clients of each prefix, and the keys changed since their last invalidation. */
export class Prefixes {
  /** By length, then by text. Even thousands of prefixes have few lengths, and a key needs one lookup per length. */
  readonly #byLength = new Map<number, NameMap<Prefix>>();
  count = 0;
  #withChanges: Prefix[] = [];
  /** Roughly how many messages `notify` would send. */
  dueMessages = 0;

  add(client: ClientView, text: string): void {
    const prefixes = this.#byLength.getOrInsertComputed(text.length, () => new NameMap());
    let prefix = prefixes.get(text);
    if (prefix === undefined) {
      prefix = { text, clients: new Set(), changed: new NameMap() };
      prefixes.set(text, prefix);
      this.count++;
    }
    prefix.clients.add(client);
  }

  remove(client: ClientView, texts: readonly string[]): void {
    for (const text of texts) {
      const prefixes = this.#byLength.get(text.length);
      const clients = prefixes?.get(text)?.clients;
      clients?.delete(client);
      if (prefixes === undefined || clients?.size !== 0) continue;
      prefixes.delete(text);
      this.count--;
      if (prefixes.size === 0) this.#byLength.delete(text.length);
    }
  }

  changed(key: string, writer: ClientView | null): void {
    for (const [length, prefixes] of this.#byLength) {
      const prefix = length > key.length ? undefined : prefixes.get(key.slice(0, length));
      if (prefix === undefined) continue;
      if (prefix.changed.size === 0) {
        this.#withChanges.push(prefix);
        this.dueMessages += prefix.clients.size;
      }
      prefix.changed.set(key, writer);
    }
  }

  /** Passes each client's pending invalidations to the callback, and clears them. */
  notify(notify: (client: ClientView, invalidation: Invalidation) => void): void {
    if (this.#withChanges.length === 0) return;
    this.dueMessages = 0;
    const prefixes = this.#withChanges.toSorted((one, other) => (one.text < other.text ? -1 : 1));
    this.#withChanges = [];
    for (const { clients, changed } of prefixes) {
      const keys = [...changed].toSorted(([one], [other]) => (one < other ? -1 : 1));
      const writers = new Set(changed.values());
      changed.clear();
      const all = new Invalidation(keys.map(([key]) => key));
      for (const client of clients) {
        if (client.tracking?.isNoLoop !== true || !writers.has(client)) {
          notify(client, all);
          continue;
        }
        const ofOthers = keys.filter(([, writer]) => writer !== client).map(([key]) => key);
        if (ofOthers.length > 0) notify(client, new Invalidation(ofOthers));
      }
    }
  }
}

/** Beyond this many expired keys awaiting removal, some are invalidated more often than needed. */
export const OVERDUE_KEYS_MAX = 10_000;
/**
 * Limits the broadcast invalidations that are sent ahead of a reply between two regular flushes. If every receiver also
 * writes, the count would grow quadratically.
 */
export const EARLY_MESSAGES_MAX = 256;

const ALL_KEYS = new Invalidation(null);

export interface TrackingPorts extends RedirectPorts, Pick<LeasePorts, "interrupted"> {
  /** False while this node is starting or partitioned, when its ACL state may be stale. */
  knowsUsers(): boolean;
  clientById(id: number): ClientView | undefined;
  /** The keys that the client's user may name: null for all, and undefined if it has no user. */
  keysOf(client: ClientView): KeyFilter | null | undefined;
  /** `tracking-table-max-keys`; 0 for no limit. */
  keysMax(): number;
  /** The client whose write is being applied; null if it is not a client of this node. */
  writer(): ClientView | null;
  /** Called when the first client starts tracking or the last one stops, to switch key events on or off. */
  listens(isAnybody: boolean): void;
}

export class Tracking {
  readonly #ports: TrackingPorts;
  readonly clients: Set<ClientView> = new Set();
  readonly keys: ReadKeys = new ReadKeys();
  readonly prefixes: Prefixes = new Prefixes();
  /**
   * Keys invalidated before their removal, so that further reads do not repeat that. Maps `nameIn` to the number of
   * expired fields.
   */
  readonly #overdue = new NameMap<number>();
  #earlyMessages = 0;
  readonly redirects: Redirects;
  readonly leases: RedirectLeases;
  /** The clients whose target is a connection of another node. */
  readonly #redirected = new Map<ClientView, Redirect>();

  constructor(ports: TrackingPorts) {
    this.#ports = ports;
    this.redirects = new Redirects(ports);
    this.leases = new RedirectLeases({
      ...ports,
      deliver: (target, keys) =>
        deliver(target, ports.knowsUsers() ? new Invalidation(keys) : ALL_KEYS, true),
    });
  }

  /** Call every 250 ms. */
  runMaintenance(): void {
    this.redirects.tick();
    this.leases.tick();
  }

  /** Starts tracking, or changes the mode and adds prefixes. `redirect` leads to a target on another node. */
  begin(
    client: ClientView,
    mode: TrackingMode,
    prefixes: readonly string[],
    redirect?: Redirect,
  ): void {
    this.#endRedirect(client);
    if (redirect !== undefined) {
      redirect.onLost = () => reportBrokenRedirect(client);
      this.#redirected.set(client, redirect);
    }
    const before = client.tracking?.prefixes ?? [];
    const added = mode.isBroadcast && prefixes.length === 0 ? [""] : prefixes;
    for (const prefix of added) this.prefixes.add(client, prefix);
    const tracking: ClientTracking = {
      ...mode,
      prefixes: [...new NameSet([...before, ...added])].toSorted(),
      isCachingGiven: client.tracking?.isCachingGiven ?? false,
      isRedirectBroken: false,
    };
    client.tracking = tracking;
    const target = this.#receiver(client, mode);
    if (target !== undefined && target.notifiedOf !== "prefixes") {
      target.notifiedOf = mode.isBroadcast ? "prefixes" : "keys";
    }
    this.clients.add(client);
    if (this.clients.size === 1) this.#ports.listens(true);
  }

  end(client: ClientView): void {
    if (client.tracking === null) return;
    this.#endRedirect(client);
    this.prefixes.remove(client, client.tracking.prefixes);
    client.tracking = null;
    this.clients.delete(client);
    if (this.clients.size > 0) return;
    this.keys.clear();
    this.#overdue.clear();
    this.#ports.listens(false);
  }

  #endRedirect(client: ClientView): void {
    const redirect = this.#redirected.get(client);
    if (redirect === undefined) return;
    this.#redirected.delete(client);
    this.redirects.end(redirect);
  }

  /** Records the keys that a command has read, alone or in a transaction. They are also added to `read`. */
  ran(client: ClientView, command: RunnableCommand, argv: Argv, read?: Set<string>): void {
    // A script reports each of its commands instead.
    const isScript = command.kind === "write" && command.asRead !== undefined;
    if (isScript || !command.flags.includes("readonly") || !remembers(client)) return;
    for (const { index } of extractKeys(command, argv) ?? []) {
      const key = argv.latin1(index);
      this.keys.add(key, client.id);
      read?.add(key);
    }
    this.keepWithinLimit();
  }

  /** Records keys again that `ran` has collected. */
  renew(client: ClientView, read: ReadonlySet<string>): void {
    for (const key of read) this.keys.add(key, client.id);
    this.keepWithinLimit();
  }

  /**
   * Call when a request has run or was refused; `command` is null if unknown. Ends CLIENT CACHING, which covers one
   * request or one transaction.
   */
  ended(client: ClientView, command: CommandSpec | null): void {
    const { tracking } = client;
    // CLIENT CACHING applies to the next command that is not a CLIENT subcommand.
    if (tracking === null || command?.name.startsWith("client|") === true) return;
    tracking.isCachingGiven = false;
  }

  // ---- changes --------------------------------------------------------------------------------------------------

  readonly keyChanged: KeyChangeListener["keyChanged"] = (buffer, start, end, _kind, database) => {
    const key = asBuffer(buffer).toString("latin1", start, end);
    if (this.#overdue.size > 0) this.#overdue.delete(nameIn(database, key));
    this.#changed(key, this.#ports.writer());
  };

  /** A read has treated the key as expired before the leader removed it. Invalidates it now; the removal does so again. */
  readonly keyOverdue: Required<KeyChangeListener>["keyOverdue"] = (
    buffer,
    start,
    end,
    fields,
    database,
  ) => {
    const key = asBuffer(buffer).toString("latin1", start, end);
    const name = nameIn(database, key);
    if (this.#overdue.get(name) === fields) return;
    if (this.#overdue.size >= OVERDUE_KEYS_MAX) this.#overdue.clear();
    this.#overdue.set(name, fields);
    this.#changed(key, null);
  };

  allChanged(): void {
    for (const client of this.clients) this.#notify(client, ALL_KEYS);
    this.keys.clear();
    this.#overdue.clear();
  }

  stateReplaced(): void {
    this.allChanged();
  }

  /** Sends all pending broadcast invalidations. Call before output is flushed. */
  flushNotifications(): void {
    this.#earlyMessages = 0;
    this.prefixes.notify((client, invalidation) => {
      // Key names are data that these clients may no longer be allowed to see, but sending nothing would leave their
      // caches stale.
      const visible = this.#ports.knowsUsers() ? this.#visibleTo(client, invalidation) : ALL_KEYS;
      if (visible !== null) this.#notify(client, visible);
    });
  }

  /** Leaves out the keys that the client's user cannot access, and so cannot have cached. Returns null if none is left. */
  #visibleTo(client: ClientView, invalidation: Invalidation): Invalidation | null {
    const own = this.#ports.keysOf(client);
    if (own === undefined) return ALL_KEYS;
    if (own === null) return invalidation;
    const keys = invalidation.keys!.filter((key) =>
      own.allows(Buffer.from(key, "latin1"), 0, key.length),
    );
    return keys.length === 0 ? null : new Invalidation(keys);
  }

  /** Like `flushNotifications`, before replying to a broadcast client. Returns false if the limit keeps invalidations pending. */
  flushNotificationsEarly(): boolean {
    const messages = this.#earlyMessages + this.prefixes.dueMessages;
    if (messages > EARLY_MESSAGES_MAX) return false;
    this.flushNotifications();
    this.#earlyMessages = messages;
    return true;
  }

  /** Evicted keys are invalidated as if they had changed. */
  keepWithinLimit(): void {
    const max = this.#ports.keysMax();
    if (max === 0) return;
    while (this.keys.keyCount > max) this.#invalidate(this.keys.oldest()!, null);
  }

  #changed(key: string, writer: ClientView | null): void {
    this.prefixes.changed(key, writer);
    this.#invalidate(key, writer);
  }

  #invalidate(key: string, writer: ClientView | null): void {
    let invalidation: Invalidation | null = null;
    for (const id of this.keys.take(key)) {
      const client = this.#ports.clientById(id);
      const tracking = client?.tracking ?? null;
      if (client === undefined || tracking === null || tracking.isBroadcast) continue;
      if (tracking.isNoLoop && client === writer) continue;
      invalidation ??= new Invalidation([key]);
      this.#notify(client, invalidation);
    }
  }

  /** Returns undefined if the redirect target is gone or on another node. */
  #receiver(client: ClientView, { redirectsTo }: TrackingMode): ClientView | undefined {
    return redirectsTo === 0 ? client : this.#ports.clientById(redirectsTo);
  }

  #notify(client: ClientView, invalidation: Invalidation): void {
    const { tracking } = client;
    if (tracking === null) return;
    const target = this.#receiver(client, tracking);
    if (target !== undefined) return deliver(target, invalidation, tracking.redirectsTo !== 0);
    const redirect = this.#redirected.get(client);
    if (redirect === undefined || !this.redirects.forward(redirect, invalidation.keys))
      reportBrokenRedirect(client);
  }
}

function deliver(target: ClientView, invalidation: Invalidation, isRedirected: boolean): void {
  if (target.protocol === 3) target.push(invalidation.push, true);
  else if (isRedirected && target.subscriptions !== null) target.push(invalidation.message, true);
}

function reportBrokenRedirect(client: ClientView): void {
  const { tracking } = client;
  if (tracking === null) return;
  tracking.isRedirectBroken = true;
  if (client.protocol === 3) client.push(redirectionBroken(tracking.redirectsTo), true);
}

/** Whether the client's current reads are tracked. */
function remembers({ tracking }: ClientView): boolean {
  if (tracking === null || tracking.isBroadcast) return false;
  return tracking.isOptIn
    ? tracking.isCachingGiven
    : !tracking.isOptOut || !tracking.isCachingGiven;
}

const NOBODY: ReadonlySet<number> = new Set();

/**
 * The tracking table: the IDs of the clients that may have cached each key. IDs of disconnected clients stay until the
 * key changes.
 */
class ReadKeys {
  readonly #readers = new NameMap<Set<number>>();
  readonly #oldest = new OldestEntries(this.#readers);
  /** The number of tracked pairs of key and client. */
  itemCount = 0;

  get keyCount(): number {
    return this.#readers.size;
  }

  add(key: string, clientId: number): void {
    let readers = this.#readers.get(key);
    if (readers === undefined) this.#readers.set(key, (readers = new Set()));
    const before = readers.size;
    readers.add(clientId);
    this.itemCount += readers.size - before;
  }

  /** Removes the key and returns its readers. */
  take(key: string): ReadonlySet<number> {
    const readers = this.#readers.get(key);
    if (readers === undefined) return NOBODY;
    this.#readers.delete(key);
    this.itemCount -= readers.size;
    return readers;
  }

  /** The key that entered the table first. */
  oldest(): string | undefined {
    return this.#oldest.key();
  }

  clear(): void {
    this.#readers.clear();
    this.itemCount = 0;
  }
}
