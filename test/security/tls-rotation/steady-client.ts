/**
 * A client that sends pipelines of INCR, SET and GET at a fixed rate, and checks every reply. On request it reconnects between two
 * pipelines, like an application that reloads its certificate.
 */
import { setTimeout as pause } from "node:timers/promises";
import { type RespClient, RespError } from "../../e2e/harness/resp-client.ts";

export interface SteadyClientOptions {
  readonly name: string;
  readonly connect: () => Promise<RespClient>;
  readonly operationsPerPipeline: number;
  readonly intervalMs: number;
  /** Reconnects after this many pipelines. With 0, it reconnects only on request. */
  readonly pipelinesPerConnection: number;
}

export class SteadyClient {
  readonly failures: string[] = [];
  readonly #options: SteadyClientOptions;
  #client: RespClient | null = null;
  #running: Promise<void> | null = null;
  #stopping = false;
  /** The number of reconnect requests in total, and the number when the current connection was started. */
  #renewalsAsked = 0;
  #renewalsDone = 0;
  #answered = 0;
  #increments = 0;
  #connections = 0;
  #lastAnswerAtMs = 0;
  #slowestMs = 0;

  constructor(options: SteadyClientOptions) {
    this.#options = options;
  }

  /** The number of operations that got the expected reply. */
  get answered(): number {
    return this.#answered;
  }

  /** The number of acknowledged INCRs, which is the counter's expected value. */
  get increments(): number {
    return this.#increments;
  }

  get connections(): number {
    return this.#connections;
  }

  get slowestMs(): number {
    return this.#slowestMs;
  }

  /** `performance.now()` at the last successful pipeline. */
  get lastAnswerAtMs(): number {
    return this.#lastAnswerAtMs;
  }

  get counterKey(): string {
    return `counter:${this.#options.name}`;
  }

  /** Connects, then runs until it is stopped or fails. Rejects if the first connection fails. */
  async start(): Promise<void> {
    await this.#connect();
    this.#running = this.#work();
  }

  /** Makes the next pipeline use a new connection. */
  reconnect(): void {
    this.#renewalsAsked++;
  }

  /** Whether the connection was started after the last `reconnect`. One that was already opening has the old certificate. */
  get hasReconnected(): boolean {
    return this.#renewalsDone === this.#renewalsAsked;
  }

  async stop(): Promise<void> {
    this.#stopping = true;
    await this.#running;
    this.#client?.close();
  }

  async #connect(): Promise<void> {
    const asked = this.#renewalsAsked;
    const next = await this.#options.connect();
    this.#client?.close();
    this.#client = next;
    this.#connections++;
    this.#renewalsDone = asked;
  }

  async #work(): Promise<void> {
    const { intervalMs, pipelinesPerConnection } = this.#options;
    let dueMs = performance.now();
    for (let round = 1; !this.#stopping && this.failures.length === 0; round++) {
      try {
        if (
          !this.hasReconnected ||
          (pipelinesPerConnection > 0 && round % pipelinesPerConnection === 0)
        ) {
          await this.#connect();
        }
        await this.#pipeline(round);
      } catch (error) {
        this.failures.push(error instanceof Error ? error.message : String(error));
        return;
      }
      // Keeps a fixed rate by catching up after delays.
      dueMs += intervalMs;
      const waitMs = dueMs - performance.now();
      if (waitMs > 0) await pause(waitMs);
    }
  }

  async #pipeline(round: number): Promise<void> {
    const { name, operationsPerPipeline } = this.#options;
    const value = `${name}-${round}`;
    const words: string[][] = [["INCR", this.counterKey]];
    for (let at = 1; at < operationsPerPipeline; at++) {
      const key = `key:${name}:${at >> 1}`;
      words.push(at % 2 === 1 ? ["SET", key, value] : ["GET", `key:${name}:${(at - 1) >> 1}`]);
    }
    const sentAtMs = performance.now();
    const replies = await Promise.all(this.#client!.pipeline(words));
    replies.forEach((reply, at) => {
      const expected = at === 0 ? ++this.#increments : at % 2 === 1 ? "OK" : value;
      if (reply !== expected) {
        const text = reply instanceof RespError ? reply.text : JSON.stringify(reply);
        throw new Error(`${words[at].join(" ")} was answered ${text}, not ${expected}`);
      }
      this.#answered++;
    });
    this.#lastAnswerAtMs = performance.now();
    this.#slowestMs = Math.max(this.#slowestMs, this.#lastAnswerAtMs - sentAtMs);
  }
}
