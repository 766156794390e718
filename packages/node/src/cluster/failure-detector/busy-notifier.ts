/**
 * Controls busy notices: datagrams that tell peers that this node is alive while commands block its event loop. Another
 * thread sends them (busy-watch.ts).
 */
import type { KeyObject } from "node:crypto";
import { MessageChannel, type MessagePort } from "node:worker_threads";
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

export interface BusyWatchData extends NoticeSender {
  /** The number of the event loop turn that is running commands, or 0 between such turns. */
  readonly turn: Int32Array;
  /** Plans go to the thread, and errors come back. */
  readonly port: MessagePort;
}

/** A thread whose event loop runs while the main one is blocked. */
export interface BusyThread {
  /** Transfers `data.port`, and calls `watchTurns` there. */
  watchTurns(data: BusyWatchData): void;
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
  readonly #data: Omit<BusyWatchData, "port">;
  readonly #thread: BusyThread;
  readonly #logger: ServerLogger;
  #port: MessagePort | null = null;
  #planText = "";
  #turnNumber = 0;
  #isStopped = false;

  constructor(sender: NoticeSender, thread: BusyThread, logger: ServerLogger) {
    this.#data = { ...sender, turn: new Int32Array(new SharedArrayBuffer(4)) };
    this.#thread = thread;
    this.#logger = logger;
  }

  /** The watch starts with the first plan that has a receiver. */
  plan(plan: NoticePlan): void {
    this.leader = plan.leader;
    const text = JSON.stringify([plan.leader, plan.keys.map(({ id }) => id), plan.receivers]);
    if (text === this.#planText || this.#isStopped) return;
    this.#planText = text;
    if (plan.receivers.length > 0) this.#port ??= this.#start();
    this.#port?.postMessage(plan, []);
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
    this.#port?.close();
  }

  #start(): MessagePort {
    const { port1, port2 } = new MessageChannel();
    port1.on("message", (err: unknown) => {
      this.#logger.warn(
        { err },
        "cannot send busy notices, so a slow command can cause an election",
      );
    });
    port1.unref();
    this.#thread.watchTurns({ ...this.#data, port: port2 });
    return port1;
  }
}
