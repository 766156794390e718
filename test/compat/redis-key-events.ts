/**
 * Collects redis-server's keyspace notifications and client tracking invalidations. Each request is sent alone after a
 * marker message, so that its events can be attributed to it.
 */
import { connect, type Socket } from "node:net";
import {
  printReply,
  readReply,
  type ReplyNode,
} from "../../packages/node/test/engine/commands/reply-tree.ts";
import { ALL_KEYS, eventText, type KeyEvents } from "./recorded-key-events.ts";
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

export class RedisKeyEvents {
  readonly #asker: Session;
  readonly #socket: Socket;
  #received: Buffer[] = [];
  #onData: () => void = () => undefined;

  private constructor(asker: Session, socket: Socket) {
    this.#asker = asker;
    this.#socket = socket;
    socket.on("data", (bytes: Buffer) => {
      this.#received.push(bytes);
      this.#onData();
    });
  }

  static async open(target: SocketTarget): Promise<RedisKeyEvents> {
    const asker = await target.open(2);
    const socket = connect(target.address);
    const collector = new RedisKeyEvents(asker, socket);
    socket.write(Buffer.concat(SETUP.map(encodeWords)));
    await collector.#takeUpTo("0");
    return collector;
  }

  /** Clears all keys and returns each request's events. `classes` are letters of `notify-keyspace-events`. */
  async follow(requests: readonly Buffer[], classes: string): Promise<KeyEvents[]> {
    await this.#asker.clear();
    const setting = encodeWords(["CONFIG", "SET", "notify-keyspace-events", `E${classes}`]);
    await this.#asker.exchange([setting]);
    await this.#takeUpTo("0");
    for (const request of requests) await this.#asker.exchange([markOf("1"), request]);
    return eventsBetweenMarks(await this.#takeUpTo("2"));
  }

  async close(): Promise<void> {
    this.#socket.destroy();
    await this.#asker.close();
  }

  /** Publishes a marker and returns everything received before it. */
  async #takeUpTo(mark: string): Promise<ReplyNode[]> {
    const end = Buffer.from(`$${MARKS.length}\r\n${MARKS}\r\n$1\r\n${mark}\r\n`);
    const isComplete = new Promise<void>((resolve) => {
      this.#onData = () => {
        const last = Buffer.concat(this.#received.slice(-2));
        if (last.subarray(-end.length).equals(end)) resolve();
      };
    });
    // Retry until the subscription is active.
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

function eventsBetweenMarks(nodes: readonly ReplyNode[]): KeyEvents[] {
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
