/** A bank client's connection. It sends one pipeline at a time and reconnects after a failure. */
import { commandBytes } from "./command-bytes.ts";
import { ReplyReader, type SimReply } from "./edge/reply-reader.ts";
import type { VirtualStream } from "./edge/virtual-stream.ts";
import type { Prng } from "./prng.ts";
import type { Scheduler } from "./scheduler.ts";
import type { SimNode } from "./sim-node.ts";

/** Client timeout, after which it reconnects. */
const TIMEOUT_MS = 15_000;

/** Receives null if any reply is missing. */
type Answered = (answers: readonly SimReply[] | null) => void;

export class TellerConnection {
  readonly #nodes: readonly SimNode[];
  readonly #scheduler: Scheduler;
  readonly #prng: Prng;
  readonly #trace: (line: string) => void;
  #node: SimNode | null = null;
  #stream: VirtualStream | null = null;
  /** Changes with every reconnect, which discards the watched keys. */
  connections = 0;
  /** The pending pipeline. */
  #waiting: {
    readonly wanted: number;
    readonly answers: SimReply[];
    readonly done: Answered;
  } | null = null;

  constructor(options: {
    readonly nodes: readonly SimNode[];
    readonly scheduler: Scheduler;
    readonly prng: Prng;
    readonly trace: (line: string) => void;
  }) {
    this.#nodes = options.nodes;
    this.#scheduler = options.scheduler;
    this.#prng = options.prng.fork();
    this.#trace = options.trace;
  }

  /** Sends requests in one pipeline. */
  ask(requests: readonly (readonly string[])[], done: Answered): void {
    if (this.#stream === null && !this.#connect()) return done(null);
    const waiting = { wanted: requests.length, answers: [], done };
    this.#waiting = waiting;
    this.#scheduler.after(TIMEOUT_MS, () => {
      if (this.#waiting === waiting) this.#break();
    });
    this.#stream!.send(Buffer.concat(requests.map((words) => commandBytes(...words))));
  }

  /**
   * Runs MULTI/EXEC. The result is null if it did not run or the outcome is unknown, and empty if a watched key
   * changed.
   */
  transact(
    commands: readonly (readonly string[])[],
    done: (answer: SimReply | null) => void,
  ): void {
    // Wait for the reply to MULTI. If it were refused, the commands would run outside a transaction.
    this.ask([["MULTI"]], (begun) => {
      if (begun?.[0].kind !== "text") return this.forget(() => done(null));
      this.ask([...commands, ["EXEC"]], (answers) => {
        const answer = answers?.at(-1) ?? null;
        if (answer !== null) this.#trace(`bank ${JSON.stringify(commands)} ${answer.kind}`);
        done(answer);
      });
    });
  }

  /** Drops the connection with any open transaction or watch. */
  forget(done: () => void): void {
    this.leave();
    done();
  }

  leave(): void {
    this.connections++;
    const stream = this.#stream;
    this.#stream = null;
    this.#node = null;
    stream?.resetByClient();
  }

  nodeDied(node: SimNode): void {
    if (this.#node === node) this.#break();
  }

  #connect(): boolean {
    const node = this.#prng.pick(this.#nodes);
    if (!node.isUp || node.isPaused) return false;
    const replies = new ReplyReader();
    const isCurrent = (): boolean => stream !== null && this.#stream === stream;
    const events = {
      onData: (bytes: Buffer) => {
        if (isCurrent()) this.#receive(replies.push(bytes));
      },
      onClosed: () => {
        if (isCurrent()) this.#break();
      },
    };
    const stream = node.connect(events, this.#prng.fork());
    this.#stream = stream;
    this.connections++;
    this.#node = stream === null ? null : node;
    return stream !== null;
  }

  #receive(replies: readonly SimReply[]): void {
    const waiting = this.#waiting;
    if (waiting === null) return;
    waiting.answers.push(...replies);
    if (waiting.answers.length < waiting.wanted) return;
    this.#waiting = null;
    waiting.done(waiting.answers);
  }

  #break(): void {
    const waiting = this.#waiting;
    this.#waiting = null;
    this.leave();
    waiting?.done(null);
  }
}
