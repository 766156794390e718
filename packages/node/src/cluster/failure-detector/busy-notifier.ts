/** Controls the thread that sends busy notices while commands block this node's event loop (busy-worker.ts). */
import type { KeyObject } from "node:crypto";
import { Worker } from "node:worker_threads";
import type { NodeId } from "@ferrite/raft";
import type { HostPort } from "../../config/host-port.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";

const TURN_NUMBER_MAX = 2 ** 30;

interface NoticeSender {
  readonly self: NodeId;
  readonly session: string;
  readonly host: string;
  /** See Sealer. */
  readonly counter: BigUint64Array;
}

export interface BusyThreadData extends NoticeSender {
  /** The number of the turn that is running commands, or 0 between such turns. */
  readonly turn: Int32Array;
}

/** What the thread has to know before the main thread blocks. */
export interface NoticePlan {
  /** Without a leader, no notices are sent. */
  readonly leader: NodeId | null;
  readonly keys: readonly { readonly id: number; readonly secret: KeyObject }[];
  readonly receivers: readonly { readonly id: NodeId; readonly address: HostPort }[];
}

export class BusyNotifier {
  /** The leader in the latest plan. */
  leader: NodeId | null = null;
  readonly #data: BusyThreadData;
  readonly #logger: ServerLogger;
  #worker: Worker | null = null;
  #planText = "";
  #turnNumber = 0;
  #isStopped = false;

  constructor(sender: NoticeSender, logger: ServerLogger) {
    this.#data = { ...sender, turn: new Int32Array(new SharedArrayBuffer(4)) };
    this.#logger = logger;
  }

  /** The thread starts with the first plan that has a receiver. */
  plan(plan: NoticePlan): void {
    this.leader = plan.leader;
    const text = JSON.stringify([plan.leader, plan.keys.map(({ id }) => id), plan.receivers]);
    if (text === this.#planText || this.#isStopped) return;
    this.#planText = text;
    if (plan.receivers.length > 0) this.#worker ??= this.#start();
    this.#worker?.postMessage(plan, []);
  }

  turnBegins(): void {
    this.#turnNumber = (this.#turnNumber % TURN_NUMBER_MAX) + 1;
    Atomics.store(this.#data.turn, 0, this.#turnNumber);
    Atomics.notify(this.#data.turn, 0);
  }

  turnEnds(): void {
    Atomics.store(this.#data.turn, 0, 0);
  }

  stop(): void {
    this.#isStopped = true;
    void this.#worker?.terminate();
  }

  #start(): Worker | null {
    const file = import.meta.url.endsWith(".ts") ? "./busy-worker.ts" : "./busy-worker.js";
    try {
      const worker = new Worker(new URL(file, import.meta.url), {
        execArgv: [],
        env: {},
        name: "ferrite-busy",
        workerData: this.#data,
        resourceLimits: { maxYoungGenerationSizeMb: 1 },
      });
      worker.on("error", (error) => this.#failed(error)).unref();
      return worker;
    } catch (error) {
      this.#failed(error);
      return null;
    }
  }

  #failed(error: unknown): void {
    this.#worker = null;
    this.#logger.warn(
      { err: error },
      "The thread that sends busy notices failed, so a slow command can cause an election. " +
        "It restarts with the next leader or within an hour",
    );
  }
}
