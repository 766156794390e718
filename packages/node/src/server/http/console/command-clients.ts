/**
 * A pool of in-process clients, for the semantic cache or the console's data views. Each caller and address gets up to
 * two, because a read waits for earlier writes of its own client to commit.
 */
import { eventLoop, type EventLoop, type LoopTimer } from "../../../platform/os/event-loop.ts";
import { hostOf } from "../../../security/authentication/client-endpoints.ts";
import { ReleasingMap } from "../../../engine/state-machine/releasing-map.ts";
import type { PoolBackend, PoolCaller } from "./console-backend.ts";
import { CommandClient, type Use } from "./command-client.ts";

export const COMMAND_CLIENT_LIMITS = {
  /**
   * The pool may use this share of `maxclients`, and at least `clientsMin`. Beyond that, the least recently used client
   * closes after its replies. With too few, every request of a large fleet costs a login and an audit record.
   */
  shareOfClientsMax: 0.25,
  clientsMin: 128,
  /** Counted from the last request. */
  idleMs: 60_000,
} as const;

interface Entry {
  readonly client: CommandClient;
  readonly idle: LoopTimer;
}

export class CommandClients {
  readonly #backend: PoolBackend;
  readonly #loop: EventLoop;
  /** Least recently used first. */
  readonly #entries = new ReleasingMap<string, Entry>();

  constructor(backend: PoolBackend, loop: EventLoop = eventLoop) {
    this.#backend = backend;
    this.#loop = loop;
  }

  /** @throws HttpError if the node refuses the client */
  of(asker: PoolCaller, use: Use): CommandClient {
    const key = keyOf(asker, use);
    const entry = this.#entries.get(key);
    if (entry === undefined || entry.client.isGone) {
      if (entry !== undefined) this.#end(key, entry);
      return this.#enter(asker, use);
    }
    this.#entries.delete(key);
    this.#entries.set(key, entry);
    entry.idle.refresh();
    return entry.client;
  }

  #enter(asker: PoolCaller, use: Use): CommandClient {
    const key = keyOf(asker, use);
    const client = new CommandClient(use);
    const refusal = this.#backend.enter(client.stream, asker, client.conditions);
    if (refusal !== null) {
      client.leave();
      throw refusal;
    }
    const [oldest] = this.#entries;
    const { shareOfClientsMax, clientsMin } = COMMAND_CLIENT_LIMITS;
    const countMax = Math.max(this.#backend.clientsMax() * shareOfClientsMax, clientsMin);
    if (oldest !== undefined && this.#entries.size >= countMax) this.#end(...oldest);
    const entry: Entry = {
      client,
      idle: this.#loop.after(COMMAND_CLIENT_LIMITS.idleMs, () => this.#end(key, entry)),
    };
    this.#entries.set(key, entry);
    return client;
  }

  #end(key: string, { client, idle }: Entry): void {
    this.#entries.delete(key);
    idle.close();
    client.leave();
  }
}

/** The key includes the rights, so that a changed token gets a new client. */
function keyOf({ name, rights, from }: PoolCaller, use: Use): string {
  const who = rights.kind === "user" ? `user ${rights.user}` : [...rights.scopes].join();
  return `${use} ${from.isTls} ${hostOf(from.ends.address)} ${name} ${who}`;
}
