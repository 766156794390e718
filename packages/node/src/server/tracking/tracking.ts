/**
 * Clients that cache what they read (CLIENT TRACKING). A read is remembered in the same step in which it is answered, and a change
 * is told in the step that applies it: what a client has heard of is never older than what it, or anybody, reads here.
 */
import { NameMap, NameSet } from "../../engine/commands/registry/name-map.ts";
import type { CommandSpec, RunnableCommand } from "../../engine/commands/command.ts";
import { nameIn } from "../../engine/commands/arguments/database.ts";
import type { KeyEvent } from "../../engine/commands/key-event.ts";
import { extractKeys } from "../../engine/commands/registry/key-extraction.ts";
import type { ClientView } from "../../engine/commands/views/client-view.ts";
import type { ClientTracking, TrackingMode } from "../../engine/commands/views/client-tracking.ts";
import type { TrackingView } from "../../engine/commands/views/tracking-view.ts";
import type { Argv } from "../../engine/resp/argv.ts";
import { asBuffer } from "../../engine/state-machine/batch.ts";
import { Invalidation, redirectionBroken } from "./invalidation.ts";
import { Prefixes } from "./prefixes.ts";
import { OldestEntries } from "../../platform/os/oldest-entries.ts";

/** EVAL script numkeys key ... */
const FIRST_KEY_OF_SCRIPT = 3;
/** Beyond so many keys that wait for their removal, some are told more often than needed. */
export const OVERDUE_KEYS_MAX = 10_000;
/** Messages for prefixes that are made between two rounds of sending. Where all who are told also write, each would cost each a message. */
export const EARLY_MESSAGES_MAX = 256;

const ALL_KEYS = new Invalidation(null);

export interface TrackingPorts {
  /** False while this node starts or is cut off: its clients have the rights of some time in the past. */
  knowsUsers(): boolean;
  clientById(id: number): ClientView | undefined;
  /** tracking-table-max-keys; 0: any number. */
  keysMax(): number;
  /** Whose write is being applied; null: of no client of this node. */
  writer(): ClientView | null;
  /** Somebody tracks now, or nobody does any more: whether changes of keys are to be told at all. */
  listens(isAnybody: boolean): void;
}

export class Tracking implements TrackingView {
  readonly #ports: TrackingPorts;
  readonly #clients = new Set<ClientView>();
  readonly #keys = new ReadKeys();
  readonly #prefixes = new Prefixes();
  /** What was told before its removal, so that not every read of it tells it again: by `nameIn`, with the fields that were gone. */
  readonly #overdue = new NameMap<number>();
  #earlyMessages = 0;

  constructor(ports: TrackingPorts) {
    this.#ports = ports;
  }

  get clientCount(): number {
    return this.#clients.size;
  }

  get keyCount(): number {
    return this.#keys.keyCount;
  }

  get itemCount(): number {
    return this.#keys.itemCount;
  }

  get prefixCount(): number {
    return this.#prefixes.count;
  }

