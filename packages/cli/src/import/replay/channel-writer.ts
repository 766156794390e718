/** Lets the code that writes whole keys use an import channel as if it were a session with one database. */
import { randomBytes } from "node:crypto";
import { slotOf } from "@ferrite/node/slots";
import { Requester } from "../../connection/node-session.ts";
import { RespError, type RespValue, type Word } from "../../connection/resp-value.ts";
import type { DatabaseSessions } from "../database-sessions.ts";
import { keyOfRequest, refusedKey, writeInParts, type Writable } from "../key-request.ts";
import type { ImportChannel, Write } from "./import-channel.ts";

type Request = readonly Word[];

/** A key with this expiry time is hidden from clients, and is removed when the import is over. */
const HIDDEN = "2";

/** The sessions of `copyFile`. */
export function channelSessions(channel: ImportChannel): Pick<DatabaseSessions, "first" | "of"> {
  const of = (database: number): Promise<Requester> => {
    channel.cluster.requireDatabase(database);
    return Promise.resolve(new ChannelWriter(channel, database));
  };
  return { first: channel.cluster.first, of };
}

/** A write that succeeds has the reply OK. */
export class ChannelWriter extends Requester {
  readonly where: string;
  readonly #channel: ImportChannel;
  readonly #database: number;
  /** If set, all writes go to this key instead of their own. */
  readonly #hiddenKey: Buffer | null;

  constructor(channel: ImportChannel, database: number, hiddenKey: Buffer | null = null) {
    super();
    this.where = channel.cluster.first.where;
    this.#channel = channel;
    this.#database = database;
    this.#hiddenKey = hiddenKey;
  }

  async ask(requests: readonly Request[]): Promise<readonly RespValue[]> {
    if (requests[0]?.[0] === "CONFIG") return this.#channel.cluster.first.ask(requests);
    const hidden = this.#hiddenKey;
    const all =
      hidden === null
        ? requests
        : [...requests.map((words) => withKey(words, hidden)), ["PEXPIREAT", hidden, HIDDEN]];
    const replies: RespValue[] = requests.map(() => "OK");
    const writes = all.map((words, at) => this.#writeOf(words, hidden === null ? at : 0, at));
    await this.#channel.apply(writes, {
      refused: ({ at }, text) => void (replies[at] = new RespError(text)),
    });
    return replies;
  }

  /** Builds a large value under a hidden name, and then replaces the key in one step. @throws CliError */
  async replaceInParts(key: Writable): Promise<void> {
    const { name, expireAtMs } = key;
    const hidden = hiddenKeyBeside(name);
    const parts = new ChannelWriter(this.#channel, this.#database, hidden);
    await writeInParts(parts, { ...key, expireAtMs: null }, { mayBeThere: false });
    const expiry = expireAtMs === null ? ["PERSIST", name] : ["PEXPIREAT", name, `${expireAtMs}`];
    const writes = [["RENAME", hidden, name], expiry].map((words) => this.#writeOf(words, 0, 0));
    await this.#channel.apply(writes, {
      refused(_, text) {
        throw refusedKey(name, new RespError(text));
      },
    });
  }

  #writeOf(words: Request, unit: number, at: number): Write & { readonly at: number } {
    return { database: this.#database, words, key: keyOfRequest(words), unit, at };
  }
}

function withKey(words: Request, key: Buffer): Request {
  return words.with(words[0] === "XGROUP" ? 2 : 1, key);
}

/** For each slot, a number that hashes to it. It is filled as far as needed. */
const tags = { bySlot: new Map<number, number>(), next: 0 };

/** A new name in the slot of `name`. */
function hiddenKeyBeside(name: Buffer): Buffer {
  const slot = slotOf(name);
  for (; !tags.bySlot.has(slot); tags.next++) {
    tags.bySlot.set(slotOf(Buffer.from(String(tags.next))), tags.next);
  }
  return Buffer.from(`ferrite-import:{${tags.bySlot.get(slot)}}:${randomBytes(8).toString("hex")}`);
}
