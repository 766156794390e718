/**
 * Writes and verifies sessions at little cost. A session is a hash with a short field and an incompressible one. That value is the key
 * followed by a slice of one block of pseudo-random bytes, so producing it takes one copy and verifying it one comparison.
 */
import { createCipheriv } from "node:crypto";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { BenchError } from "../errors.ts";
import type { KeySequence } from "../load/key-sequence.ts";
import { ReplyCounter } from "../load/reply-counter.ts";

export const VALUE_BYTES = 4096;
const KEY_BYTES = 20;
/**
 * The size of the random block. It is far larger than a compressor's window, so that two values within a window hardly ever
 * overlap.
 */
const POOL_BYTES = 64 * 1024 * 1024;
const POOL = createCipheriv("aes-128-ctr", Buffer.alloc(16), Buffer.alloc(16)).update(
  Buffer.alloc(POOL_BYTES + VALUE_BYTES),
);
const SLICE_BYTES = VALUE_BYTES - KEY_BYTES;
const PIPELINE_MAX = 16;
/** Holds a pipeline of requests or replies, including their framing. */
const BUFFER_BYTES = PIPELINE_MAX * (VALUE_BYTES + 256);
const REPLY_TIMEOUT_MS = 120_000;

export const keyName = (key: number): string => `session:${String(key).padStart(12, "0")}`;
const sliceStart = (key: number): number => (Math.imul(key, 0x9e3779b1) >>> 0) % POOL_BYTES;

/** At most `VALUE_BYTES` pseudo-random bytes, which depend only on the number. */
export function randomBytesOf(number: number, lengthBytes: number): Buffer {
  return POOL.subarray(sliceStart(number), sliceStart(number) + lengthBytes);
}

/** One connection. It sends one pipeline at a time. */
export class ValueClient {
  readonly #socket: Socket;
  readonly #counter = new ReplyCounter();
  readonly #request = Buffer.allocUnsafe(BUFFER_BYTES);
  readonly #replies = Buffer.allocUnsafe(BUFFER_BYTES);
  #replyBytes = 0;
  #repliesLeft = 0;
  #pending: PromiseWithResolvers<void> | null = null;

