/**
 * Several clients of one server that take turns. After each request, every client sends a PING, and whatever precedes
 * its reply counts as the request's effect. This allows a comparison without knowing how many messages to expect.
 */
import { RawClient } from "../../packages/node/test/server/redis/support/raw-client.ts";

export interface Line {
  readonly client: string;
  /** `@name` stands for the id of a client. */
  readonly words: readonly string[];
}

export class Conversation {
  readonly #clients: ReadonlyMap<string, RawClient>;
  readonly #ids: ReadonlyMap<string, string>;
  #turns = 0;

  private constructor(clients: ReadonlyMap<string, RawClient>, ids: ReadonlyMap<string, string>) {
    this.#clients = clients;
    this.#ids = ids;
  }

  /** `protocols` and `portOf` give each client's RESP version and port. */
  static async open(
    protocols: Readonly<Record<string, 2 | 3>>,
    portOf: (name: string) => number,
  ): Promise<Conversation> {
    const clients = new Map<string, RawClient>();
    const ids = new Map<string, string>();
    for (const [name, protocol] of Object.entries(protocols)) {
      const client = await RawClient.connect(portOf(name));
      if (protocol === 3) await client.ask("HELLO", "3");
      ids.set(name, /\d+/.exec(await client.ask("CLIENT", "ID"))![0]);
      clients.set(name, client);
    }
    return new Conversation(clients, ids);
  }

  /** Sends a request and returns what each client received as a result. */
  async say({ client: sender, words }: Line): Promise<Readonly<Record<string, readonly string[]>>> {
    const sent = words.map((word) => (word.startsWith("@") ? this.#ids.get(word.slice(1))! : word));
    const mine = await this.#hear(sender, words, encode(sent));
    const others = [...this.#clients.keys()].filter((name) => name !== sender);
    const theirs = await Promise.all(others.map((name) => this.#hear(name, words, "")));
    return Object.fromEntries([
      [sender, mine],
      ...others.map((name, at): [string, readonly string[]] => [name, theirs[at]]),
    ]);
  }

  /** Collects a client's replies up to the reply to its PING. */
  async #hear(name: string, words: readonly string[], sent: string): Promise<readonly string[]> {
    const client = this.#clients.get(name)!;
    const replies: string[] = [];
    if (sent !== "") client.write(sent);
    // PING twice, because Redis sends some pushes only after all pending replies.
    for (const turn of [`turn-${this.#turns++}`, `turn-${this.#turns++}`]) {
      client.write(encode(["PING", turn]));
      for (let reply = await client.reply(); !reply.includes(turn); reply = await client.reply()) {
        replies.push(this.#plain(words, reply));
      }
    }
    // Redis sends a client the invalidation for its own flush before the reply, and Ferrite after it.
    return words[0] === "FLUSHALL" ? replies.toSorted() : inOneOrder(replies);
  }

  close(): void {
    for (const client of this.#clients.values()) client.destroy();
  }

  /** Masks versions, client IDs, node roles and modules. */
  #plain(words: readonly string[], reply: string): string {
    if (words[0] === "HELLO")
      return reply.replace(/\$\d\r\n8\.\d+\.0/, "V").replace(/id\r\n:\d+[^]*/, "ID ROLE MODULES");
    // Redis encodes this null in the protocol of the tracking client, not that of the redirect target.
    const plain = reply.replace(/(invalidate\r\n)_\r\n$/, "$1$-1\r\n");
    const isId = words[1] === "GETREDIR" || /redirect|tracking-redir-broken/.test(reply);
    if (!isId) return plain;
    return [...this.#ids].reduce(
      (text, [name, id]) => text.replaceAll(`:${id}\r\n`, `:@${name}\r\n`),
      plain,
    );
  }
}

function encode(words: readonly string[]): string {
  return `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join("")}`;
}

/** Redis sends pattern messages and multiple unsubscribe replies in hash order. */
const UNORDERED = /^[*>]\d\r\n\$\d+\r\n(pmessage|p?unsubscribe|sunsubscribe)\r\n/;

function inOneOrder(replies: readonly string[]): readonly string[] {
  const unordered = replies.filter((reply) => UNORDERED.test(reply)).map(withoutCount);
  const sorted = unordered.toSorted();
  return replies.map((reply) => (UNORDERED.test(reply) ? sorted.shift()! : reply));
}

/** Masks the remaining subscription count, which depends on that order. */
function withoutCount(reply: string): string {
  return reply.includes("unsubscribe") ? reply.replace(/:\d+\r\n$/, ":N\r\n") : reply;
}
