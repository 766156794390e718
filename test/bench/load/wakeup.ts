/** Measures the latency from a push to the reply of a blocked client. Each pair of clients has its own key. */
import { connect, type Socket } from "node:net";
import { performance } from "node:perf_hooks";
import { setTimeout as delay } from "node:timers/promises";
import { LoadError } from "./generator.ts";
import { LatencyHistogram } from "./latency-histogram.ts";
import { ReplyCounter } from "./reply-counter.ts";
import { encode } from "./request.ts";

export interface WakeupJob {
  readonly kind: "list" | "stream";
  readonly pairs: number;
  /** The ports of the producer and of the blocked consumer. */
  readonly fromPort: number;
  readonly toPort: number;
  /** The measured time also includes the producer's WAIT 1. */
  readonly awaitsReplica: boolean;
  readonly warmupMs: number;
  readonly durationMs: number;
}

export interface WakeupResult {
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly perSecond: number;
}

/** The pause before a push, so that the consumer has blocked. */
const WAITING_MS = 2;
const GROUP = "workers";

/** Throws LoadError on a broken connection or an error reply. */
export async function measureWakeup(job: WakeupJob): Promise<WakeupResult> {
  const latencies = new LatencyHistogram();
  const startedMs = performance.now() + job.warmupMs;
  const endMs = startedMs + job.durationMs;
  let count = 0;
  const record = (beganMs: number): void => {
    if (beganMs < startedMs) return;
    latencies.record(performance.now() - beganMs);
    count++;
  };
  await Promise.all(
    Array.from({ length: job.pairs }, (_, pair) => runPair(job, `handover:${pair}`, endMs, record)),
  );
  return {
    p50Ms: latencies.percentileMs(0.5),
    p99Ms: latencies.percentileMs(0.99),
    perSecond: count / (job.durationMs / 1000),
  };
}

async function runPair(
  job: WakeupJob,
  key: string,
  endMs: number,
  record: (beganMs: number) => void,
): Promise<void> {
  const isList = job.kind === "list";
  const producer = new Client(job.fromPort);
  const consumer = new Client(job.toPort);
  const take = isList
    ? ["BLPOP", key, "0"]
    : ["XREADGROUP", "GROUP", GROUP, "one", "BLOCK", "0", "NOACK", "STREAMS", key, ">"];
  const give = isList ? ["LPUSH", key, "element"] : ["XADD", key, "MAXLEN", "100", "*", "f", "v"];
  const gives = job.awaitsReplica ? [give, ["WAIT", "1", "0"]] : [give];
  try {
    await consumer.ask(["DEL", key]);
    if (!isList) await consumer.ask(["XGROUP", "CREATE", key, GROUP, "$", "MKSTREAM"]);
    while (performance.now() < endMs) {
      const taken = consumer.ask(take);
      // The promise is awaited only after the pause, so prevent an unhandled rejection until then.
      taken.catch(() => undefined);
      await delay(WAITING_MS);
      const beganMs = performance.now();
      await Promise.all([taken, producer.ask(...gives)]);
      record(beganMs);
    }
  } finally {
    producer.close();
    consumer.close();
  }
}

/** A connection with one pipeline in flight. */
class Client {
  readonly #socket: Socket;
  readonly #counter: ReplyCounter = new ReplyCounter();
  #left = 0;
  #done: () => void = () => undefined;
  #fail: (error: Error) => void = () => undefined;

  constructor(port: number) {
    this.#socket = connect({ host: "127.0.0.1", port, noDelay: true });
    this.#socket.on("data", (bytes: Buffer) => {
      this.#left -= this.#counter.push(bytes, bytes.length);
      if (this.#counter.errorReplies > 0) this.#fail(new LoadError(this.#counter.firstError));
      else if (this.#left === 0) this.#done();
    });
    this.#socket.on("error", (error) => this.#fail(error));
    this.#socket.on("close", () => this.#fail(new LoadError("a connection was closed")));
  }

  ask(...commands: readonly (readonly string[])[]): Promise<void> {
    this.#left = commands.length;
    this.#socket.write(commands.map(encode).join(""), "latin1");
    return new Promise((resolve, reject) => {
      this.#done = resolve;
      this.#fail = reject;
    });
  }

  close(): void {
    this.#fail = () => undefined;
    this.#socket.destroy();
  }
}
