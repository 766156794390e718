/**
 * A simulated RESP client. It sends one request or a small pipeline at a time, and stays on a node until the node dies,
 * a request times out or the client disconnects at random. It appends to strings, lists and streams, adds to a set,
 * writes registers and counters, and reads them all at one consistency level per connection.
 */
import type { Outcome } from "../../checkers/history.ts";
import type { ClientRecord, ReadMode, RecordedOperation } from "../oracle/client-record.ts";
import { commandBytes, inlineBytes } from "./command-bytes.ts";
import { COUNTERS } from "./counted-keys.ts";
import { ReplyReader, type SimReply } from "./edge/reply-reader.ts";
import type { VirtualStream } from "./edge/virtual-stream.ts";
import { GROWING_KEYS, itemsOf, textOf } from "./growing-keys.ts";
import { askNode } from "./node-reader.ts";
import type { Prng } from "./prng.ts";
import type { ReadingConnection, ReadLevels } from "./read-levels.ts";
import type { Scheduler } from "./scheduler.ts";
import type { SimNode } from "./sim-node.ts";

export { commandBytes } from "./command-bytes.ts";

export const REGISTER_KEYS: readonly string[] = ["r0", "r1"];
export const SET_KEY = "set";
const KEYS: readonly string[] = [...GROWING_KEYS.keys()];
const COUNTER_KEYS: readonly string[] = [...COUNTERS.keys()];
/** Client timeout. The outcome then counts as unknown, and the client reconnects. */
const TIMEOUT_MS = 15_000;
const PIPELINE_MAX = 4;
/** A write must get its reply within this time after the client's own node has applied it. */
const ANSWER_WITHIN_MS = 300;
/** Maximum pause between two operations. */
const THINK_MS_MAX = 100;
/** Probabilities of an inline request, a truncated pipeline, a reset after sending, and a half-close. */
const INLINE_RATE = 0.1;
const CUT_OFF_RATE = 0.01;
const LEAVE_RATE = 0.02;
const HALF_CLOSE_RATE = 0.01;
/** Probability and maximum delay of an extra read while a pipeline is in flight. */
const LATE_READ_RATE = 0.15;
const LATE_READ_MS_MAX = 20;

/** The share of connections that use the default level. The others select one of `READ_MODES`. */
const DEFAULT_MODE_RATE = 0.55;
const READ_MODES: readonly ReadMode[] = ["session", "session", "linearizable", "lease", "local"];

interface Request {
  readonly words: readonly string[];
  readonly answered: (reply: SimReply) => void;
  /** Called when no reply will come. `isSent` means that the node may have received the whole request. */
  readonly lost: (isSent: boolean) => void;
  /** For an append, the token that appears in the node's state once it is applied. */
  readonly token?: { readonly key: string; readonly text: string };
}

interface OpenConnection extends ReadingConnection {
  readonly number: number;
  readonly stream: VirtualStream;
  readonly replies: ReplyReader;
}

export class SimClient {
  readonly #id: number;
  readonly #nodes: readonly SimNode[];
  readonly #scheduler: Scheduler;
  readonly #prng: Prng;
  readonly #record: ClientRecord;
  readonly #levels: ReadLevels;
  readonly #trace: (line: string) => void;
  readonly #problem: (sentence: string) => void;
  readonly #count: (kind: string) => void;
  #connection: OpenConnection | null = null;
  #avoided: ReadonlySet<SimNode> = new Set();
  #connections = 0;
  #tokens = 0;
  #answers = 0;
  #pending: Request[] = [];
  #stopping = false;
  #generation = 0;
  isIdle = true;

  constructor(options: {
    readonly id: number;
    readonly nodes: readonly SimNode[];
    readonly scheduler: Scheduler;
    readonly prng: Prng;
    readonly record: ClientRecord;
    readonly levels: ReadLevels;
    readonly trace: (line: string) => void;
    /** Reports a violation that the history does not show. */
    readonly problem: (sentence: string) => void;
    /** Counts an event in the fault statistics. */
    readonly count: (kind: string) => void;
  }) {
    this.#id = options.id;
    this.#nodes = options.nodes;
    this.#scheduler = options.scheduler;
    this.#prng = options.prng;
    this.#record = options.record;
    this.#levels = options.levels;
    this.#trace = options.trace;
    this.#problem = options.problem;
    this.#count = options.count;
  }

  start(): void {
    this.#later(() => this.#next());
  }

  /** Finishes pending requests and starts no more. */
  stop(): void {
    this.#stopping = true;
  }

