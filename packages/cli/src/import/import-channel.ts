/**
 * Writes to the cluster with FERRITE.IMPORT, which applies each request exactly once, however often it is sent. While
 * the channel is open, the cluster removes no expired key that it has written.
 */
import { randomUUID } from "node:crypto";
import { ALL_SLOTS, slotOf } from "@ferrite/node/slots";
import { refused, type Requester } from "../connection/node-session.ts";
import { RespError, type Word, type RespValue } from "../connection/resp-value.ts";
import { CliError } from "../errors.ts";
import { pause, untilStopped } from "../stop-signal.ts";
import type { Cluster } from "./cluster-topology.ts";
import { refusedKey, type Request } from "./key-request.ts";
import { toBytes, type DatabaseKey } from "./keys.ts";
import { ownerOf, REDIRECT_DELAY_MS } from "./sessions.ts";

/** A slot is paused for a moment while it moves. */
const REDIRECTS_MAX = 1200;
/** As many as the cluster has for each import. */
const LANES = 8;
/** The cluster ends an import that is silent for 15 minutes, and a new shard must learn of it soon. */
const RENEW_INTERVAL_MS = 5000;
const RATE_RETRY_MS = 100;
const END_TIMEOUT_MS = 5000;
/** A request is closed at the first transaction boundary after this size. */
const REQUEST_WORDS = 20_000;
const REQUEST_BYTES: number = 4 * 1024 * 1024;
/** A larger transaction is split. */
export const TRANSACTION_WORDS_MAX = 500_000;
const TRANSACTION_BYTES_MAX: number = 32 * 1024 * 1024;
/** The cluster is paused for a slot, or has given it away. */
const NOT_SERVED = "CLUSTERDOWN Hash slot not served";
/** These errors would also meet every other write. */
const FATAL = /^(?:NOPERM|OOM|READONLY|ERR the import has ended)/;

export interface Write {
  readonly database: number;
  readonly words: readonly Word[];
  /** One of its keys, which all have the same slot. */
  readonly key: Uint8Array;
  /** Adjacent writes with the same number are applied atomically. */
  readonly unit: number;
  /** The arguments of FERRITE.IMPORT IF. The write is skipped without an error unless that holds. */
  readonly condition?: readonly Word[] | undefined;
}

export interface WriteHooks<W> {
  /** It is asked before every attempt, in the order of the writes. */
  isWanted?(write: W): boolean;
  refused(write: W, errorText: string): void;
}

/** Where keys are written: the channel, or the private state of a dry run. */
export interface Target extends Pick<ImportChannel, "apply" | "run"> {
  readonly cluster: Cluster | null;
}

export class ImportChannel {
  readonly cluster: Cluster;
  /** Rejects if the import could not be kept alive. */
  readonly failure: Promise<never>;
  readonly #id: string;
  readonly #opening: "BEGIN" | "UNDO";
  readonly #begun = new Map<Requester, Promise<unknown>>();
  readonly #freeLanes = Array.from({ length: LANES }, (_, lane) => lane);
  readonly #laneWaiters: ((lane: number) => void)[] = [];
  readonly #closed = new AbortController();
  #sequence = 0;

  private constructor(cluster: Cluster, undoId: string | undefined) {
    this.#id = undoId ?? randomUUID();
    this.#opening = undoId === undefined ? "BEGIN" : "UNDO";
    this.cluster = cluster;
    this.failure = this.#keepAlive();
    // Every later write fails in the same way, so a caller need not wait for this.
    this.failure.catch(() => undefined);
  }

  /** The caller must close the result. @throws CliError */
  static async open(cluster: Cluster, undoId?: string): Promise<ImportChannel> {
    const channel = new ImportChannel(cluster, undoId);
    try {
      await channel.#renew();
      return channel;
    } catch (error) {
      await channel.close();
      throw error;
    }
  }