  static async connect(port: number): Promise<ValueClient> {
    const client = new ValueClient(port);
    await once(client.#socket, "connect");
    return client;
  }

  private constructor(port: number) {
    const buffer = Buffer.allocUnsafe(BUFFER_BYTES);
    const callback = (byteCount: number): boolean => {
      this.#replyBytes += buffer.copy(this.#replies, this.#replyBytes, 0, byteCount);
      this.#repliesLeft -= this.#counter.push(buffer, byteCount);
      if (this.#repliesLeft === 0) this.#pending?.resolve();
      return true;
    };
    const fail = (why: string): void => this.#pending?.reject(new BenchError(`${port}: ${why}`));
    this.#socket = connect({ host: "127.0.0.1", port, noDelay: true, onread: { buffer, callback } })
      .setTimeout(REPLY_TIMEOUT_MS, () => fail("no reply"))
      .on("error", (error) => fail(error.message))
      .on("close", () => fail("the connection was closed"));
  }

  /** The text of the first error reply, or empty. */
  get firstError(): string {
    return this.#counter.firstError;
  }

  /** Returns the number of error replies. */
  async set(keys: readonly number[], expiryMs?: number): Promise<number> {
    const request = this.#request;
    let at = 0;
    for (const key of keys) {
      const name = keyName(key);
      const head = `*6\r\n${["HSET", name, "user", String(key), "cart"].map(bulk).join("")}`;
      const expiry =
        expiryMs === undefined
          ? ""
          : `*3\r\n${["PEXPIRE", name, String(expiryMs)].map(bulk).join("")}`;
      at += request.write(`${head}$${VALUE_BYTES}\r\n${name}`, at, "latin1");
      at += POOL.copy(request, at, sliceStart(key), sliceStart(key) + SLICE_BYTES);
      at += request.write(`\r\n${expiry}`, at, "latin1");
    }
    const errorsBefore = this.#counter.errorReplies;
    await this.#exchange(at, keys.length * (expiryMs === undefined ? 1 : 2));
    return this.#counter.errorReplies - errorsBefore;
  }

  /** Returns the number of replies that are not the key's value. */
  async get(keys: readonly number[]): Promise<number> {
    const text = keys
      .map((key) => `*3\r\n${bulk("HGET")}${bulk(keyName(key))}${bulk("cart")}`)
      .join("");
    await this.#exchange(this.#request.write(text, "latin1"), keys.length);
    const replies = this.#replies.subarray(0, this.#replyBytes);
    let wrong = 0;
    let at = 0;
    for (const key of keys) {
      const start = replies.indexOf(0x0a, at) + 1;
      const line = replies.toString("latin1", at, start - 2);
      const length = line.startsWith("$") ? Number(line.slice(1)) : -1;
      if (!isValueOf(key, replies.subarray(start, start + length))) wrong++;
      at = length < 0 ? start : start + length + 2;
    }
    return wrong;
  }

  close(): void {
    this.#socket.destroy();
  }

  #exchange(requestBytes: number, replyCount: number): Promise<void> {
    if (this.#socket.destroyed) return Promise.reject(new BenchError("the connection is closed"));
    this.#replyBytes = 0;
    this.#repliesLeft = replyCount;
    this.#pending = Promise.withResolvers();
    this.#socket.write(this.#request.subarray(0, requestBytes));
    return this.#pending.promise;
  }
}

function bulk(word: string): string {
  return `$${word.length}\r\n${word}\r\n`;
}

function isValueOf(key: number, value: Buffer): boolean {
  const start = sliceStart(key);
  return (
    value.toString("latin1", 0, KEY_BYTES) === keyName(key) &&
    value.subarray(KEY_BYTES).equals(POOL.subarray(start, start + SLICE_BYTES))
  );
}

export interface Traffic {
  /** The connections are spread evenly over these ports. */
  readonly ports: readonly number[];
  readonly connections: number;
  /** The number of requests per pipeline, at most 16. */
  readonly pipeline: number;
  /** The traffic stops when this sequence of keys is exhausted. */
  readonly keys: KeySequence;
  /** Sends one pipeline, and returns the number of failed requests. */
  readonly send: (client: ValueClient, keys: readonly number[]) => Promise<number>;
}

export interface TrafficResult {
  readonly requests: number;
  readonly failures: number;
  readonly firstError: string;
  readonly perSecond: number;
  /** The longest wait for the replies to one pipeline. */
  readonly slowestMs: number;
}

/** A closed loop on each connection. Rejects if a connection breaks. */
export async function runTraffic(traffic: Traffic): Promise<TrafficResult> {
  const { ports, connections: length, pipeline, keys, send } = traffic;
  const clients = await Promise.all(
    Array.from({ length }, (_, at) => ValueClient.connect(ports[at % ports.length])),
  );
  const totals = { requests: 0, failures: 0, slowestMs: 0 };
  const draw = (): number[] =>
    Array.from({ length: pipeline }, () => keys.next()).filter((key) => key >= 0);
  const loop = async (client: ValueClient): Promise<void> => {
    for (let drawn = draw(); drawn.length > 0; drawn = draw()) {
      const sentMs = performance.now();
      const failures = await send(client, drawn);
      totals.slowestMs = Math.max(totals.slowestMs, performance.now() - sentMs);
      totals.failures += failures;
      totals.requests += drawn.length;
    }
  };
  const startMs = performance.now();
  try {
    await Promise.all(clients.map(loop));
  } finally {
    for (const client of clients) client.close();
  }
  const perSecond = (totals.requests * 1000) / (performance.now() - startMs);
  const firstError = clients.find((client) => client.firstError !== "")?.firstError ?? "";
  return { ...totals, perSecond, firstError };
}

/** Runs the traffic for as long as `work` takes. */
export async function trafficDuring<T>(
  traffic: Traffic,
  work: () => Promise<T>,
): Promise<readonly [TrafficResult, T]> {
  let isDone = false;
  const keys = { next: (): number => (isDone ? -1 : traffic.keys.next()) };
  return await Promise.all([
    runTraffic({ ...traffic, keys }),
    work().finally(() => (isDone = true)),
  ]);
}

/** Throws BenchError if a request failed, because a rejected request is cheap and would count as fast. */
export function withoutFailures(what: string, result: TrafficResult): TrafficResult {
  const { failures, requests, firstError } = result;
  if (failures === 0) return result;
  throw new BenchError(`${what}: ${failures} of ${requests} requests failed. ${firstError}`);
}
