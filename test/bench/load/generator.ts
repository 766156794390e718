import { connect, type NetConnectOpts, type Socket } from "node:net";
import { performance } from "node:perf_hooks";
import { connect as connectTls } from "node:tls";

import type { LoadJob, LoadResult } from "./job.ts";
import { keysDrawn, keysDrawnInSlots, keysInOrder, type KeySequence } from "./key-sequence.ts";
import { LatencyHistogram } from "./latency-histogram.ts";
import { ReplyCounter } from "./reply-counter.ts";
import { RequestUnit } from "./request.ts";

const READ_BUFFER_BYTES = 256 * 1024;
const CONNECT_TIMEOUT_MS = 10_000;
/** Concurrent connection attempts stay below the servers' accept backlog of 511. */
const CONNECTING_MAX = 250;
/** How long outstanding replies may take after the measured time. */
const DRAIN_MS = 15_000;

/** A server closed a connection or did not reply. */
export class LoadError extends Error {
  readonly code = "ERR_FERRITE_BENCH_LOAD";
}

/**
 * A closed-loop load, like redis-benchmark's: each connection sends a unit (a command or a pipeline), waits for its replies and
 * sends the next. A slow server therefore gets fewer requests.
 */
export class Generator {
  readonly #job: LoadJob;
  readonly #keys: KeySequence;
  readonly #histogram = new LatencyHistogram();
  /** Each read is handled before the next one starts, so all connections can share this buffer. */
  readonly #readBuffer = Buffer.allocUnsafe(READ_BUFFER_BYTES);
  readonly #lanes: Lane[] = [];
  #measuring = false;
  #stopping = false;
  #operations = 0;
  /** The number of pipelines whose WAIT returned 0, because no replica acknowledged in time. */
  #unreplicated = 0;
  #busyLanes = 0;
  #finish: (error?: Error) => void = () => {};

  constructor(job: LoadJob) {
    this.#job = job;
    const { kind, keyCount, seed, slots } = job;
    if (kind === "fill") this.#keys = keysInOrder(keyCount);
    else if (slots === undefined) this.#keys = keysDrawn(keyCount, seed);
    else this.#keys = keysDrawnInSlots(keyCount, seed, slots);
  }

  /** Connects, warms up, measures and disconnects. Throws LoadError if a connection breaks. */
  async run(): Promise<LoadResult> {
    try {
      await this.#connectAll();
      return await this.#measure();
    } finally {
      for (const lane of this.#lanes) {
        lane.socket.destroy();
      }
    }
  }

  async #connectAll(): Promise<void> {
    const { connections, ports } = this.#job;
    for (let first = 0; first < connections; first += CONNECTING_MAX) {
      const length = Math.min(CONNECTING_MAX, connections - first);
      const portOf = (at: number): number => ports[(first + at) % ports.length];
      await Promise.all(Array.from({ length }, (_, at) => this.#connectLane(portOf(at))));
    }
  }

  #connectLane(port: number): Promise<void> {
    return new Promise((resolve, reject) => {
      const unit = new RequestUnit(this.#job);
      const counter = new ReplyCounter();
      const { login, tls = false } = this.#job;
      const options = {
        host: "127.0.0.1",
        port,
        noDelay: true,
        onread: {
          buffer: this.#readBuffer,
          callback: (byteCount: number, buffer: Uint8Array) => {
            const replies = counter.push(buffer, byteCount);
            if (lane.isIn) this.#receive(lane, replies);
            else if (replies > 0) markReady();
            return true;
          },
        },
      } satisfies NetConnectOpts;
      const socket = tls ? connectTls({ ...options, rejectUnauthorized: false }) : connect(options);
      const lane: Lane = {
        socket,
        unit,
        counter,
        isIn: login === undefined,
        repliesLeft: 0,
        operations: 0,
        sentMs: 0,
      };
      const markReady = (): void => {
        clearTimeout(timer);
        lane.isIn = true;
        this.#lanes.push(lane);
        if (counter.errorReplies > 0) reject(new LoadError(`AUTH: ${counter.firstError}`));
        else resolve();
      };
      const timer = setTimeout(() => {
        reject(new LoadError(`no connection to port ${port} in ${CONNECT_TIMEOUT_MS} ms`));
      }, CONNECT_TIMEOUT_MS);
      socket.once(tls ? "secureConnect" : "connect", () => {
        if (login === undefined) markReady();
        else socket.write(`AUTH ${login.user} ${login.password}\r\n`);
      });
      socket.on("error", (error) => {
        clearTimeout(timer);
        reject(error);
        this.#finish(new LoadError(`connection to port ${port}: ${error.message}`));
      });
      socket.on("close", () => {
        this.#finish(new LoadError(`port ${port} closed a connection`));
      });
    });
  }

  async #measure(): Promise<LoadResult> {
    const { warmupMs, durationMs, kind } = this.#job;
    let startedMs = 0;
    let endedMs = 0;
    let cpuStart = process.cpuUsage();
    let cpuMs = 0;
    await new Promise<void>((resolve, reject) => {
      const timers: NodeJS.Timeout[] = [];
      const end = (): void => {
        if (!this.#stopping) {
          this.#stopping = true;
          this.#measuring = false;
          endedMs = performance.now();
          const used = process.cpuUsage(cpuStart);
          cpuMs = (used.user + used.system) / 1000;
        }
      };
      this.#finish = (error) => {
        end();
        this.#finish = () => {};
        for (const timer of timers) clearTimeout(timer);
        if (error === undefined) resolve();
        else reject(error);
      };
      timers.push(
        setTimeout(
          () => {
            startedMs = performance.now();
            cpuStart = process.cpuUsage();
            this.#measuring = true;
          },
          kind === "fill" ? 0 : warmupMs,
        ),
        setTimeout(end, warmupMs + durationMs),
        setTimeout(
          () => this.#finish(new LoadError("replies are missing after the end")),
          warmupMs + durationMs + DRAIN_MS,
        ),
      );
      startedMs = performance.now();
      this.#measuring = kind === "fill";
      this.#busyLanes = this.#lanes.length;
      for (const lane of this.#lanes) this.#send(lane);
    });
    return this.#result(startedMs, endedMs - startedMs, cpuMs);
  }

