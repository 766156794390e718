/**
 * The client workload during a slot move. It checks that keys are linearizable, searches are complete, fencing tokens
 * increase and expired keys stay expired.
 */
import {
  Argv,
  ChunkPool,
  createCommandTable,
  joinSlots,
  queryAllShards,
  readCommandRecord,
  RespReply,
  shardPart,
  slotOf,
  type ReadCommand,
  type ShardService,
  type SlotRanges,
} from "@ferrite/node/simulation";
import { groupByKey, type Operation } from "../../checkers/history.ts";
import { checkLinearizable, type Model } from "../../checkers/linearizability.ts";
import { Violation } from "../invariants/observer.ts";
import { commandBytes } from "../world/command-bytes.ts";
import { ReplyReader, type SimReply } from "../world/edge/reply-reader.ts";
import type { SimNode } from "../world/sim-node.ts";
import { ClusterClient, type Answer } from "./cluster-client.ts";
import { LargeValues } from "./large-values.ts";
import type { SimShards } from "./sim-shards.ts";

/** The stored keys together fill more than one batch. */
const STORED_KEYS = 16;
const STORED_BYTES = 20_000;
const EXPIRING_KEYS = 60;
const EXPIRY_STEP_MS = 4;
const WRITERS = 3;

/** APPEND with its token, GET or GETDEL; the output is the reply as text. */
type Input = readonly [command: string, token?: string];

const TEXT: Model<string, Input, string> = {
  initial: "",
  step: (state, [command, token = ""], output) => {
    const next = command === "GETDEL" ? "" : state + token;
    const expected = command === "APPEND" ? String(next.length) : state;
    return output === null || output === expected ? next : null;
  },
  describe: (state) => state,
};

const table = createCommandTable();

export class MoveWorkload {
  /** The slots of the keys. */
  readonly slots: SlotRanges;
  readonly #shards: SimShards;
  readonly #tags: readonly string[];
  readonly #large: LargeValues;
  readonly #history: Operation<Input, string>[] = [];
  #running = 0;
  #isStopped = false;
  #searches = 0;
  #expiringSinceMs = 0;
  /** Upper bound on the number of expiring keys that may still exist. */
  #aliveMax = EXPIRING_KEYS;

  /** `tags` are hash tags whose slots will move. */
  constructor(shards: SimShards, tags: readonly string[]) {
    this.#shards = shards;
    this.#tags = tags;
    this.#large = new LargeValues(shards, tags[0]);
    this.slots = joinSlots(
      ...tags.map((tag): SlotRanges => [[slotOf(Buffer.from(tag)), slotOf(Buffer.from(tag))]]),
    );
  }

