/**
 * What redis-server tells of its keys: events by `notify-keyspace-events`, and those that have changed by what it sends clients which
 * cache them. Each request goes alone and with a mark before it, so that it is known what belongs to which.
 */
import { connect, type Socket } from "node:net";
import {
  printReply,
  readReply,
  type ReplyNode,
} from "../../packages/node/test/engine/commands/reply-tree.ts";
import { ALL_KEYS, eventText, type KeyEvents } from "./key-news.ts";
import { encodeWords } from "./requests.ts";
import type { SocketTarget } from "./socket-target.ts";
import type { Session } from "./target.ts";

const MARKS = "marks";
const EVENT_CHANNELS = "__keyevent@*__:*";
const EVENT_CHANNEL = /^__keyevent@(\d+)__:(.*)$/;
const SETUP: readonly (readonly string[])[] = [
  ["HELLO", "3"],
  ["CLIENT", "TRACKING", "ON", "BCAST"],
  ["SUBSCRIBE", MARKS],
  ["PSUBSCRIBE", EVENT_CHANNELS],
];

export class RedisNews {
  readonly #asker: Session;
  readonly #socket: Socket;
  #received: Buffer[] = [];
  #onData: () => void = () => undefined;

  private constructor(asker: Session, socket: Socket) {
    this.#asker = asker;
    this.#socket = socket;
    socket.on("data", (bytes) => {
      this.#received.push(bytes);
      this.#onData();
    });
  }

  static async open(target: SocketTarget): Promise<RedisNews> {
    const asker = await target.open(2);
    const socket = connect(target.address);
    const news = new RedisNews(asker, socket);
    socket.write(Buffer.concat(SETUP.map(encodeWords)));
    await news.#takeUpTo("0");
    return news;
  }

  /** What each of the requests leads to. All keys are removed first. `classes`: letters of `notify-keyspace-events`. */
  async follow(requests: readonly Buffer[], classes: string): Promise<KeyEvents[]> {
    await this.#asker.clear();
    const setting = encodeWords(["CONFIG", "SET", "notify-keyspace-events", `E${classes}`]);
    await this.#asker.exchange([setting]);
    await this.#takeUpTo("0");
    for (const request of requests) await this.#asker.exchange([markOf("1"), request]);
    return newsBetweenMarks(await this.#takeUpTo("2"));
  }

  async close(): Promise<void> {
    this.#socket.destroy();
    await this.#asker.close();
  }

  /** Sends a mark, and returns what has come before it. */
  async #takeUpTo(mark: string): Promise<ReplyNode[]> {
    const end = Buffer.from(`$${MARKS.length}\r\n${MARKS}\r\n$1\r\n${mark}\r\n`);
    const isComplete = new Promise<void>((resolve) => {
      this.#onData = () => {
        const last = Buffer.concat(this.#received.slice(-2));
        if (last.subarray(-end.length).equals(end)) resolve();
      };
    });
    // Somebody who does not listen yet hears nothing of it.
    let listeners = 0;
    while (listeners === 0) {
      const [reply] = await this.#asker.exchange([markOf(mark)]);
      listeners = Number(reply.toString("latin1").slice(1));
    }
    await isComplete;
    const bytes = Buffer.concat(this.#received);
    this.#received = [];
    const nodes: ReplyNode[] = [];
    for (let at = 0; at < bytes.length;) {
      const { node, end: next } = readReply(bytes, at)!;
      nodes.push(node);
      at = next;
    }
    return nodes.slice(0, -1);
  }
}

function markOf(mark: string): Buffer {
  return encodeWords(["PUBLISH", MARKS, mark]);
}

function newsBetweenMarks(nodes: readonly ReplyNode[]): KeyEvents[] {
  const all: { events: string[]; changed: string[] }[] = [];
  for (const node of nodes) {
    const [kind, first, second, third] = node.kind === "aggregate" ? (node.items ?? []) : [];
    const name = textOf(kind);
    if (name === "message") all.push({ events: [], changed: [] });
    else if (name === "pmessage") {
      const [, database, event = ""] = EVENT_CHANNEL.exec(textOf(second)) ?? [];
      all.at(-1)!.events.push(eventText(event, textOf(third), Number(database)));
    } else if (name === "invalidate") {
      const keys = first?.kind === "aggregate" ? first.items : null;
      all.at(-1)!.changed.push(...(keys?.map(textOf) ?? [ALL_KEYS]));
    } else throw new Error(`unexpected: ${printReply(node)}`);
  }
  for (const { changed } of all) changed.sort();
  return all;
}

function textOf(node: ReplyNode | undefined): string {
  return node?.kind === "bulk" ? (node.text ?? "") : "";
}