  /** Stops using these nodes. */
  avoid(nodes: ReadonlySet<SimNode>): void {
    this.#avoided = nodes;
    const connection = this.#connection;
    if (connection === null || !nodes.has(connection.node)) return;
    connection.stream.resetByClient();
    this.#disconnected();
  }

  /** Gives the pending requests on a dead node an unknown outcome. */
  nodeDied(node: SimNode): void {
    if (this.#connection?.node === node) this.#disconnected();
  }

  #later(run: () => void): void {
    const generation = this.#generation;
    this.#scheduler.after(this.#prng.next() * THINK_MS_MAX, () => {
      if (generation === this.#generation) run();
    });
  }

  /** Ends the connection. `unsent` is a request that was only partly sent, and so cannot have run. */
  #disconnected(unsent: Request | null = null): void {
    const pending = this.#pending;
    this.#pending = [];
    this.#connection = null;
    this.#generation++;
    for (const request of pending) request.lost(request !== unsent);
    this.#later(() => this.#next());
  }

  #next(): void {
    this.isIdle = this.#stopping;
    if (this.#stopping) {
      this.#connection?.stream.endByClient();
      this.#connection = null;
      this.#generation++;
      return;
    }
    if (this.#connection !== null) this.#send(this.#connection);
    else if (!this.#connect()) this.#later(() => this.#next());
  }

  #connect(): boolean {
    const node = this.#prng.pick(this.#nodes);
    if (!node.isUp || node.isPaused || this.#avoided.has(node)) return false;
    const mode = this.#prng.chance(DEFAULT_MODE_RATE) ? null : this.#prng.pick(READ_MODES);
    const generation = this.#generation;
    const replies = new ReplyReader();
    const events = {
      onData: (bytes: Buffer) => {
        if (generation === this.#generation) this.#receive(replies.push(bytes));
      },
      onClosed: () => {
        if (generation === this.#generation) this.#disconnected();
      },
    };
    const stream = node.connect(events, this.#prng.fork());
    if (stream === null) return false;
    this.#connection = { node, number: ++this.#connections, mode, hasRead: false, stream, replies };
    // Wait for the reply to the level selection, because reads may rely on the level only if it was accepted.
    if (mode === null) this.#send(this.#connection);
    else this.#sendAll(this.#connection, [this.#choose(mode)]);
    return true;
  }

  /** Sends one request or a pipeline, and sometimes closes the connection right after. */
  #send(connection: OpenConnection): void {
    const count = this.#prng.between(1, PIPELINE_MAX + 1);
    const key = this.#prng.pick(KEYS);
    const writes = this.#prng.chance(0.5);
    const requests = Array.from({ length: writes ? count : 1 }, (_, at) => {
      // Reads must see the earlier writes of their pipeline.
      return writes && (at === 0 || this.#prng.chance(0.7))
        ? this.#writeRequest(connection, key)
        : this.#readRequest(connection, key);
    });
    if (this.#prng.chance(CUT_OFF_RATE)) return this.#cutOff(connection, requests);
    this.#sendAll(connection, requests);
    if (this.#prng.chance(LEAVE_RATE)) {
      this.#count("client resets its connection");
      connection.stream.resetByClient();
      this.#disconnected();
    } else if (this.#prng.chance(HALF_CLOSE_RATE)) {
      this.#count("client half-closes its connection");
      connection.stream.endByClient();
    } else if (this.#prng.chance(LATE_READ_RATE)) {
      this.#scheduler.after(this.#prng.next() * LATE_READ_MS_MAX, () => {
        if (this.#pending.includes(requests.at(-1)!))
          this.#sendAll(connection, [this.#readRequest(connection, key)]);
      });
    }
  }

  #sendAll(connection: OpenConnection, requests: readonly Request[]): void {
    this.#pending.push(...requests);
    connection.stream.send(Buffer.concat(requests.map((request) => this.#bytesOf(request))));
    this.#startTimeout();
    this.#expectAnswer(connection);
  }

  /** Disconnects in the middle of the last request, which must not run however much of it has arrived. */
  #cutOff(connection: OpenConnection, requests: readonly Request[]): void {
    this.#count("client dies in the middle of a request");
    const last = requests.at(-1)!;
    const lastBytes = this.#bytesOf(last);
    const part = lastBytes.subarray(0, this.#prng.between(1, lastBytes.length - 1));
    const whole = requests.slice(0, -1).map((request) => this.#bytesOf(request));
    this.#pending.push(...requests);
    connection.stream.send(Buffer.concat([...whole, part]));
    if (this.#prng.chance(0.5)) connection.stream.endByClient();
    else connection.stream.resetByClient();
    this.#disconnected(last);
  }

  #bytesOf({ words }: Request): Buffer {
    return this.#prng.chance(INLINE_RATE) ? inlineBytes(...words) : commandBytes(...words);
  }

  #receive(replies: readonly SimReply[]): void {
    for (const reply of replies) {
      const request = this.#pending.shift();
      if (request === undefined) {
        // A server that rejects a connection sends an error without a request.
        if (reply.kind !== "error") this.#problem(`client ${this.#id} got an unrequested reply`);
        continue;
      }
      this.#answers++;
      request.answered(reply);
    }
    if (this.#pending.length === 0 && this.#connection !== null) this.#later(() => this.#next());
  }

  #startTimeout(): void {
    const generation = this.#generation;
    const answers = this.#answers;
    this.#scheduler.after(TIMEOUT_MS, () => {
      const isStuck = answers === this.#answers && this.#pending.length > 0;
      if (generation !== this.#generation || !isStuck) return;
      this.#connection?.stream.resetByClient();
      this.#disconnected();
    });
  }

  /** Checks that an append gets its reply soon after the node has applied it, and not only a timeout. */
  #expectAnswer({ node }: OpenConnection): void {
    const generation = this.#generation;
    const waiting = this.#pending.find(({ token }) => token !== undefined);
    const token = waiting?.token;
    if (token === undefined) return;
    const isOverdue = (): boolean =>
      generation === this.#generation &&
      this.#pending.includes(waiting!) &&
      node.isUp &&
      !node.isPaused &&
      tokensOn(node, token.key).includes(token.text);
    this.#scheduler.after(ANSWER_WITHIN_MS, () => {
      if (!isOverdue()) {
        if (generation === this.#generation && this.#pending.includes(waiting!))
          this.#expectAnswer({ node } as OpenConnection);
        return;
      }
      this.#scheduler.after(ANSWER_WITHIN_MS, () => {
        if (isOverdue())
          this.#problem(
            `client ${this.#id} gets no reply to ${token.text}, which its node has applied`,
          );
      });
    });
  }

  // ---- requests -------------------------------------------------------------------------------------------------

  /** Selects the connection's consistency level. */
  #choose(mode: ReadMode): Request {
    return {
      words: ["FERRITE.CONSISTENCY", mode],
      answered: (reply) => {
        if (reply.kind === "text" && reply.text === "OK") return;
        this.#trace(`client ${this.#id} can not choose ${mode}: ${JSON.stringify(reply)}`);
        if (reply.kind !== "error") this.#problem(`client ${this.#id}: ${mode} was not chosen`);
        this.#connection?.stream.resetByClient();
        this.#disconnected();
      },
      lost: () => {},
    };
  }

  #writeRequest(connection: OpenConnection, listKey: string): Request {
    const kind = this.#prng.between(0, 10);
    if (kind === 0) return this.#increment(connection);
    if (kind === 1) return this.#set(connection);
    if (kind === 2) return this.#add(connection);
    return this.#append(connection, listKey);
  }

  #readRequest(connection: OpenConnection, listKey: string): Request {
    const kind = this.#prng.between(0, 10);
    if (kind === 0) return this.#readCounter(connection);
    if (kind === 1) return this.#readRegister(connection);
    if (kind === 2) return this.#readSet(connection);
    return this.#readList(connection, listKey);
  }

  #begin<Input>(
    connection: OpenConnection,
    key: string,
    input: Input,
  ): RecordedOperation<Input, never> {
    return {
      client: this.#id,
      connection: connection.number,
      // A successful read replaces this with its actual level.
      mode: "local",
      isAbandoned: false,
      key,
      startMs: this.#scheduler.nowMs,
      endMs: Infinity,
      outcome: "unknown",
      input,
      output: null,
    };
  }

  /** Builds a request that records its outcome in `operation`. */
  #follow<Output>(
    operation: RecordedOperation<{ readonly kind: string }, Output>,
    words: readonly string[],
    output: (reply: SimReply) => Output | null,
  ): Request {
    const isRead = operation.input.kind === "read" || operation.input.kind === "get";
    const promise = isRead ? this.#levels.beginRead(this.#connection!) : null;
    const end = (outcome: Outcome, why = ""): void => {
      operation.outcome = outcome;
      if (outcome !== "unknown") operation.endMs = this.#scheduler.nowMs;
      this.#trace(`client ${this.#id} ${words.join(" ")} ${outcome}${why}`);
    };
    return {
      words,
      answered: (reply) => {
        if (reply.kind === "error") {
          // The command is unavailable until all members are upgraded.
          if (reply.text.startsWith("REFUSED")) operation.isAbandoned = true;
          const isUnknown = reply.text.startsWith("UNKNOWNOUTCOME");
          end(isUnknown ? "unknown" : "fail", `: ${reply.text}`);
          return;
        }
        operation.output = output(reply);
        Object.assign(operation, promise?.());
        end("ok");
      },
      lost: (isSent) => {
        operation.isAbandoned = true;
        end(isSent ? "unknown" : "fail");
      },
    };
  }

  #token(): string {
    return `${this.#id}.${String(this.#tokens++).padStart(5, "0")};`.padStart(8, "0");
  }

  #append(connection: OpenConnection, key: string): Request {
    const element = this.#token();
    const operation = this.#begin(connection, key, { kind: "append", element } as const);
    this.#record.lists.push(operation);
    const type = GROWING_KEYS.get(key)!;
    const words = type.append(key, element);
    const request = this.#follow<{ length: number }>(operation, words, (reply) => {
      const length = type.lengthIn(reply, element);
      return length === null ? null : { length };
    });
    return { ...request, token: { key, text: element } };
  }

  #readList(connection: OpenConnection, key: string): Request {
    const operation = this.#begin(connection, key, { kind: "read" } as const);
    this.#record.lists.push(operation);
    const type = GROWING_KEYS.get(key)!;
    return this.#follow<{ elements: readonly string[] }>(operation, type.read(key), (reply) => {
      const flaw = type.flawIn(reply);
      if (flaw !== null) this.#problem(`${key}: ${flaw}`);
      return { elements: type.tokensIn(reply) };
    });
  }

  #add(connection: OpenConnection): Request {
    const element = this.#token();
    const operation = this.#begin(connection, SET_KEY, { kind: "add", element } as const);
    this.#record.sets.push(operation);
    return this.#follow<{ elements: readonly string[] }>(
      operation,
      ["SADD", SET_KEY, element],
      (reply) => {
        const isNew = reply.kind === "integer" && reply.value === 1;
        if (!isNew) this.#problem(`set ${SET_KEY}: ${element} existed before it was added`);
        return null;
      },
    );
  }

  #readSet(connection: OpenConnection): Request {
    const operation = this.#begin(connection, SET_KEY, { kind: "read" } as const);
    this.#record.sets.push(operation);
    return this.#follow<{ elements: readonly string[] }>(
      operation,
      ["SMEMBERS", SET_KEY],
      (reply) => ({ elements: itemsOf(reply).map(textOf) }),
    );
  }

  #set(connection: OpenConnection): Request {
    const key = this.#prng.pick(REGISTER_KEYS);
    const value = `${this.#id}:${this.#tokens++}`;
    const operation = this.#begin(connection, key, { kind: "set", value } as const);
    this.#record.registers.push(operation);
    return this.#follow<{ value: null }>(operation, ["SET", key, value], () => ({ value: null }));
  }

  #readRegister(connection: OpenConnection): Request {
    const key = this.#prng.pick(REGISTER_KEYS);
    const operation = this.#begin(connection, key, { kind: "get" } as const);
    this.#record.registers.push(operation);
    return this.#follow<{ value: string | null }>(operation, ["GET", key], (reply) => {
      return { value: reply.kind === "bulk" ? reply.text : null };
    });
  }

  #increment(connection: OpenConnection): Request {
    const key = this.#prng.pick(COUNTER_KEYS);
    const operation = this.#begin(connection, key, { kind: "increment" } as const);
    this.#record.counters.push(operation);
    return this.#follow<{ value: number }>(operation, COUNTERS.get(key)!.increment, (reply) => {
      return { value: reply.kind === "integer" ? reply.value : -1 };
    });
  }

  #readCounter(connection: OpenConnection): Request {
    const key = this.#prng.pick(COUNTER_KEYS);
    const operation = this.#begin(connection, key, { kind: "read" } as const);
    this.#record.counters.push(operation);
    return this.#follow<{ value: number }>(operation, COUNTERS.get(key)!.read, (reply) => {
      return { value: Number(textOf(reply)) };
    });
  }
}

/** The tokens of an append-only key in this node's state. */
export function tokensOn(node: SimNode, key: string): readonly string[] {
  const type = GROWING_KEYS.get(key)!;
  return type.tokensIn(askNode(node, type.read(key)));
}
