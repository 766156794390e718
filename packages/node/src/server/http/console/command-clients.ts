/**
 * A pool of in-process clients, for the semantic cache or the console's data views. Each caller and address gets up to
 * two, because a read waits for earlier writes of its own client to commit.
 */
import { eventLoop, type EventLoop, type LoopTimer } from "../../../platform/os/event-loop.ts";
import { hostOf } from "../../../security/authentication/client-endpoints.ts";
import { ReleasingMap } from "../../../engine/state-machine/releasing-map.ts";
import type { PoolBackend, PoolCaller } from "./console-backend.ts";
import { encodeRequest } from "../../../engine/resp/multibulk.ts";
import type {
  WriteCondition,
  WriteConditions,
} from "../../../engine/state-machine/transaction-record.ts";
import { InProcessConnection } from "./inner-connection.ts";
import type { ReplyValue } from "../../../engine/resp/reply-reader.ts";
import { HttpError } from "../http-error.ts";

/** Larger than any entry that the API accepts. A larger hand-written value counts as a miss. */
const REPLY_BYTES_MAX = 4 * 1024 * 1024;
const CLOSED = "the node has closed this connection; retry the request";
/** A lost read can be retried, whereas a lost write may have been applied. */
const LOST: Readonly<Record<Use, readonly [status: number, text: string]>> = {
  reads: [503, "the node closed this connection before replying; retry the request"],
  writes: [504, "the node closed this connection before replying; the write may have been applied"],
};

/** The kind of commands that a client runs. */
export type Use = "reads" | "writes";

/** An in-process RESP client that many HTTP requests share. Their commands are pipelined. */
export class CommandClient extends InProcessConnection {
  readonly #conditions = new ReleasingMap<string, WriteCondition>();
  #isLeaving = false;

  constructor(use: Use) {
    super(REPLY_BYTES_MAX, () => new HttpError(...LOST[use]));
  }

  /** The conditions of the pending writes. */
  get conditions(): WriteConditions {
    return this.#conditions;
  }

  /** Strings are sent as UTF-8. Rejects with an HttpError if the connection closes. */
  ask(words: readonly (string | Uint8Array)[]): Promise<ReplyValue> {
    if (this.isGone) return Promise.reject(new HttpError(503, CLOSED));
    return this.send(encodeRequest(words)).promise;
  }

  /**
   * Runs a conditional write to a key that no other request writes. Resolves to its reply, or to "nil" if the condition
   * failed.
   */
  async askIf(
    condition: WriteCondition,
    words: readonly [command: string, key: string, ...(string | Uint8Array)[]],
  ): Promise<ReplyValue> {
    const [, key] = words;
    this.#conditions.set(key, condition);
    try {
      const reply = await this.ask(words);
      return reply.kind === "list" ? reply.items.at(-1)! : reply;
    } finally {
      this.#conditions.delete(key);
    }
  }

  /** Closes the client once all pending requests have their replies. */
  leave(): void {
    this.#isLeaving = true;
    if (this.pending.length === 0) this.stream.destroy();
  }

  protected onReply(): void {
    if (this.#isLeaving) this.leave();
  }
}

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