  #keys(kind: string, count: number): string[] {
    return Array.from(
      { length: count },
      (_, index) => `${kind}:{${this.#tags[index % this.#tags.length]}}${index}`,
    );
  }

  store(): void {
    const client = new ClusterClient(this.#shards);
    for (const key of this.#keys("stored", STORED_KEYS))
      client.ask("SET", key, key.padEnd(STORED_BYTES, "x"));
    // Every change advances a shard's fencing tokens, so these writes put the source's tokens far ahead of the target's.
    const pairs = this.#keys("counted", 1).flatMap((key) =>
      Array.from({ length: 2000 }, () => [key, ""]).flat(),
    );
    client.ask("MSET", ...pairs);
    this.#large.store();
  }

  start(): void {
    const { prng, groups } = this.#shards;
    for (let id = 0; id < WRITERS; id++) {
      const client = new ClusterClient(this.#shards);
      this.#repeat((next) => {
        const command = prng.pick(["APPEND", "APPEND", "GET", "GETDEL"]);
        this.#record(client, prng.pick(this.#keys("text", 4)), command, next);
      });
    }
    this.#repeat((next) => this.#large.change(next));
    this.#takeLocks();
    this.#watchExpiry();
    this.#repeat((next) => this.#search(prng.pick(prng.pick(groups).nodes), next));
  }

  /** Clients are busy while a move is near its handover, and slow down in a long outage. */
  #repeat(act: (next: () => void) => void): void {
    const { scheduler, prng } = this.#shards;
    const startMs = scheduler.nowMs;
    const next = (): void => {
      const pauseMs = prng.next() * (scheduler.nowMs - startMs < 200 ? 2 : 40);
      if (this.#isStopped) this.#running--;
      else scheduler.after(0.01 + pauseMs, () => act(next));
    };
    this.#running++;
    next();
  }

  #record(
    client: ClusterClient,
    key: string,
    command: string,
    done: (answer: Answer) => void,
  ): void {
    const { scheduler } = this.#shards;
    const startMs = scheduler.nowMs;
    const input: Input =
      command === "APPEND" ? [command, `${this.#history.length}.${startMs};`] : [command];
    client.send([command, key, ...(input.slice(1) as string[])], (answer) => {
      const { outcome } = answer;
      const output = answer.outcome === "ok" ? textOf(answer.reply) : null;
      const endMs = outcome === "unknown" ? Infinity : scheduler.nowMs;
      if (outcome === "ok" || command !== "GET") {
        this.#history.push({
          client: 0,
          connection: 0,
          key,
          input,
          output,
          outcome,
          startMs,
          endMs,
        });
      }
      done(answer);
    });
  }

  #takeLocks(): void {
    const client = new ClusterClient(this.#shards);
    let highest = 0;
    this.#repeat((next) =>
      client.send(["LOCK", this.#keys("lock", 1)[0], "owner", "600000", "FENCING"], (answer) => {
        const token = answer.outcome === "ok" ? Number(textOf(answer.reply)) : null;
        if (token !== null && token <= highest)
          throw new Violation("fencing", `token ${token} came after ${highest}`);
        highest = token ?? highest;
        next();
      }),
    );
  }

  /** Creates keys that expire one by one, and checks that none reappears. */
  #watchExpiry(): void {
    const client = new ClusterClient(this.#shards);
    const keys = this.#keys("expiring", EXPIRING_KEYS).map(
      (_, index) => `expiring:{${this.#tags[0]}}${index}`,
    );
    const script = `for i, key in ipairs(KEYS) do redis.call('SET', key, 'v', 'PX', ${EXPIRY_STEP_MS} * i) end`;
    // The client routes by the second word, which therefore has the hash tag too.
    client.ask("EVAL", `${script} --{${this.#tags[0]}}`, String(keys.length), ...keys);
    this.#expiringSinceMs = this.#shards.scheduler.nowMs;
    this.#repeat((next) => {
      const aliveMax = this.#aliveMax;
      client.send(["EXISTS", ...keys], (answer) => {
        const count = answer.outcome === "ok" ? Number(textOf(answer.reply)) : aliveMax;
        if (count > aliveMax) throw new Violation("expiry", "an expired key has come back");
        this.#aliveMax = Math.min(this.#aliveMax, count);
        next();
      });
    });
  }

  /** The source has committed the entry that gives the slots away. It was logged at `loggedAtMs`. */
  slotsWereGiven(loggedAtMs: number): void {
    const expired = Math.floor((loggedAtMs - this.#expiringSinceMs) / EXPIRY_STEP_MS) - 1;
    this.#aliveMax = Math.min(this.#aliveMax, Math.max(EXPIRING_KEYS - expired, 0));
  }

  /**
   * Each shard's part of a search result is what KEYS finds there, because KEYS, FT.SEARCH and the semantic cache all skip the keys
   * that a move hides.
   */
  static serveSearches(node: SimNode, service: ShardService): void {
    const replica = node.replica!;
    service.calls.serve("keys", (_body, reply) =>
      replica.confirmRead((errorText) => {
        if (errorText !== null) return reply({ ok: false, errorText, isSent: true });
        const request = commandBytes("KEYS", "stored:*");
        const argv = new Argv();
        readCommandRecord(request, 0, request.length, argv);
        const output = new RespReply(new ChunkPool());
        replica.runRead(table.lookup(argv) as ReadCommand, argv, output);
        const [found] = new ReplyReader().push(output.takePending());
        if (found.kind === "error")
          return reply({ ok: false, errorText: found.text, isSent: true });
        return reply(
          shardPart(service.slots, found.kind === "list" ? found.items.map(textOf) : []),
        );
      }),
    );
  }

  #search(node: SimNode, next: () => void): void {
    const { scheduler, services } = this.#shards;
    const service = services.get(node)!;
    if (!node.isUp || node.isPaused || !service.isSharded) return next();
    let isOver = false;
    const end = (): void => {
      if (!isOver) next();
      isOver = true;
    };
    const { life } = node;
    const after = (delayMs: number, run: () => void): (() => void) => {
      scheduler.after(delayMs, () => node.life !== life || run());
      return () => undefined;
    };
    scheduler.after(500, end);
    const call = { kind: "keys", body: null, timeoutMs: 300 };
    return queryAllShards({ shards: service, after, retryMs: 300 }, call, (outcome) => {
      end();
      if (!outcome.ok) return;
      this.#searches++;
      const found = outcome.parts.flatMap(({ body }) => body as string[]).toSorted();
      if (String(found) === String(this.#keys("stored", STORED_KEYS).toSorted())) return;
      throw new Violation("complete searches", `${found.length} results for ${STORED_KEYS} keys`);
    });
  }

  /** Runs the final checks, once the cluster has healed. @throws Violation */
  finish(): void {
    this.#isStopped = true;
    this.#shards.until("the last requests", () => this.#running === 0);
    const client = new ClusterClient(this.#shards);
    for (const key of this.#keys("stored", STORED_KEYS)) {
      const isIntact = textOf(client.ask("GET", key)) === key.padEnd(STORED_BYTES, "x");
      if (!isIntact) throw new Violation("stored values", `${key} is lost or changed`);
    }
    this.#large.check();
    for (const key of this.#keys("text", 4)) {
      let isRead = false;
      const read = (): void =>
        this.#record(client, key, "GET", ({ outcome }) =>
          outcome === "ok" ? void (isRead = true) : read(),
        );
      read();
      this.#shards.until("a last read", () => isRead);
    }
    for (const [key, operations] of groupByKey(this.#history)) {
      const { kind } = checkLinearizable(operations, TEXT);
      if (kind !== "linearizable") throw new Violation(`linearizability of ${key}`, kind);
    }
    if (this.#searches === 0) throw new Violation("liveness", "no search has succeeded");
  }
}

function textOf(reply: SimReply): string {
  if (reply.kind === "integer") return String(reply.value);
  return reply.kind === "list" ? "" : (reply.text ?? "");
}
