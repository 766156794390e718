/** Publishers and subscribers on the nodes' RESP servers, whose traffic is checked for gaps and for its order. */
import { LogOrder } from "../invariants/log-order.ts";
import { NoSubscriberGap, type WatchedSubscriber } from "../invariants/no-subscriber-gap.ts";
import { commandBytes } from "./command-bytes.ts";
import { ReplyReader, type SimReply } from "./edge/reply-reader.ts";
import type { Prng } from "./prng.ts";
import type { Scheduler } from "./scheduler.ts";
import type { SimNode } from "./sim-node.ts";

const CHANNEL = "news";
/** A SET publishes its key to this channel, if keyspace notifications are on. */
const EVENTS = "__keyevent@0__:set";
const SCRIPT = `local time = redis.call('TIME')
  local words = { ARGV[1], redis.call('INCR', 'published'), time[1], time[2] }
  return redis.call('PUBLISH', 'ne' .. 'ws', table.concat(words, ' '))`;
/** The messages that travel through the log. */
const LOGGED = /^(?:script|transaction)-/;

const SUBSCRIPTIONS = {
  channel: [CHANNEL, "SUBSCRIBE", CHANNEL],
  pattern: [CHANNEL, "PSUBSCRIBE", "n*"],
  shard: [`shard ${CHANNEL}`, "SSUBSCRIBE", CHANNEL],
  events: [EVENTS, "PSUBSCRIBE", "__key*:set"],
} as const;

const PUBLICATIONS = {
  plain: (text: string) => [CHANNEL, "PUBLISH", CHANNEL, text],
  script: (text: string) => [CHANNEL, "EVAL", SCRIPT, "0", text],
  transaction: (text: string) => [CHANNEL, "PUBLISH", CHANNEL, text],
  shard: (text: string) => [`shard ${CHANNEL}`, "SPUBLISH", CHANNEL, text],
  event: (text: string) => [EVENTS, "SET", text, "1"],
} as const;

interface Connection {
  isOpen(): boolean;
  send(...commands: (readonly string[])[]): void;
}

export interface Publisher {
  isOpen(): boolean;
  /** Whether the last message has its reply. */
  isIdle(): boolean;
  publish(how: keyof typeof PUBLICATIONS): void;
}

export class PubSubClients {
  readonly gaps: NoSubscriberGap = new NoSubscriberGap();
  readonly #order = new LogOrder();
  readonly #prng: Prng;
  #count = 0;

  constructor(prng: Prng) {
    this.#prng = prng;
  }

  subscriber(
    node: SimNode,
    kind: keyof typeof SUBSCRIPTIONS,
  ): WatchedSubscriber & { isConfirmed: boolean } {
    const [channel, ...words] = SUBSCRIPTIONS[kind];
    const connection = this.#connect(node, (reply) => {
      const last = reply.kind === "list" ? reply.items.at(-1) : undefined;
      if (last?.kind === "bulk") {
        if (LOGGED.test(last.text!)) this.#order.received(subscriber, last.text!);
        return this.gaps.received(subscriber, last.text!.split(" ")[0]);
      }
      if (last === undefined) throw new Error(`a subscription got ${JSON.stringify(reply)}`);
      subscriber.isConfirmed = true;
      return this.gaps.subscribed(subscriber);
    });
    const subscriber = {
      name: `the ${kind} subscriber at ${node.member.name}`,
      channel,
      received: new Set<string>(),
      isConfirmed: false,
      isOpen: () => connection.isOpen(),
    };
    connection.send(words);
    return subscriber;
  }

  publisher(node: SimNode): Publisher {
    const lastSent = new Map<string, string>();
    let pending: string | null = null;
    let repliesLeft = 0;
    const connection = this.#connect(node, ({ kind }) => {
      if (--repliesLeft > 0) return;
      if (kind !== "error") this.gaps.acknowledged(pending!);
      pending = null;
    });
    return {
      isOpen: () => connection.isOpen(),
      isIdle: () => pending === null,
      publish: (how) => {
        pending = `${how}-${++this.#count}@${node.member.name}`;
        const [channel, ...words] = PUBLICATIONS[how](pending);
        // A node that has lost a PUBLISH still applies the log until it notices that.
        const path = `${channel} ${LOGGED.test(pending)}`;
        this.gaps.sent(channel, pending, lastSent.get(path));
        lastSent.set(path, pending);
        const commands =
          how === "transaction" ? [["MULTI"], ["SET", "publisher", "1"], words, ["EXEC"]] : [words];
        repliesLeft = commands.length;
        connection.send(...commands);
      },
    };
  }

  #connect(node: SimNode, onReply: (reply: SimReply) => void): Connection {
    const reader = new ReplyReader();
    const { life } = node;
    let isClosed = false;
    const events = {
      onData: (bytes: Buffer) => {
        for (const reply of reader.push(bytes)) onReply(reply);
      },
      onClosed: () => void (isClosed = true),
    };
    const stream = node.isUp && !node.isPaused ? node.connect(events, this.#prng.fork()) : null;
    return {
      isOpen: () => stream !== null && !isClosed && node.isUp && node.life === life,
      send: (...commands) =>
        stream?.send(Buffer.concat(commands.map((words) => commandBytes(...words)))),
    };
  }
}

const PAUSE_MS_MAX = 300;

/** The workload of random runs: a few publishers, and a subscriber of each kind. A closed client reconnects to any node. */
export class PubSubWorkload {
  readonly #nodes: readonly SimNode[];
  readonly #scheduler: Scheduler;
  readonly #prng: Prng;
  readonly #count: (kind: string) => void;
  readonly #clients: PubSubClients;
  #isStopped = false;

  constructor(options: {
    readonly nodes: readonly SimNode[];
    readonly scheduler: Scheduler;
    readonly prng: Prng;
    readonly count: (kind: string) => void;
  }) {
    this.#nodes = options.nodes;
    this.#scheduler = options.scheduler;
    this.#prng = options.prng;
    this.#count = options.count;
    this.#clients = new PubSubClients(options.prng.fork());
  }

  get gaps(): NoSubscriberGap {
    return this.#clients.gaps;
  }

  start(): void {
    for (const kind of ["channel", "pattern", "shard"] as const) {
      let subscriber: WatchedSubscriber | undefined;
      let publisher: Publisher | undefined;
      this.#repeat(() => {
        if (subscriber?.isOpen() === true) return;
        if (subscriber !== undefined && subscriber.received.size > 0)
          this.#count("subscriber closed");
        subscriber = this.#clients.subscriber(this.#prng.pick(this.#nodes), kind);
      });
      this.#repeat(() => {
        if (publisher?.isOpen() !== true) {
          publisher = this.#clients.publisher(this.#prng.pick(this.#nodes));
        } else if (publisher.isIdle()) {
          publisher.publish(
            this.#prng.pick([
              "plain",
              "plain",
              "script",
              "script",
              "transaction",
              "shard",
            ] as const),
          );
        }
      });
    }
  }

  stop(): void {
    this.#isStopped = true;
  }

  #repeat(step: () => void): void {
    this.#scheduler.after(this.#prng.between(1, PAUSE_MS_MAX), () => {
      if (this.#isStopped) return;
      step();
      this.#repeat(step);
    });
  }
}