  #send(lane: Lane): void {
    const { unit } = lane;
    let commands = 0;
    while (commands < unit.operations) {
      const key = this.#keys.next();
      if (key < 0) break;
      unit.setKey(commands++, key);
    }
    if (commands === 0) {
      this.#retire();
      return;
    }
    const isFullUnit = commands === unit.operations;
    lane.operations = commands;
    lane.repliesLeft = isFullUnit ? unit.replyCount : commands;
    lane.sentMs = performance.now();
    lane.socket.write(
      isFullUnit
        ? unit.bytes
        : unit.bytes.subarray(0, (unit.bytes.length / unit.operations) * commands),
    );
  }

  #receive(lane: Lane, replies: number): void {
    lane.repliesLeft -= replies;
    if (lane.repliesLeft > 0) {
      return;
    }
    const { kind } = this.#job;
    if ((kind === "setWait" || kind === "commandWait") && lane.counter.endedWithZero) {
      this.#unreplicated += 1;
    }
    if (this.#measuring) {
      this.#operations += lane.operations;
      this.#histogram.record(performance.now() - lane.sentMs);
    }
    if (this.#stopping) {
      this.#retire();
    } else {
      this.#send(lane);
    }
  }

  #retire(): void {
    this.#busyLanes -= 1;
    if (this.#busyLanes === 0) {
      this.#finish();
    }
  }

  #result(startedMs: number, measuredMs: number, cpuMs: number): LoadResult {
    const counters = this.#lanes.map((lane) => lane.counter);
    const unreplicated = this.#unreplicated;
    const errors = counters.reduce((sum, counter) => sum + counter.errorReplies, 0);
    const firstError = counters.map((counter) => counter.firstError).find((text) => text !== "");
    return {
      operations: this.#operations,
      startedAtMs: performance.timeOrigin + startedMs,
      measuredMs,
      operationsPerSecond: this.#operations / (measuredMs / 1000),
      latencyP50Ms: this.#histogram.percentileMs(0.5),
      latencyP99Ms: this.#histogram.percentileMs(0.99),
      latencyMaxMs: this.#histogram.maxMs,
      errorReplies: errors + unreplicated,
      firstError: firstError ?? (unreplicated > 0 ? "WAIT returned 0 replicas" : ""),
      generatorLoad: cpuMs / measuredMs,
    };
  }
}

interface Lane {
  readonly socket: Socket;
  readonly unit: RequestUnit;
  readonly counter: ReplyCounter;
  /** Whether the connection has authenticated, or does not need to. */
  isIn: boolean;
  repliesLeft: number;
  operations: number;
  sentMs: number;
}
