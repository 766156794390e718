/** The client of a scenario. It appends tokens to one key and reads them, on the node that the script chooses. */
import {
  Argv,
  ChunkPool,
  RespReply,
  createCommandTable,
  readCommandRecord,
  type ReadCommand,
  type WriteClient,
} from "@ferrite/node/simulation";
import { History, TOKEN_LENGTH, splitTokens, type AppendRecord } from "../../oracle/history.ts";
import { ReplyReader, type SimReply } from "../../world/edge/reply-reader.ts";
import { textOf } from "../../world/growing-keys.ts";
import type { Prng } from "../../world/prng.ts";
import type { Scheduler } from "../../world/scheduler.ts";
import { commandBytes } from "../../world/sim-client.ts";
import type { SimNode } from "../../world/sim-node.ts";

export const STAGE_KEY = "a";

class OneWrite implements WriteClient {
  readonly #append: AppendRecord;
  readonly #nowMs: () => number;
  readonly #reply: RespReply;

  constructor(append: AppendRecord, pool: ChunkPool, nowMs: () => number) {
    this.#append = append;
    this.#nowMs = nowMs;
    this.#reply = new RespReply(pool);
  }

  replyForWrite(): RespReply {
    return this.#reply;
  }

  writeApplied(): void {
    const answer = this.#reply.takePending().toString("latin1");
    this.#end(answer.startsWith("-") ? "failed" : "applied");
  }

  writeFailed(errorText: string): void {
    this.#end(errorText.startsWith("UNKNOWNOUTCOME") ? "unknown" : "failed");
  }

  #end(outcome: AppendRecord["outcome"]): void {
    this.#append.endMs = this.#nowMs();
    this.#append.outcome = outcome;
  }
}

/** The result of a linearizable read. */
export interface StageRead {
  /** Null while pending, false if refused. */
  outcome: readonly string[] | false | null;
}

/** A RESP connection, for scenarios with servers. */
export interface StageConnection {
  /** Sends the commands in one pipeline. The history requires each successful GET to be linearizable. */
  send(...commands: readonly (readonly string[])[]): void;
  readonly replies: readonly SimReply[];
  isAnswered(): boolean;
}

export class StageClient {
  readonly history: History = new History();
  readonly #scheduler: Scheduler;
  readonly #pool: ChunkPool = new ChunkPool();
  readonly #table = createCommandTable();
  readonly #open: Map<AppendRecord, SimNode> = new Map();
  #tokens = 0;

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  get isIdle(): boolean {
    return [...this.#open.keys()].every((append) => append.endMs !== Infinity);
  }

  /** Starts a write. The returned record receives its outcome. */
  write(node: SimNode): AppendRecord {
    const token = `0.${String(this.#tokens++).padStart(TOKEN_LENGTH - 3, "0")};`;
    const append: AppendRecord = {
      client: 0,
      key: STAGE_KEY,
      token,
      startMs: this.#scheduler.nowMs,
      endMs: Infinity,
      outcome: "unknown",
    };
    this.history.appends.push(append);
    this.#submit(node, append, commandBytes("APPEND", STAGE_KEY, token));
    return append;
  }

  /** Starts a write of a large value to a separate key, outside the history. */
  writeLarge(node: SimNode, valueBytes: number, number: number): AppendRecord {
    const append: AppendRecord = {
      client: 0,
      key: `large${number}`,
      token: "",
      startMs: this.#scheduler.nowMs,
      endMs: Infinity,
      outcome: "unknown",
    };
    this.#submit(node, append, commandBytes("SET", append.key, "x".repeat(valueBytes)));
    return append;
  }

  #submit(node: SimNode, append: AppendRecord, bytes: Buffer): void {
    const client = new OneWrite(append, this.#pool, () => this.#scheduler.nowMs);
    this.#open.set(append, node);
    const error = node.replica!.submit(bytes, 0, bytes.length, client, 0);
    if (error !== null) client.writeFailed(error);
  }

  /** Stops waiting for the dead node's pending writes. Their outcome stays unknown. */
  nodeDied(node: SimNode): void {
    for (const [append, at] of this.#open) {
      if (at === node) this.#open.delete(append);
    }
  }

  /** Begins a linearizable read. */
  read(node: SimNode): StageRead {
    const read: StageRead = { outcome: null };
    const startMs = this.#scheduler.nowMs;
    node.replica!.confirmRead((error) => {
      read.outcome = error === null ? this.#record(node, startMs) : false;
    });
    return read;
  }

  connect(node: SimNode, prng: Prng): StageConnection {
    const reader = new ReplyReader();
    const sent: { readonly name: string; readonly startMs: number }[] = [];
    const replies: SimReply[] = [];
    const onData = (bytes: Buffer): void => {
      for (const reply of reader.push(bytes)) {
        const { name, startMs } = sent[replies.length];
        replies.push(reply);
        if (name === "GET" && reply.kind !== "error")
          this.#record(node, startMs, splitTokens(textOf(reply)));
      }
    };
    const stream = node.connect({ onData, onClosed: () => undefined }, prng)!;
    return {
      replies,
      isAnswered: () => replies.length === sent.length,
      send: (...commands) => {
        sent.push(...commands.map(([name]) => ({ name, startMs: this.#scheduler.nowMs })));
        stream.send(Buffer.concat(commands.map((words) => commandBytes(...words))));
      },
    };
  }

  /** Records a linearizable read, which by default has seen the node's current state. */
  #record(node: SimNode, startMs: number, tokens = this.#tokensOf(node)): readonly string[] {
    const { reads } = this.history;
    reads.push({
      client: 0,
      node: node.member.name,
      connection: reads.length,
      key: STAGE_KEY,
      mode: "linearizable",
      startMs,
      endMs: this.#scheduler.nowMs,
      tokens,
      ownAcknowledged: [],
    });
    return tokens;
  }

  /** Reads locally in this step if the node claims to hold a lease. */
  readByLease(node: SimNode): void {
    if (node.replica?.mayReadNow("lease", 0) !== true) return;
    this.#record(node, this.#scheduler.nowMs);
  }

  #tokensOf(node: SimNode): string[] {
    const bytes = commandBytes("GET", STAGE_KEY);
    const argv = new Argv();
    readCommandRecord(bytes, 0, bytes.length, argv);
    const reply = new RespReply(this.#pool);
    node.replica!.runRead(this.#table.lookup(argv) as ReadCommand, argv, reply);
    const answer = reply.takePending().toString("latin1");
    return splitTokens(answer.startsWith("$-1") ? "" : answer.slice(answer.indexOf("\n") + 1, -2));
  }
}