  /** Applies the writes in their order. Calls may overlap if their writes are independent. @throws CliError */
  async apply<W extends Write>(writes: readonly W[], hooks: WriteHooks<W>): Promise<void> {
    const { cluster } = this;
    const { topology } = cluster;
    for (const request of requestsOf(writes)) {
      let left: readonly W[] = request;
      for (let redirects = 0; left.length > 0; redirects++) {
        if (redirects > REDIRECTS_MAX) {
          throw new CliError("refused", "no shard serves a key; see `ferrite shard list`");
        }
        if (redirects > 0) await pause(REDIRECT_DELAY_MS).then(() => topology.refresh());
        const byShard = Map.groupBy(left, ({ key }) =>
          ownerOf(topology, topology.kind === "server" ? 0 : slotOf(key)),
        );
        const applied = Array.from(byShard, ([primary, own]) =>
          this.#applyAt(cluster.shard(primary), own, hooks),
        );
        left = (await Promise.all(applied)).flat();
      }
    }
  }

  /** Runs an idempotent command without keys. Returns its error, or null. @throws CliError "unreachable" */
  async run(words: Request): Promise<string | null> {
    const [reply] = await this.cluster.first.ask([words]);
    return reply instanceof RespError ? reply.text : null;
  }

  /** @throws CliError */
  remove(keys: readonly DatabaseKey[]): Promise<void> {
    const writes = keys.map(({ database, name }, unit) => {
      const key = toBytes(name);
      return { database, words: ["UNLINK", key], key, unit };
    });
    return this.apply(writes, {
      refused({ key }, text) {
        throw refusedKey(key, text);
      },
    });
  }

  /** The selected keys of the cluster, including the expired ones that it keeps for the import. @throws CliError */
  async *scan(): AsyncGenerator<readonly DatabaseKey[]> {
    for await (const { database, names } of this.cluster.scan(ALL_SLOTS, [
      "FERRITE.IMPORT",
      "SCAN",
    ]))
      yield names.map((name) => ({ database, name }));
  }

