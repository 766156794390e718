/** Carries CLIENT KILL, PAUSE and UNPAUSE to the other nodes of all shards, and repeats them for a node that has not confirmed them. */
import { z } from "zod";
import type { NodeRequests, Peer } from "./peer-questions.ts";

const RETRY_INTERVAL_MS = 1000;
/** How long KILL and UNPAUSE are repeated. By default, a node that is partitioned for that long has closed its clients. */
export const CLIENT_ORDER_RETRY_MS = 30_000;
/** The most commands that are being repeated. Beyond it, the oldest is given up. */
export const CLIENT_ORDERS_MAX = 256;

const filterSchema = z.object({
  id: z.number().optional(),
  type: z.string().optional(),
  address: z.string().optional(),
  localAddress: z.string().optional(),
  user: z.string().optional(),
  leastAgeMs: z.number().optional(),
});
const pauseSchema = z.tuple([z.enum(["all", "writes"]), z.number(), z.number()]);

export interface KillFilter {
  id?: number | undefined;
  type?: string | undefined;
  address?: string | undefined;
  localAddress?: string | undefined;
  user?: string | undefined;
  /** Younger connections do not match. */
  leastAgeMs?: number | undefined;
}

/** This node, on which the commands of other nodes act. */
interface LocalClients {
  readonly pause: { begin(held: "all" | "writes", milliseconds: number): void; end(): void };

  nowMs(): number;
}

interface Order {
  readonly name: "kill" | "pause" | "unpause";
  readonly lastsMs: number;
  /** The request as of this long after the command. */
  body(elapsedMs: number): unknown;
}

interface Retry {
  readonly order: Order;
  readonly givenAtMs: number;
  sentAtMs: number;
  /** By name, the nodes that get it again. */
  readonly to: Map<string, Peer>;
}

export class OtherNodes {
  readonly #server: LocalClients;
  readonly #requests: NodeRequests;
  readonly #retries = new Set<Retry>();
  /** When the latest command of each kind was given, on any node. */
  readonly #givenAtMs = { pause: -Infinity, unpause: -Infinity };

  constructor(server: LocalClients, requests: NodeRequests, kill: (filter: KillFilter) => number) {
    this.#server = server;
    this.#requests = requests;
    // The node may be restarting, and would then have forgotten the pause.
    requests.onDisconnected = (peer) => {
      for (const { order, to } of this.#retries)
        if (order.name === "pause") to.set(peer.name, peer);
    };
    requests.serve("kill", (body) => {
      const filter = filterSchema.safeParse(body).data;
      return filter === undefined ? 0 : kill(filter);
    });
    requests.serve("pause", (body) => {
      const pause = pauseSchema.safeParse(body).data;
      if (pause !== undefined && this.#takesEffect("pause", pause[2]))
        server.pause.begin(pause[0], pause[1]);
    });
    requests.serve("unpause", (elapsedMs) => {
      if (typeof elapsedMs === "number" && this.#takesEffect("unpause", elapsedMs))
        server.pause.end();
    });
  }

  /** `done` gets the number of connections that the reachable nodes have closed. */
  kill(filter: KillFilter, done: (count: number) => void): void {
    // A repetition spares the connections that were opened after the command.
    const body = (elapsedMs: number): KillFilter => ({
      ...filter,
      leastAgeMs: (filter.leastAgeMs ?? 0) + elapsedMs,
    });
    this.#give({ name: "kill", lastsMs: CLIENT_ORDER_RETRY_MS, body }, done);
  }

  pause(held: "all" | "writes", milliseconds: number, done: () => void): void {
    this.#takesEffect("pause", 0);
    const body = (elapsedMs: number): unknown => [held, milliseconds - elapsedMs, elapsedMs];
    this.#give({ name: "pause", lastsMs: milliseconds, body }, done);
  }

  unpause(done: () => void): void {
    this.#takesEffect("unpause", 0);
    const body = (elapsedMs: number): number => elapsedMs;
    this.#give({ name: "unpause", lastsMs: CLIENT_ORDER_RETRY_MS, body }, done);
  }

  runMaintenance(): void {
    const nowMs = this.#server.nowMs();
    for (const retry of this.#retries) {
      if (nowMs - retry.givenAtMs >= retry.order.lastsMs) this.#retries.delete(retry);
      else if (retry.to.size > 0 && nowMs - retry.sentAtMs >= RETRY_INTERVAL_MS) {
        retry.sentAtMs = nowMs;
        this.#send(retry, [...retry.to.values()], () => undefined);
      }
    }
  }

  #give(order: Order, done: (count: number) => void): void {
    const nowMs = this.#server.nowMs();
    const retry = { order, givenAtMs: nowMs, sentAtMs: nowMs, to: new Map<string, Peer>() };
    if (this.#retries.size === CLIENT_ORDERS_MAX)
      this.#retries.delete(this.#retries.values().next().value!);
    this.#retries.add(retry);
    this.#send(retry, this.#requests.peers(), done);
  }

  #send(retry: Retry, to: readonly Peer[], done: (count: number) => void): void {
    let count = 0;
    retry.to.clear();
    this.#requests.ask({
      name: retry.order.name,
      body: retry.order.body(retry.sentAtMs - retry.givenAtMs),
      to,
      answered: (_peer, closed) => {
        if (Number.isSafeInteger(closed)) count += closed as number;
      },
      over: (silent) => {
        for (const peer of silent) retry.to.set(peer.name, peer);
        if (silent.length === 0 && retry.order.name !== "pause") this.#retries.delete(retry);
        done(count);
      },
    });
  }

  /** Records a command, which ends the repetitions of its opposite. Returns false for a repetition that a later command has overruled. */
  #takesEffect(name: "pause" | "unpause", elapsedMs: number): boolean {
    const opposite = name === "pause" ? "unpause" : "pause";
    const atMs = this.#server.nowMs() - elapsedMs;
    if (elapsedMs > 0 && atMs < this.#givenAtMs[opposite]) return false;
    this.#givenAtMs[name] = Math.max(this.#givenAtMs[name], atMs);
    for (const retry of this.#retries)
      if (retry.order.name === opposite) this.#retries.delete(retry);
    return true;
  }
}
