/**
 * Cluster-mode clients for the trials on Kubernetes and Nomad. Each increments and reads its own counters, which are spread over all
 * slots. It follows `MOVED` and reconnects, but it never repeats a request that may have run, so no failure is hidden.
 */
import { setTimeout as pause } from "node:timers/promises";
import { ConnectionLost, RespError, type RespClient } from "../../test/e2e/harness/resp-client.ts";

const CLIENTS = 12;
const COUNTERS_PER_CLIENT = 100;
const PAUSE_MS = 10;
const RETRY_MS = 50;
/** The address of a pod that is gone does not even refuse. */
const CONNECT_TIMEOUT_MS = 1000;
/** A request counts as an error if no node has accepted it for so long. */
const REQUEST_TIMEOUT_MS = 30_000;

/** Resolves with an authenticated connection to `host:port`, or with null as the address, to the cluster's entry point. */
export type Connect = (address: string | null) => Promise<RespClient>;

interface Counter {
  readonly key: string;
  address: string | null;
  acknowledged: number;
  /** Increments that may or may not have run. */
  uncertain: number;
}

const noFigures = () => ({ replies: 0, errors: [] as string[], unanswered: 0, slowestMs: 0 });

export class ShardLoad {
  /** What went wrong in any step; empty if the trial has passed. */
  readonly problems: string[] = [];
  readonly #connect: Connect;
  readonly #ended: Promise<number[]>;
  readonly #counters: Counter[] = [];
  #figures = noFigures();
  #isOver = false;

  constructor(connect: Connect) {
    this.#connect = connect;
    this.#ended = Promise.all(Array.from({ length: CLIENTS }, (_, client) => this.#work(client)));
  }

  /** Prints what the clients saw meanwhile. An error reply is a problem, unless the step causes an outage on purpose. */
  async step(title: string, run: () => Promise<unknown>, { isOutage = false } = {}): Promise<void> {
    const startMs = performance.now();
    await run();
    const { replies, errors, unanswered, slowestMs } = this.#figures;
    this.#figures = noFigures();
    const seconds = Math.round((performance.now() - startMs) / 1000);
    console.log(
      `${title}: ${seconds} s, ${replies} replies, ${errors.length} errors, ` +
        `${unanswered} without a reply, slowest ${Math.round(slowestMs)} ms`,
    );
    for (const [text, all] of Map.groupBy(errors, String)) console.log(`  ${all.length} x ${text}`);
    if (replies === 0) this.problems.push(`${title}: no replies`);
    if (errors.length > 0 && !isOutage) this.problems.push(`${title}: ${errors.length} errors`);
  }

  /** Ends the load and compares every counter with the acknowledged writes. */
  async stop(): Promise<void> {
    this.#isOver = true;
    const lost = (await this.#ended).reduce((sum, count) => sum + count);
    const writes = this.#counters.reduce((sum, { acknowledged }) => sum + acknowledged, 0);
    console.log(`${writes} acknowledged writes to ${this.#counters.length} keys, ${lost} lost`);
  }

  /** Resolves with the number of lost writes. */
  async #work(client: number): Promise<number> {
    const connections = new Map<string | null, RespClient>();
    const counters = Array.from({ length: COUNTERS_PER_CLIENT }, (_, number): Counter => {
      return { key: `shop:${client}:${number}`, address: null, acknowledged: 0, uncertain: 0 };
    });
    this.#counters.push(...counters);
    for (let turn = 0; !this.#isOver; turn++) {
      const counter = counters[turn % counters.length];
      await this.#request(connections, counter, "INCR");
      await this.#request(connections, counter, "GET");
      await pause(PAUSE_MS);
    }
    let lost = 0;
    for (const counter of counters) {
      const value = await this.#request(connections, counter, "GET");
      if (value === null) this.problems.push(`${counter.key} could not be read at the end`);
      else lost += Math.max(counter.acknowledged - value, 0);
    }
    for (const connection of connections.values()) connection.close();
    return lost;
  }

  /** Resolves with the counter's value, or with null after a failure. */
  async #request(
    connections: Map<string | null, RespClient>,
    counter: Counter,
    command: "INCR" | "GET",
  ): Promise<number | null> {
    const startMs = performance.now();
    try {
      const value = await this.#send(connections, counter, command);
      if (command === "INCR") counter.acknowledged++;
      if (value < counter.acknowledged || value > counter.acknowledged + counter.uncertain) {
        this.problems.push(
          `${command} ${counter.key}: ${value} after ${counter.acknowledged} writes`,
        );
      }
      this.#figures.replies++;
      return value;
    } catch (error) {
      if (command === "INCR") counter.uncertain++;
      if (error instanceof ConnectionLost) this.#figures.unanswered++;
      else this.#figures.errors.push(String(error));
      counter.address = null;
      return null;
    } finally {
      this.#figures.slowestMs = Math.max(this.#figures.slowestMs, performance.now() - startMs);
    }
  }

  async #send(
    connections: Map<string | null, RespClient>,
    counter: Counter,
    command: string,
  ): Promise<number> {
    let obstacle = "";
    for (const endMs = performance.now() + REQUEST_TIMEOUT_MS; performance.now() < endMs;) {
      let connection = connections.get(counter.address);
      try {
        if (connection?.isOpen !== true) connection = await this.#open(counter.address);
      } catch (error) {
        obstacle = String(error);
        counter.address = null;
        await pause(RETRY_MS);
        continue;
      }
      connections.set(counter.address, connection);
      const reply = await connection.call(command, counter.key);
      if (!(reply instanceof RespError)) return Number(reply);
      if (!reply.text.startsWith("MOVED ")) throw new Error(reply.text);
      obstacle = reply.text;
      counter.address = reply.text.split(" ")[2];
    }
    throw new Error(`no node accepted the request: ${obstacle}`);
  }

  /** Rejects unless a node that serves is there. */
  async #open(address: string | null): Promise<RespClient> {
    const connecting = this.#connect(address);
    const connection = await Promise.race([connecting, pause(CONNECT_TIMEOUT_MS, null)]);
    if (connection !== null && (await connection.call("PING")) === "PONG") return connection;
    // A late failure is the same as the one reported here.
    connecting.then(
      (late) => late.close(),
      () => undefined,
    );
    throw new Error(`${address ?? "the entry point"} does not serve`);
  }
}
