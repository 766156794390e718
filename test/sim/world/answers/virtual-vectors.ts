/**
 * The semantic cache's vector worker on virtual time. It runs the real `VectorSpaces`, and mimics
 * `packages/node/src/search/worker/vectors-worker.ts` around it. It stalls occasionally, as on a busy machine.
 */
import { EventEmitter } from "node:events";
import type { Worker } from "node:worker_threads";
import { VectorSpaces, type VectorReport, type VectorRequest } from "@ferrite/node/simulation";
import { Violation } from "../../invariants/observer.ts";
import type { Prng } from "../prng.ts";
import type { LifeTime } from "./life-loop.ts";

const WORK_MS_MAX = 0.5;
const HELD_UP_RATE = 0.1;
const HELD_UP_MS_MAX = 400;

export class VirtualVectors extends EventEmitter {
  readonly #after: LifeTime["after"];
  readonly #prng: Prng;
  readonly #spaces = new VectorSpaces();
  readonly #requests: VectorRequest[] = [];
  #isBusy = false;
  #isTidying = false;
  #reportedBytes = 0;
  #isOver = false;

  constructor(after: LifeTime["after"], prng: Prng) {
    super();
    this.#after = after;
    this.#prng = prng;
  }

  /** This object, typed as the `Worker` that it stands in for. */
  get worker(): Worker {
    return this as unknown as Worker;
  }

  postMessage(request: VectorRequest): void {
    this.#requests.push(structuredClone(request));
    this.#goOn();
  }

  /** Simulates a thread crash, such as running out of memory. */
  lose(): void {
    this.#isOver = true;
    this.emit("exit", 1);
  }

  unref(): void {}

  terminate(): Promise<number> {
    this.#isOver = true;
    return Promise.resolve(0);
  }

  #goOn(): void {
    if (this.#isBusy || (this.#requests.length === 0 && !this.#isTidying)) return;
    this.#isBusy = true;
    const isHeldUp = this.#prng.chance(HELD_UP_RATE);
    const mostMs = isHeldUp ? HELD_UP_MS_MAX : WORK_MS_MAX;
    this.#after(this.#prng.next() * mostMs, () => {
      this.#isBusy = false;
      if (!this.#isOver) this.#work();
    });
  }

  #work(): void {
    const request = this.#requests.shift();
    if (request !== undefined) {
      this.#report(this.#handle(request));
      this.#isTidying ||= request.kind === "change";
    } else {
      this.#isTidying = this.#spaces.work();
      const { usedBytes } = this.#spaces;
      if (!this.#isTidying && usedBytes !== this.#reportedBytes) {
        this.#report({ kind: "taken", bytes: 0, usedBytes });
      }
    }
    this.#goOn();
  }

  /** An exception is a violation, because a real thread would just restart and hide the cause. */
  #handle(request: VectorRequest): VectorReport {
    try {
      return this.#spaces.handle(request);
    } catch (error) {
      throw new Violation("answers, thread", (error as Error).message);
    }
  }

  #report(report: VectorReport): void {
    this.#reportedBytes = this.#spaces.usedBytes;
    this.emit("message", report);
  }
}
