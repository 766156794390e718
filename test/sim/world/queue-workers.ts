/**
 * The job queue workload. Producers push jobs, and workers wait with BLPOP and sometimes time out or disconnect. At the
 * end, every accepted job was delivered once or is still queued. A job may be lost only for a worker whose node died,
 * or caught up by a snapshot and so never saw the reply.
 */
import {
  RELEASED_LEVEL,
  BlockedWrite,
  RespReply,
  type WriteClient,
} from "@ferrite/node/simulation";
import { itemsOf, textOf } from "./growing-keys.ts";
import { commandBytes } from "./command-bytes.ts";
import { askNode } from "./node-reader.ts";
import type { Prng } from "./prng.ts";
import type { Scheduler } from "./scheduler.ts";
import type { SimNode } from "./sim-node.ts";

const JOBS = "jobs";
const DEFAULT_USER = 0;
const WORKERS = 3;
const PUSH_PAUSE_MS_MAX = 250;
const WORK_MS_MAX = 200;
const PATIENCE_MS_MAX = 1500;
/** The share of workers that disconnect while blocked. */
const LEAVE_RATE = 0.15;

interface Wait {
  readonly node: SimNode;
  readonly life: number;
  isOver: boolean;
}

/** The request of a disconnected worker. Its node pushes a delivered job back, if it learns of the delivery. */
interface LeftRequest {
  readonly node: SimNode;
  readonly life: number;
  readonly request: BlockedWrite;
}

export interface QueueWorkersOptions {
  readonly nodes: readonly SimNode[];
  readonly scheduler: Scheduler;
  readonly prng: Prng;
  readonly trace: (line: string) => void;
  readonly count: (kind: string) => void;
}

export class QueueWorkers {
  readonly #options: QueueWorkersOptions;
  readonly problems: string[] = [];
  /** The outcome of each push. */
  readonly #pushed: Map<string, "taken in" | "refused" | "unknown"> = new Map();
  readonly #given: Map<string, number> = new Map();
  readonly #waits: Set<Wait> = new Set();
  readonly #left: Set<LeftRequest> = new Set();
  /** Number of waits with an unknown outcome. */
  #unknown = 0;
  #isStopped = false;

  constructor(options: QueueWorkersOptions) {
    this.#options = options;
  }

  start(): void {
    this.#push();
    for (let worker = 0; worker < WORKERS; worker++) this.#work();
  }

  /** Starts no more pushes or waits. */
  stop(): void {
    this.#isStopped = true;
  }

  get isIdle(): boolean {
    return this.#waits.size === 0;
  }

  nodeDied(node: SimNode): void {
    for (const wait of this.#waits) {
      if (wait.node !== node || wait.life === node.life) continue;
      this.#end(wait);
      this.#unknown++;
    }
    for (const left of this.#left) {
      if (left.node !== node || left.life === node.life) continue;
      this.#left.delete(left);
      const { isOver, isUnknown, holdsElements } = left.request;
      if (!isOver || isUnknown || holdsElements) this.#unknown++;
    }
  }

  /** Call after the nodes have converged. */
  check(node: SimNode): readonly string[] {
    const left = itemsOf(askNode(node, ["LRANGE", JOBS, "0", "-1"])).map(textOf);
    const problems = [...this.problems];
    const times = new Map(this.#given);
    for (const job of left) times.set(job, (times.get(job) ?? 0) + 1);
    let lost = 0;
    for (const [job, became] of this.#pushed) {
      const count = times.get(job) ?? 0;
      if (count > 1) problems.push(`queue: job ${job} exists ${count} times`);
      if (count > 0 && became === "refused") problems.push(`queue: refused job ${job} exists`);
      if (count === 0 && became === "taken in") lost++;
    }
    const unknown =
      this.#unknown + [...this.#left].filter(({ request }) => request.isUnknown).length;
    if (lost > unknown) {
      problems.push(`queue: ${lost} jobs are lost, but only ${unknown} pops have no known outcome`);
    }
    return problems;
  }

  #node(): SimNode | null {
    const node = this.#options.prng.pick(this.#options.nodes);
    const machine = node.isUp && !node.isPaused ? node.replica?.machine : undefined;
    return machine !== undefined && machine.members.level >= RELEASED_LEVEL ? node : null;
  }

  #push(): void {
    const { scheduler, prng } = this.#options;
    scheduler.after(prng.next() * PUSH_PAUSE_MS_MAX, () => {
      if (this.#isStopped) return;
      this.#push();
      const node = this.#node();
      if (node === null) return;
      const job = `job${this.#pushed.size}`;
      this.#pushed.set(job, "unknown");
      const reply = new RespReply();
      const client: WriteClient = {
        replyForWrite: () => reply,
        writeApplied: () => {
          reply.discard();
          this.#pushed.set(job, "taken in");
        },
        writeFailed: (text) => {
          if (!text.startsWith("UNKNOWNOUTCOME")) this.#pushed.set(job, "refused");
        },
      };
      const bytes = commandBytes("RPUSH", JOBS, job);
      const refusal = node.replica!.submit(bytes, 0, bytes.length, client, DEFAULT_USER);
      if (refusal !== null) this.#pushed.set(job, "refused");
    });
  }

  #work(): void {
    const { scheduler, prng } = this.#options;
    scheduler.after(prng.next() * WORK_MS_MAX, () => {
      if (this.#isStopped) return;
      const node = this.#node();
      if (node === null) this.#work();
      else this.#wait(node);
    });
  }

  #wait(node: SimNode): void {
    const { scheduler, prng, count } = this.#options;
    const wait: Wait = { node, life: node.life, isOver: false };
    this.#waits.add(wait);
    const reply = new RespReply();
    const client: WriteClient = {
      replyForWrite: () => reply,
      writeApplied: () => this.#answered(wait, reply.takePending().toString("latin1")),
      writeFailed: (text) => {
        if (text.startsWith("UNKNOWNOUTCOME")) this.#unknown++;
        this.#answered(wait, `-${text}`);
      },
    };
    const buffer = commandBytes("BLPOP", JOBS, "0");
    const request = node.replica!.submitBlocking({ buffer, start: 0, end: buffer.length }, client, {
      userId: DEFAULT_USER,
      timeoutMs: 1 + prng.next() * PATIENCE_MS_MAX,
      database: 0,
    });
    if (!(request instanceof BlockedWrite)) return this.#end(wait);
    if (!prng.chance(LEAVE_RATE)) return;
    scheduler.after(prng.next() * PATIENCE_MS_MAX, () => {
      if (wait.isOver || wait.life !== node.life) return;
      count("waiting client left");
      this.#end(wait);
      this.#left.add({ node, life: wait.life, request });
      request.leave();
    });
  }

  #answered(wait: Wait, answer: string): void {
    if (wait.isOver) {
      if (!answer.startsWith("-")) this.problems.push("queue: a disconnected worker got a reply");
      return;
    }
    const job = /(job\d+)\r\n$/.exec(answer)?.[1];
    if (job !== undefined) {
      this.#given.set(job, (this.#given.get(job) ?? 0) + 1);
      this.#options.count("job handed over");
    }
    this.#options.trace(`worker at ${wait.node.label}: ${JSON.stringify(answer)}`);
    this.#end(wait);
  }

  #end(wait: Wait): void {
    wait.isOver = true;
    this.#waits.delete(wait);
    this.#work();
  }
}
