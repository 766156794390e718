/** A cluster client with one request at a time. It follows MOVED, reads at the default level, and tries any node after a failure. */
import { slotOf } from "@ferrite/node/simulation";
import { Violation } from "../invariants/observer.ts";
import { commandBytes } from "../world/command-bytes.ts";
import { ReplyReader, type SimReply } from "../world/edge/reply-reader.ts";
import type { VirtualStream } from "../world/edge/virtual-stream.ts";
import type { Prng } from "../world/prng.ts";
import type { SimNode } from "../world/sim-node.ts";
import type { SimShards } from "./sim-shards.ts";

const TIMEOUT_MS = 800;
const REDIRECTS_MAX = 5;
/** The share of requests that go to a random node of any shard, as with an outdated slot map. */
const STRAY_RATE = 0.15;

export type Answer =
  | { readonly outcome: "ok"; readonly reply: SimReply }
  | { readonly outcome: "fail" | "unknown" };

interface Connection {
  readonly stream: VirtualStream;
  readonly life: number;
  readonly waiting: ((reply: SimReply) => void)[];
}

export class ClusterClient {
  readonly #shards: SimShards;
  readonly #prng: Prng;
  readonly #connections = new Map<SimNode, Connection>();
  readonly #nodeOfSlot = new Map<number, SimNode>();

  constructor(shards: SimShards) {
    this.#shards = shards;
    this.#prng = shards.prng.fork();
  }

  /** Sends a command, and routes it by its second word, which is the key. */
  send(words: readonly string[], done: (answer: Answer) => void, redirects = 0): void {
    const { nodes, scheduler } = this.#shards;
    const slot = slotOf(Buffer.from(words[1]));
    const strays = redirects === 0 && this.#prng.chance(STRAY_RATE);
    const node = (strays ? undefined : this.#nodeOfSlot.get(slot)) ?? this.#prng.pick(nodes);
    const connection = this.#connect(node);
    let isOver = false;
    const giveUp = (outcome: "fail" | "unknown"): void => {
      if (isOver) return;
      isOver = true;
      this.#nodeOfSlot.delete(slot);
      this.#connections.delete(node);
      connection?.stream.resetByClient();
      done({ outcome });
    };
    if (connection === null) return scheduler.after(1, () => giveUp("fail"));
    scheduler.after(TIMEOUT_MS, () => giveUp("unknown"));
    connection.waiting.push((reply) => {
      if (isOver) return;
      if (reply.kind !== "error") {
        isOver = true;
        this.#nodeOfSlot.set(slot, node);
        return done({ outcome: "ok", reply });
      }
      const [code, , address] = reply.text.split(" ");
      if (code === "UNKNOWNOUTCOME") return giveUp("unknown");
      if (code === "CLUSTERDOWN" || code === "LOADING") return giveUp("fail");
      if (code !== "MOVED") throw new Violation("replies", `${words[0]} got ${reply.text}`);
      if (redirects === REDIRECTS_MAX) return giveUp("fail");
      isOver = true;
      this.#nodeOfSlot.set(
        slot,
        nodes.find(({ member }) => member.clientAddress === address)!,
      );
      return this.send(words, done, redirects + 1);
    });
    return connection.stream.send(commandBytes(...words));
  }

  /** Retries a request until it succeeds, advancing virtual time. */
  ask(...words: string[]): SimReply {
    let last: SimReply | null = null;
    const attempt = (): void =>
      this.send(words, (answer) =>
        answer.outcome === "ok" ? void (last = answer.reply) : attempt(),
      );
    attempt();
    this.#shards.until(`${words[0]} ${words[1]}`, () => last !== null);
    return last!;
  }

  #connect(node: SimNode): Connection | null {
    const open = this.#connections.get(node);
    if (open?.life === node.life) return open;
    if (this.#shards.booting.has(node)) return null;
    const reader = new ReplyReader();
    const waiting: Connection["waiting"] = [];
    const onData = (bytes: Buffer): void => {
      for (const reply of reader.push(bytes)) waiting.shift()?.(reply);
    };
    const onClosed = (): void => {
      if (this.#connections.get(node)?.waiting === waiting) this.#connections.delete(node);
    };
    const stream = node.connect({ onData, onClosed }, this.#prng);
    if (stream === null) return null;
    this.#connections.set(node, { stream, life: node.life, waiting });
    return this.#connections.get(node)!;
  }
}