  begin(client: ClientView, mode: TrackingMode, prefixes: readonly string[]): void {
    const before = client.tracking?.prefixes ?? [];
    const added = mode.isBroadcast && prefixes.length === 0 ? [""] : prefixes;
    for (const prefix of added) this.#prefixes.add(client, prefix);
    const tracking: ClientTracking = {
      ...mode,
      prefixes: [...new NameSet([...before, ...added])].toSorted((one, other) =>
        one < other ? -1 : 1,
      ),
      isCachingGiven: client.tracking?.isCachingGiven ?? false,
      isRedirectBroken: false,
    };
    client.tracking = tracking;
    const told = this.#receiver(client, mode);
    if (told !== undefined && told.toldOf !== "prefixes") {
      told.toldOf = mode.isBroadcast ? "prefixes" : "keys";
    }
    this.#clients.add(client);
    if (this.#clients.size === 1) this.#ports.listens(true);
  }

  end(client: ClientView): void {
    if (client.tracking === null) return;
    this.#prefixes.remove(client, client.tracking.prefixes);
    client.tracking = null;
    this.#clients.delete(client);
    if (this.#clients.size > 0) return;
    this.#keys.clear();
    this.#overdue.clear();
    this.#ports.listens(false);
  }

  /** The client has run a command, alone or in a transaction: what it has read is remembered. */
  ran(client: ClientView, command: RunnableCommand, argv: Argv): void {
    // Of a script it depends on what that does (`scriptHasRead`).
    const isScript = command.kind === "write" && command.asRead !== undefined;
    if (isScript || !command.flags.includes("readonly") || !remembers(client)) return;
    for (const { index } of extractKeys(command, argv) ?? []) {
      this.#keys.add(argv.latin1(index), client.id);
    }
    this.keepWithinLimit();
  }

  /** A script of the client has read something. The keys of its call are remembered, whatever it was: they are all that is known of it. */
  scriptHasRead(client: ClientView, argv: Argv, keyCount: number): void {
    if (!remembers(client)) return;
    for (let index = FIRST_KEY_OF_SCRIPT; index < FIRST_KEY_OF_SCRIPT + keyCount; index++) {
      this.#keys.add(argv.latin1(index), client.id);
    }
    this.keepWithinLimit();
  }

  /** A request of the client is over, run or refused; null: it was no command. CLIENT CACHING has held for it, for all of a transaction. */
  ended(client: ClientView, command: CommandSpec | null): void {
    const { tracking } = client;
    // It is for what comes next, and that is no other word about the client.
    if (tracking === null || command?.name.startsWith("client|") === true) return;
    tracking.isCachingGiven = false;
  }

  // ---- changes --------------------------------------------------------------------------------------------------

  keyChanged(
    buffer: Uint8Array,
    start: number,
    end: number,
    _kind: KeyEvent,
    database: number,
  ): void {
    const key = asBuffer(buffer).toString("latin1", start, end);
    if (this.#overdue.size > 0) this.#overdue.delete(nameIn(database, key));
    this.#changed(key, this.#ports.writer());
  }

  /** Who has read it is answered as if it were removed, which takes the leader a while. It is told again then. */
  keyOverdue(
    buffer: Uint8Array,
    start: number,
    end: number,
    fields: number,
    database: number,
  ): void {
    const key = asBuffer(buffer).toString("latin1", start, end);
    const name = nameIn(database, key);
    if (this.#overdue.get(name) === fields) return;
    if (this.#overdue.size >= OVERDUE_KEYS_MAX) this.#overdue.clear();
    this.#overdue.set(name, fields);
    this.#changed(key, null);
  }

  /** A key that has only been used is no news. */
  keyEvent(): void {
    return undefined;
  }

  allChanged(): void {
    for (const client of this.#clients) this.#tell(client, ALL_KEYS);
    this.#keys.clear();
    this.#overdue.clear();
  }

  stateReplaced(): void {
    this.allChanged();
  }

  /** Tells clients with prefixes of all that has changed since the last time. Before anything is sent. */
  tellGathered(): void {
    this.#earlyMessages = 0;
    this.#prefixes.tell((client, invalidation) => {
      // Names are data, and these clients have not said them first. To say nothing would leave their caches stale.
      this.#tell(client, this.#ports.knowsUsers() ? invalidation : ALL_KEYS);
    });
  }

  /** The same before one of them is answered. False: there is something to be told, and it stays gathered. */
  tellGatheredEarly(): boolean {
    const messages = this.#earlyMessages + this.#prefixes.dueMessages;
    if (messages > EARLY_MESSAGES_MAX) return false;
    this.tellGathered();
    this.#earlyMessages = messages;
    return true;
  }

  /** Of a key that is forgotten the clients hear as if it had changed. */
  keepWithinLimit(): void {
    const max = this.#ports.keysMax();
    if (max === 0) return;
    while (this.#keys.keyCount > max) this.#invalidate(this.#keys.oldest()!, null);
  }

  #changed(key: string, writer: ClientView | null): void {
    this.#prefixes.changed(key, writer);
    this.#invalidate(key, writer);
  }

  #invalidate(key: string, writer: ClientView | null): void {
    let invalidation: Invalidation | null = null;
    for (const id of this.#keys.take(key)) {
      const client = this.#ports.clientById(id);
      const tracking = client?.tracking ?? null;
      if (client === undefined || tracking === null || tracking.isBroadcast) continue;
      if (tracking.isNoLoop && client === writer) continue;
      invalidation ??= new Invalidation([key]);
      this.#tell(client, invalidation);
    }
  }

  /** Undefined: it is gone. */
  #receiver(client: ClientView, { redirectsTo }: TrackingMode): ClientView | undefined {
    return redirectsTo === 0 ? client : this.#ports.clientById(redirectsTo);
  }

  #tell(client: ClientView, invalidation: Invalidation): void {
    const { tracking } = client;
    if (tracking === null) return;
    const { redirectsTo } = tracking;
    const told = this.#receiver(client, tracking);
    if (told === undefined) {
      tracking.isRedirectBroken = true;
      if (client.protocol === 3) client.push(redirectionBroken(redirectsTo), true);
    } else if (told.protocol === 3) {
      told.push(invalidation.push, true);
    } else if (redirectsTo !== 0 && told.subscriptions !== null) {
      told.push(invalidation.message, true);
    }
  }
}

/** Whether what the client reads now counts. */
function remembers({ tracking }: ClientView): boolean {
  if (tracking === null || tracking.isBroadcast) return false;
  return tracking.isOptIn
    ? tracking.isCachingGiven
    : !tracking.isOptOut || !tracking.isCachingGiven;
}

const NOBODY: ReadonlySet<number> = new Set();

/** Which clients may have which keys in their caches, by the clients' ids: those of clients that are gone stay until the key changes. */
class ReadKeys {
  readonly #readers = new NameMap<Set<number>>();
  readonly #oldest = new OldestEntries(this.#readers);
  #itemCount = 0;

  get keyCount(): number {
    return this.#readers.size;
  }

  get itemCount(): number {
    return this.#itemCount;
  }

  add(key: string, clientId: number): void {
    let readers = this.#readers.get(key);
    if (readers === undefined) this.#readers.set(key, (readers = new Set()));
    const before = readers.size;
    readers.add(clientId);
    this.#itemCount += readers.size - before;
  }

  /** Who has read the key; nobody has it from now on. */
  take(key: string): ReadonlySet<number> {
    const readers = this.#readers.get(key);
    if (readers === undefined) return NOBODY;
    this.#readers.delete(key);
    this.#itemCount -= readers.size;
    return readers;
  }

  /** The key that was first read longest ago. */
  oldest(): string | undefined {
    return this.#oldest.key();
  }

  clear(): void {
    this.#readers.clear();
    this.#itemCount = 0;
  }
}