  /**
   * Lets the cluster remove expired keys again. Resolves with the number of keys that it has evicted during the import.
   * A shard that cannot be reached ends the import by itself later.
   */
  async close(): Promise<number> {
    this.#closed.abort();
    const ends = Array.from(this.#begun.keys(), (shard) =>
      untilStopped(
        shard.askOne("FERRITE.IMPORT", "END", this.#id),
        AbortSignal.timeout(END_TIMEOUT_MS),
      ),
    );
    this.#begun.clear();
    const outcomes = await Promise.allSettled(ends);
    return outcomes.reduce(
      (sum, one) => sum + (one.status === "fulfilled" ? Number(one.value) : 0),
      0,
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  async #keepAlive(): Promise<never> {
    const { signal } = this.#closed;
    for (;;) {
      await pause(RENEW_INTERVAL_MS, signal);
      if (signal.aborted) return new Promise(() => undefined);
      await this.cluster.topology.refresh();
      await this.#renew();
    }
  }

  async #renew(): Promise<void> {
    const shards = this.cluster.topology.primaries.map((primary) => this.cluster.shard(primary));
    for (const error of await Promise.all(shards.map((shard) => this.#send(shard, [])))) {
      if (error !== null && !error.startsWith("NOTAPPLIED")) throw refused(new RespError(error));
    }
  }

  /** Returns the writes that are left because the shard does not serve a slot. */
  async #applyAt<W extends Write>(
    shard: Requester,
    writes: readonly W[],
    hooks: WriteHooks<W>,
  ): Promise<readonly W[]> {
    for (let left = writes; ;) {
      left = left.filter((write) => hooks.isWanted?.(write) ?? true);
      if (left.length === 0) return [];
      const { words, positions } = encodeWrites(left);
      const error = await this.#send(shard, words);
      if (error === null) return [];
      // An earlier attempt was refused, and its reply was lost.
      if (error.startsWith("NOTAPPLIED")) continue;
      if (FATAL.test(error)) throw refused(new RespError(error));
      const failures = failuresOf(error);
      if (failures === null && left.length > 1) {
        // The request was stopped as a whole, as for too much work, so its halves are tried.
        const middle = middleOf(left);
        const rest = await this.#applyAt(shard, left.slice(0, middle), hooks);
        left = left.slice(middle);
        if (rest.length > 0) return [...rest, ...left];
        continue;
      }
      if (failures?.some(([, text]) => text === NOT_SERVED) === true) return left;
      const failed = new Set<W>();
      for (const [at, text] of failures ?? [[positions.length - 1, error] as const]) {
        const write = positions[at];
        if (write === null) throw refused(new RespError(text));
        failed.add(write);
        hooks.refused(write, text);
      }
      left = left.filter((write) => !failed.has(write));
    }
  }

  /** Returns the error reply, or null. */
  async #send(shard: Requester, words: readonly Word[]): Promise<string | null> {
    if (this.#closed.signal.aborted) throw new CliError("interrupted", "the import has ended");
    if (!this.#begun.has(shard)) this.#begun.set(shard, this.#begin(shard));
    await this.#begun.get(shard);
    const lane =
      this.#freeLanes.pop() ?? (await new Promise<number>((take) => this.#laneWaiters.push(take)));
    try {
      const head: Word[] = ["FERRITE.IMPORT", "APPLY", this.#id, `${lane}`, `${++this.#sequence}`];
      const reply = await this.#askWithinRate(shard, head.concat(words));
      return reply instanceof RespError ? reply.text : null;
    } finally {
      const waiter = this.#laneWaiters.shift();
      if (waiter === undefined) this.#freeLanes.push(lane);
      else waiter(lane);
    }
  }

  async #begin(shard: Requester): Promise<void> {
    const reply = await this.#askWithinRate(shard, ["FERRITE.IMPORT", this.#opening, this.#id]);
    if (reply instanceof RespError) throw refused(reply);
  }

  /** Every imported command counts towards the user's `ops-per-sec`, so the import slows down to that rate. */
  async #askWithinRate(shard: Requester, request: Request): Promise<RespValue> {
    const { signal } = this.#closed;
    for (;;) {
      const [reply] = await shard.ask([request]);
      const isTooFast = reply instanceof RespError && reply.text.includes("(ops-per-sec)");
      if (!isTooFast || signal.aborted) return reply;
      await pause(RATE_RETRY_MS, signal);
    }
  }
}

export function bytesOf(words: readonly Word[]): number {
  return words.reduce((sum, { length }) => sum + length, 0);
}

function* requestsOf<W extends Write>(writes: readonly W[]): Generator<readonly W[]> {
  let first = 0;
  let words = 0;
  let bytes = 0;
  for (const [at, write] of writes.entries()) {
    words += write.words.length + 1;
    bytes += bytesOf(write.words);
    const isFull =
      write.unit === writes[at - 1]?.unit
        ? words > TRANSACTION_WORDS_MAX + REQUEST_WORDS ||
          bytes > TRANSACTION_BYTES_MAX + REQUEST_BYTES
        : words > REQUEST_WORDS || bytes > REQUEST_BYTES;
    if (!isFull || at === first) continue;
    yield writes.slice(first, at);
    first = at;
    words = write.words.length + 1;
    bytes = bytesOf(write.words);
  }
  if (first < writes.length) yield writes.slice(first);
}

/** `positions` has the write of each command of the request, or null for a SELECT or a condition. */
function encodeWrites<W extends Write>(
  writes: readonly W[],
): { words: readonly Word[]; positions: readonly (W | null)[] } {
  const words: Word[] = [];
  const positions: (W | null)[] = [];
  let database = 0;
  for (const write of writes) {
    if (write.database !== database) {
      ({ database } = write);
      words.push("2", "SELECT", String(database));
      positions.push(null);
    }
    if (write.condition !== undefined) {
      words.push(String(2 + write.condition.length), "FERRITE.IMPORT", "IF", ...write.condition);
      positions.push(null);
    }
    words.push(String(write.words.length));
    for (const word of write.words) words.push(word);
    positions.push(write);
  }
  return { words, positions };
}

/** The commands that an error reply lists as failed, or null if it concerns the whole request. */
function failuresOf(error: string): readonly (readonly [at: number, text: string])[] | null {
  const list = /^REFUSED (\[.*\])/s.exec(error)?.[1];
  return list === undefined ? null : (JSON.parse(list) as [number, string][]);
}

/** The transaction boundary that is nearest to the middle, or the middle of a single transaction. */
function middleOf(writes: readonly Write[]): number {
  const middle = writes.length >> 1;
  const first = writes.findIndex(({ unit }) => unit === writes[middle].unit);
  const end = writes.findLastIndex(({ unit }) => unit === writes[middle].unit) + 1;
  if (first > 0) return first;
  return end < writes.length ? end : middle;
}
