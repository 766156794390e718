/**
 * Clients that append tokens as ACL users while their node accepts them, as a real server would. The history records
 * each reply, and the log shows where each token took effect.
 */
import { ChunkPool, RespReply, type WriteClient } from "@ferrite/node/simulation";
import { splitTokens, TOKEN_LENGTH, type AppendRecord, type History } from "../oracle/history.ts";
import type { UsersOracle } from "../oracle/users-oracle.ts";
import type { Prng } from "./prng.ts";
import type { Scheduler } from "./scheduler.ts";
import { commandBytes } from "./sim-client.ts";
import type { SimNode } from "./sim-node.ts";
import { USER_KEYS } from "./user-admin.ts";

const PAUSE_MS_MAX = 400;
const PIPELINE_MAX = 3;
/** Interval of the check that no node accepts a deleted user. */
const POLL_MS = 20;

export class UserWriters {
  readonly #nodes: readonly SimNode[];
  readonly #scheduler: Scheduler;
  readonly #prng: Prng;
  readonly #history: History;
  readonly #oracle: UsersOracle;
  readonly #trace: (line: string) => void;
  readonly #allInContact: () => boolean;
  readonly #pool: ChunkPool = new ChunkPool();
  readonly #reply: RespReply = new RespReply(this.#pool);
  readonly #userOfToken: Map<string, number> = new Map();
  /** Each key's length as of `#seenIndex`. */
  readonly #seenBytes: Map<string, number> = new Map();
  #seenIndex = 0;
  #tokens = 0;
  #stopped = false;

  constructor(options: {
    readonly nodes: readonly SimNode[];
    readonly scheduler: Scheduler;
    readonly prng: Prng;
    readonly history: History;
    readonly oracle: UsersOracle;
    readonly trace: (line: string) => void;
    readonly allInContact: () => boolean;
  }) {
    this.#nodes = options.nodes;
    this.#scheduler = options.scheduler;
    this.#prng = options.prng;
    this.#history = options.history;
    this.#oracle = options.oracle;
    this.#trace = options.trace;
    this.#allInContact = options.allInContact;
  }

  start(): void {
    this.#write();
    this.#checkLater();
  }

  stop(): void {
    this.#stopped = true;
  }

  /** Writes as this user on most nodes that still accept it, to race with a change to the user. */
  rush(name: string): void {
    for (const node of this.#nodes) {
      const user = node.replica?.access.users().get(name);
      if (user === undefined || !this.#prng.chance(0.7)) continue;
      if (node.acceptedUsers().includes(user.id)) this.#append(node, user.id);
    }
  }

  /** Called when a node has applied `index`. Tokens that are new in its state took effect at that index. */
  applied(node: SimNode, index: number): void {
    if (index <= this.#seenIndex) return;
    this.#seenIndex = index;
    for (const key of USER_KEYS) {
      const seen = this.#seenBytes.get(key) ?? 0;
      const added = node.valueFrom(key, seen);
      if (added.length === 0) continue;
      this.#seenBytes.set(key, seen + added.length);
      for (const token of splitTokens(added)) {
        const userId = this.#userOfToken.get(token);
        if (userId !== undefined) this.#oracle.wrote(userId, token, index);
      }
    }
  }

  #write(): void {
    this.#scheduler.after(this.#prng.next() * PAUSE_MS_MAX, () => {
      if (this.#stopped) return;
      const node = this.#prng.pick(this.#nodes);
      const accepted = node.isUp && !node.isPaused ? node.acceptedUsers() : [];
      if (accepted.length > 0) this.#append(node, this.#prng.pick(accepted));
      this.#write();
    });
  }

  #checkLater(): void {
    this.#scheduler.after(POLL_MS, () => {
      this.#oracle.check({
        nowMs: this.#scheduler.nowMs,
        nodes: this.#nodes,
        allInContact: this.#allInContact(),
      });
      if (!this.#stopped) this.#checkLater();
    });
  }

  #append(node: SimNode, userId: number): void {
    const count = this.#prng.between(1, PIPELINE_MAX + 1);
    for (let position = 0; position < count; position++) {
      const token = `u${String(this.#tokens++).padStart(TOKEN_LENGTH - 2, "0")};`;
      const append: AppendRecord = {
        client: -1 - userId,
        key: this.#prng.pick(USER_KEYS),
        token,
        startMs: this.#scheduler.nowMs,
        endMs: Infinity,
        outcome: "unknown",
      };
      this.#history.appends.push(append);
      this.#userOfToken.set(token, userId);
      const bytes = commandBytes("APPEND", append.key, token);
      const refusal = node.replica!.submit(bytes, 0, bytes.length, this.#client(append), userId);
      if (refusal !== null) append.outcome = "failed";
    }
  }

  #client(append: AppendRecord): WriteClient {
    const end = (outcome: AppendRecord["outcome"]): void => {
      append.endMs = this.#scheduler.nowMs;
      append.outcome = outcome;
      this.#trace(`user ${-1 - append.client} ${append.token} ${outcome}`);
    };
    return {
      replyForWrite: () => this.#reply,
      writeApplied: () => {
        const answer = this.#reply.takePending();
        const text = answer.toString("latin1");
        this.#pool.release(answer);
        end(text.startsWith(":") ? "applied" : "failed");
      },
      writeFailed: (errorText) =>
        end(errorText.startsWith("UNKNOWNOUTCOME") ? "unknown" : "failed"),
    };
  }
}
