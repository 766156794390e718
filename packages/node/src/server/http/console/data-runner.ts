/**
 * Runs the requests of the data views on this node, whichever node has the session. They use an in-process client that is
 * logged in as the session's user, so ACLs, limits and the audit log apply as they do to any client.
 */
import { hash, randomUUID } from "node:crypto";
import type { ReplyValue } from "../../../engine/resp/reply-reader.ts";
import { HttpError } from "../http-error.ts";
import { CommandClients, type CommandClient } from "./command-clients.ts";
import type { DataBackend, PoolCaller, KeyWatch } from "./console-backend.ts";
import {
  DATA_LIMITS,
  dataReply,
  type Command,
  type DataMessage,
  type DataReplies,
  type Edit,
  type Inspection,
} from "./data-messages.ts";
import { ConsoleClient } from "./inner-client.ts";
import { replyText } from "./reply-text.ts";
import { LRUCache } from "lru-cache";

const CHANGED = "the key has changed or expired since it was loaded; nothing was saved";
const UNWATCHED = "the key may have changed since it was loaded; nothing was saved";

/** A client serves one request at a time, because SELECT and WATCH apply to the whole connection. */
interface ClientState {
  last: Promise<unknown>;
  waitingCount: number;
  database: number;
}

export class DataRunner {
  readonly #backend: DataBackend;
  readonly #clients: CommandClients;
  /**
   * Watches the keys that pages show, as WATCH does for a client, so that an edit can depend on a whole value of any size.
   * The change stamps of apply would not do: on a busy shard, they report nearly every key as changed within seconds.
   */
  readonly #watches = new LRUCache<string, KeyWatch>({
    max: DATA_LIMITS.watchesMax,
    maxSize: DATA_LIMITS.watchedBytesMax,
    ttl: DATA_LIMITS.watchMs,
    ttlAutopurge: true,
    dispose: (watch) => watch.end(),
  });
  readonly #states = new WeakMap<CommandClient, ClientState>();

  constructor(backend: DataBackend) {
    this.#backend = backend;
    this.#clients = new CommandClients(backend);
  }

  /** @throws HttpError */
  async run(message: DataMessage): Promise<DataReplies> {
    const { user, from, request } = message;
    const caller = { name: "console-data", rights: { kind: "user", user }, from } as const;
    if ("prompt" in request) return await this.#prompt(caller, request.prompt);
    const client = this.#clients.of(caller, "writes");
    const state = this.#states.getOrInsertComputed(client, () => ({
      last: Promise.resolve(),
      waitingCount: 0,
      database: 0,
    }));
    if (state.waitingCount >= DATA_LIMITS.waitingRequestsMax) {
      const text = `this user has ${DATA_LIMITS.waitingRequestsMax} requests in progress`;
      throw new HttpError(429, text, { "retry-after": "1" });
    }
    const work = async (): Promise<DataReplies> => {
      const { database } = "edit" in request ? request.edit : request.inspect;
      client.limitReplies(DATA_LIMITS.replyBytesMax, DATA_LIMITS.stringBytesMax);
      if (database !== state.database) accepted(await ask(client, ["SELECT", String(database)]));
      state.database = database;
      return await ("edit" in request
        ? this.#auditedEdit(client, message, request.edit)
        : this.#inspect(client, user, request.inspect));
    };
    state.waitingCount++;
    const result = state.last.then(work, work).finally(() => state.waitingCount--);
    state.last = result;
    return await result;
  }

  /** Any command may block or change its connection, so it gets a connection of its own. */
  async #prompt(
    caller: PoolCaller,
    { database, words }: { database: number; words: Command },
  ): Promise<DataReplies> {
    const client = new ConsoleClient(() => undefined, 504);
    try {
      const refusal = this.#backend.enter(client.stream, caller, new Map());
      if (refusal !== null) throw refusal;
      if (database !== 0) accepted(await client.ask(bytesOf(["SELECT", String(database)])));
      const reply = await client.ask(bytesOf(words));
      const text = replyText(reply, words.join(" "));
      return { replies: [reply.kind === "error" ? { error: text } : text], denials: [] };
    } finally {
      client.close();
    }
  }

  async #inspect(client: CommandClient, user: string, request: Inspection): Promise<DataReplies> {
    const { commands, database, key } = request;
    const denialOf = (command: Command): string | null =>
      this.#backend.denialOf(user, bytesOf(command), database);
    client.limitReplies(
      Math.floor(DATA_LIMITS.replyBytesMax / commands.length),
      request.string_bytes,
    );
    const replies = await Promise.all(
      commands.map(async (command) => {
        const error = request.skip_denied ? denialOf(command) : null;
        return error === null ? dataReply(await ask(client, command)) : { error };
      }),
    );
    const digest = hash("sha256", JSON.stringify(replies), "base64url");
    const result = { replies, denials: request.dry_run.map(denialOf), digest };
    // The reads have brought this node up to date, so no earlier change counts as a conflict.
    const watches = request.watch === true && key !== undefined && denialOf(["TYPE", key]) === null;
    if (!watches) return result;
    const id = randomUUID();
    const watch = this.#backend.watchKey(Buffer.from(key, "latin1"), database);
    this.#watches.set(id, watch, { size: key.length || 1 });
    return { ...result, watch_id: id };
  }

  /** Unlike ordinary writes, edits are always recorded. */
  async #auditedEdit(
    client: CommandClient,
    message: DataMessage,
    edit: Edit,
  ): Promise<DataReplies> {
    const blocked = this.#backend.auditRefusal();
    if (blocked !== null) throw new HttpError(503, blocked);
    const names = edit.commands.map(([name]) => name.toLowerCase());
    const run = { command: `console ${names.join(" ")}`, keys: [edit.key] };
    try {
      const replies = await this.#edit(client, message.user, edit);
      this.#backend.recordEdit(message, run);
      return { replies: replies.map(dataReply), denials: [] };
    } catch (error) {
      // The text of an error may quote a value.
      const failure = error instanceof HttpError ? `status ${error.statusCode}` : "internal error";
      this.#backend.recordEdit(message, { ...run, failure });
      throw error;
    }
  }

  async #edit(client: CommandClient, user: string, edit: Edit): Promise<readonly ReplyValue[]> {
    const { database, key, commands, unchanged, seen = [], watch_id: watchId } = edit;
    const check = async (): Promise<void> => {
      const now = unchanged && dataReply(accepted(await ask(client, unchanged.command)));
      if (now !== unchanged?.reply) throw new HttpError(409, CHANGED);
      for (const { digest, ...reading } of seen) {
        const again = { ...reading, database, skip_denied: true, dry_run: [] };
        if ((await this.#inspect(client, user, again)).digest !== digest)
          throw new HttpError(409, CHANGED);
      }
      // This comes last, because the reads make this node apply all acknowledged changes.
      const hasChanged = watchId !== undefined && this.#watches.peek(watchId)?.hasChanged();
      // Undefined means that the watch has ended or belongs to another node.
      if (hasChanged !== false) throw new HttpError(409, hasChanged ? CHANGED : UNWATCHED);
    };
    // A user without transactions may still delete and add. The conditions are then checked just before the write.
    const mayWatch = [["WATCH", key], ["MULTI"], ["EXEC"]].every(
      (command) => this.#backend.denialOf(user, bytesOf(command), database) === null,
    );
    const isConditional = seen.length > 0 || watchId !== undefined;
    if (unchanged === undefined && commands.length === 1 && !(isConditional && mayWatch)) {
      await check();
      const reply = accepted(await ask(client, commands[0]));
      // Only SET with a failed condition replies with nil.
      if (reply.kind === "nil") throw new HttpError(409, CHANGED);
      return [reply];
    }
    for (let attempt = 0; attempt < DATA_LIMITS.editAttemptsMax; attempt++) {
      accepted(await ask(client, ["WATCH", key]));
      try {
        await check();
        // If MULTI were denied, pipelined commands would run without the condition.
        accepted(await ask(client, ["MULTI"]));
        const replies = await Promise.all([...commands, ["EXEC"]].map((each) => ask(client, each)));
        const result = replies.map(accepted).at(-1);
        if (result?.kind === "list") return result.items.map(accepted);
      } catch (error) {
        // A client that may still be in the transaction must not serve another request.
        const reply = client.isGone ? null : await ask(client, ["UNWATCH"]);
        if (reply?.kind !== "status" || reply.text !== "OK") client.stream.destroy();
        throw error;
      }
    }
    throw new HttpError(409, "other clients keep changing this key; nothing was saved");
  }
}

function ask(client: CommandClient, command: Command): Promise<ReplyValue> {
  return client.ask(bytesOf(command));
}

function bytesOf(command: Command): Buffer[] {
  return command.map((word) => Buffer.from(word, "latin1"));
}

/** @throws HttpError if the reply is an error */
function accepted(reply: ReplyValue): ReplyValue {
  if (reply.kind !== "error") return reply;
  const text = Buffer.from(reply.text, "latin1").toString("utf8");
  if (text.startsWith("UNKNOWNOUTCOME ")) throw new HttpError(504, text);
  if (/^(?:CLUSTERDOWN|LOADING|MOVED|TRYAGAIN) /.test(text)) throw new HttpError(503, text);
  throw new HttpError(text.startsWith("NOPERM ") ? 403 : 400, text);
}
