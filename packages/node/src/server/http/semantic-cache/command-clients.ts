/**
 * The clients by which tokens ask for answers: two for each token and address, as a read that stands behind writes of its own client
 * waits until they are agreed.
 */
import { eventLoop, type EventLoop, type PlannedCall } from "../../../platform/os/event-loop.ts";
import { hostOf } from "../../../security/authentication/client-ends.ts";
import { ReleasingMap } from "../../../engine/state-machine/releasing-map.ts";
import type { SemanticCacheBackend, Asker } from "./semantic-cache-backend.ts";
import { CommandClient, type Use } from "./command-client.ts";

export const COMMAND_CLIENT_LIMITS = {
  /**
   * They may be so much of `maxclients`, and so many in any case. The one that was used longest ago ends for one more, when it has
   * answered: with too few, each request of a fleet is a login, and a record in the trail.
   */
  shareOfClientsMax: 0.25,
  clientsMin: 128,
  /** Since the last request. */
  idleMs: 60_000,
} as const;

type Backend = Pick<SemanticCacheBackend, "enter" | "clientsMax">;

interface Entry {
  readonly client: CommandClient;
  readonly idle: PlannedCall;
}

export class CommandClients {
  readonly #backend: Backend;
  readonly #loop: EventLoop;
  /** The one that was used longest ago first. */
  readonly #entries = new ReleasingMap<string, Entry>();

  constructor(backend: Backend, loop: EventLoop = eventLoop) {
    this.#backend = backend;
    this.#loop = loop;
  }

  /** @throws HttpError when the node does not let it in */
  of(asker: Asker, use: Use): CommandClient {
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

  #enter(asker: Asker, use: Use): CommandClient {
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

/** A token whose rights have changed is another one. */
function keyOf({ name, rights, from }: Asker, use: Use): string {
  const who = rights.kind === "user" ? `user ${rights.user}` : [...rights.scopes].join();
  return `${use} ${from.isTls} ${hostOf(from.ends.address)} ${name} ${who}`;
}
