/**
 * A client of one node that sends one request at a time and records it in the history. When its connection is lost, the
 * pending request gets an unknown outcome and the client reconnects.
 */
import { pause } from "../../e2e/harness/cluster.ts";
import {
  ConnectionLost,
  RespError,
  type RespClient,
  type RespValue,
} from "../../e2e/harness/resp-client.ts";
import { outcomeOf, settled, type Outcome } from "../../e2e/load/outcome.ts";
import type { Prng } from "../../sim/world/prng.ts";
import type { History } from "./history.ts";
import { isWrite, type Consistency, type Operation, type OperationOutcome } from "./operation.ts";
import type { Request, Role } from "./workloads.ts";

/** Longer than a run's `proposal-timeout-ms`, after which the node itself reports an unknown outcome. */
const REPLY_TIMEOUT_MS = 20_000;
const RECONNECT_MIN_MS = 20;
const RECONNECT_MAX_MS = 200;
const WAIT_TIMEOUT_MS = 500;
/**
 * A client with `session` consistency reconnects after this share of its requests, because the first read of a connection has a
 * stronger guarantee that must be tested often.
 */
const SESSION_END_RATE = 0.03;

const OUTCOMES: Readonly<Record<Outcome, OperationOutcome>> = {
  acknowledged: "ok",
  refused: "fail",
  unknown: "unknown",
};

export interface ClientPlan {
  readonly number: number;
  readonly node: number;
  readonly role: Role;
  /** The mean pause between a reply and the next request. It is drawn uniformly up to twice this value. */
  readonly thinkMs: number;
}

export interface ClientWorld {
  connect(node: number): Promise<RespClient>;
  readonly history: History;
  readonly random: Prng;
  /** Returns a number that is unique across all clients. */
  nextConnection(): number;
  readonly nodes: number;
  /** The guarantee for a client that selects no level. */
  readonly defaultConsistency: Consistency;
}

export class ChaosClient {
  readonly plan: ClientPlan;
  /** The times of acknowledged writes, on the history's clock. */
  readonly acknowledgedMs: number[] = [];
  /** Descriptions of replies that must never occur. */
  readonly violations: string[] = [];
  readonly #world: ClientWorld;
  readonly #random: Prng;
  readonly #ended: Promise<void>;
  #client: RespClient | null = null;
  #stopping = false;
  /** Whether a read has succeeded on the current connection. */
  #hasRead = false;

  /** Starts the client. */
  constructor(plan: ClientPlan, world: ClientWorld) {
    this.plan = plan;
    this.#world = world;
    this.#random = world.random.fork();
    this.#ended = this.#run();
  }

  /** Waits for the pending request to finish. */
  async stop(): Promise<void> {
    this.#stopping = true;
    await this.#ended;
  }

  async #run(): Promise<void> {
    while (!this.#stopping) {
      this.#client = await this.#world.connect(this.plan.node).catch(() => null);
      if (this.#client === null) await pause(this.#reconnectMs());
      else await this.#use(this.#client);
    }
  }

  async #use(client: RespClient): Promise<void> {
    const connection = this.#world.nextConnection();
    const isSession = this.plan.role.consistency === "session";
    this.#hasRead = false;
    try {
      // A node that has just started rejects this until it has loaded its users.
      if (isSession && (await withTimeout(client.call("FERRITE.CONSISTENCY", "session"))) !== "OK")
        return await pause(this.#reconnectMs());
      while (client.isOpen && !this.#stopping) {
        await this.#ask(client, connection, this.plan.role.next(this.#random));
        await pause(this.#random.next() * 2 * this.plan.thinkMs);
        if (isSession && this.#random.chance(SESSION_END_RATE)) break;
      }
    } finally {
      client.close();
    }
  }

  async #ask(client: RespClient, connection: number, request: Request): Promise<void> {
    const { history, defaultConsistency } = this.#world;
    const { model, key, call } = request;
    const { node, role, number } = this.plan;
    const level = role.consistency === "default" ? defaultConsistency : role.consistency;
    const operation = history.called({
      client: number,
      connection,
      node,
      // The first successful read of a session is linearizable too.
      consistency: this.#hasRead ? level : "linearizable",
      model,
      key,
      call,
    });
    const reply = await withTimeout(client.call(...request.words));
    this.#note(operation, reply);
    // Close after a timeout, so that a late reply is not mistaken for that of the next request.
    if (reply instanceof ConnectionLost) client.close();
    else if (operation.outcome === "ok") await this.#wait(client, request);
  }

  #note(operation: Operation, reply: RespValue | ConnectionLost): void {
    const { history } = this.#world;
    const reported = this.#outcome(operation, reply);
    // A read without a reply has no effect, so it counts as failed.
    const outcome = reported === "unknown" && !isWrite(operation) ? "fail" : reported;
    const result = typeof reply === "string" || typeof reply === "number" ? reply : null;
    history.returned(operation, outcome, result);
    if (outcome === "ok" && !isWrite(operation)) this.#hasRead = true;
    if (outcome === "ok" && isWrite(operation)) this.acknowledgedMs.push(history.nowMs());
  }

  #outcome(operation: Operation, reply: RespValue | ConnectionLost): OperationOutcome {
    try {
      return OUTCOMES[outcomeOf(reply)];
    } catch (error) {
      const text = (error as Error).message;
      this.violations.push(`client ${this.plan.number}, ${operation.key}: ${text}`);
      return "unknown";
    }
  }

  /** Sends the request's WAIT, and checks that it counts no more replicas than exist. */
  async #wait(client: RespClient, { waitFor, key }: Request): Promise<void> {
    if (waitFor === undefined) return;
    const reply = await withTimeout(client.call("WAIT", String(waitFor), String(WAIT_TIMEOUT_MS)));
    if (reply instanceof ConnectionLost) return client.close();
    if (reply instanceof RespError) return;
    const copies = Number(reply);
    if (copies >= 0 && copies < this.#world.nodes) return;
    this.violations.push(`WAIT after ${key} counts ${copies} of ${this.#world.nodes - 1} replicas`);
  }

  #reconnectMs(): number {
    return this.#random.between(RECONNECT_MIN_MS, RECONNECT_MAX_MS);
  }
}

/** Treats a timeout as a lost connection. */
async function withTimeout(answer: Promise<RespValue>): Promise<RespValue | ConnectionLost> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<ConnectionLost>((resolve) => {
    timer = setTimeout(() => resolve(new ConnectionLost("no reply in time")), REPLY_TIMEOUT_MS);
  });
  const first = await Promise.race([settled(answer), late]);
  clearTimeout(timer);
  return first;
}
