/**
 * Follows a source that accepts no replicas. It copies all keys with SCAN, and then each key that a keyspace event names.
 * Events can be lost, and some writes have none, so only `verify` shows that the sides are equal.
 */
import type { Socket } from "node:net";
import { formatHostPort } from "@ferrite/node/config";
import {
  encodeCommands,
  itemsOf,
  respReader,
  type RespValue,
} from "../../connection/resp-value.ts";
import { CliError, unreachable } from "../../errors.ts";
import { inTurns, pause } from "../../stop-signal.ts";
import { compareAll, compareSome, type ComparisonReport } from "../compare/comparison.ts";
import { counted } from "../import-report.ts";
import { keyId, takeKeys, toBytes, KEYS_AT_ONCE, type DatabaseKey } from "../keys.ts";
import { readLibraries, removeOutdatedLibraries, writeLibraries } from "../libraries.ts";
import {
  accepted,
  OUTAGE_TIMEOUT_MS,
  readInfo,
  reconnecting,
  RETRY_DELAY_MS,
  type Address,
} from "../sessions.ts";
import { EVENTS, lostData, readSettings, whileUnchanged } from "../source/source-checks.ts";
import type { FollowerOptions } from "./follower.ts";
import { copyKeys } from "./key-copier.ts";
import { SNAPSHOT_SILENCE_MS } from "./replica-link.ts";
import type { PrimaryState } from "./source-links.ts";

/** With more changed keys, the importer forgets their names and compares all keys. */
export const CHANGED_KEYS_MAX = 1_000_000;
const COPY_INTERVAL_MS = 200;
/** Its confirmation follows all earlier events, so it is repeated to learn that they have arrived. */
const SUBSCRIBE = encodeCommands([["PSUBSCRIBE", "__key*__:*"]]);
const CHANNEL = /^__key(space|event)@(\d+)__:(.*)$/s;

/** Resolves when all events until now have arrived. @throws CliError, which is "unreachable" if the connection broke */
type Subscription = (() => Promise<void>) & { close(): void };

function subscribe(
  socket: Socket,
  where: string,
  onEvent: (key: DatabaseKey) => void,
): Subscription {
  const waiting: PromiseWithResolvers<RespValue>[] = [];
  const broken = new CliError("unreachable", `${where}: the connection for keyspace events broke`);
  const reader = respReader("latin1", (reply) => {
    const [kind, , channel, message] = itemsOf(reply) as readonly string[];
    if (kind !== "pmessage") return waiting.shift()?.resolve(reply);
    const [, form, database, rest] = CHANNEL.exec(channel) ?? [];
    const [name, event] = form === "space" ? [rest, message] : [message, rest];
    if (form !== undefined && event !== "keymiss") onEvent({ database: Number(database), name });
  });
  const read = async (): Promise<void> => {
    for await (const bytes of socket as AsyncIterable<Buffer>) reader.feed(bytes);
  };
  // However the connection ends, the caller opens a new one.
  const ended = Promise.allSettled([read()]);
  void ended.then(() => waiting.splice(0).forEach(({ reject }) => reject(broken)));
  const confirm = async (): Promise<void> => {
    if (socket.destroyed) throw broken;
    const confirmed = Promise.withResolvers<RespValue>();
    waiting.push(confirmed);
    socket.write(SUBSCRIBE);
    const timer = setTimeout(() => socket.destroy(), SNAPSHOT_SILENCE_MS);
    accepted({ where }, "PSUBSCRIBE", await confirmed.promise.finally(() => clearTimeout(timer)));
  };
  return Object.assign(confirm, { close: () => void socket.destroy() });
}

export class EventFollower {
  /** See `StreamFollower` for these members. */
  writeCount = 0;
  onSlipped: ((keys: readonly Buffer[]) => void) | null = null;
  readonly hasMigratingKeys = false;
  /** Rises whenever events may have been lost. */
  generation = 0;
  readonly #options: FollowerOptions;
  /** If false, the keys are copied once, without events. */
  readonly #follows: boolean;
  readonly #subscriptions = new Map<string, Subscription>();
  /** The run IDs and replication IDs of the servers whose keys were copied. */
  readonly #history = new Set<string | undefined>();
  readonly #changed = new Map<string, true>();
  readonly #stopped = new AbortController();
  #states: readonly PrimaryState[] = [];
  #verifiedGeneration = 0;
  /** One step runs at a time, so an older value never overwrites a newer one. */
  readonly #inTurn = inTurns();

  constructor(options: FollowerOptions, follows: boolean) {
    this.#options = options;
    this.#follows = follows;
  }

  get status(): string {
    return `${counted(this.#changed.size)} queued, ${this.#options.report.changed} changes copied`;
  }

  /** Copies all keys once. @throws CliError */
  async start(): Promise<void> {
    const { sides, report, status } = this.#options;
    const { source, cluster } = sides;
    for (const [database] of await source.sizes()) cluster.topology.requireDatabase(database);
    const copyAll = async (): Promise<void> => {
      for await (const { database, names } of source.scan()) {
        await this.#copy(
          names.map((name) => ({ database, name })),
          true,
        );
      }
    };
    status.show(() => `copying: ${counted(report.written)}, ${this.status}`);
    if (this.#follows) {
      const flags = (await readSettings(source.first)).get(EVENTS) ?? "AE";
      if (!flags.includes("A") || !/[KE]/.test(flags)) {
        const fix = `add "AE" to its ${EVENTS}`;
        throw new CliError("refused", `the source does not report every change: ${fix}`);
      }
      await this.#confirm();
    }
    await (this.#follows ? copyAll() : whileUnchanged(source, copyAll));
    await this.#copyDefinitions();
  }

  /** Works until `stop` is called. @throws CliError */
  async run(): Promise<void> {
    const { signal } = this.#stopped;
    while (this.#follows && !signal.aborted) {
      await this.catchUp();
      await pause(COPY_INTERVAL_MS, signal);
    }
  }

  stop(): void {
    this.#stopped.abort();
  }

  async stopChecking(): Promise<void> {
    this.stop();
    await this.#inTurn(() => Promise.resolve());
  }

  close(): void {
    this.stop();
    for (const subscription of this.#subscriptions.values()) subscription.close();
  }

  /** Copies the keys that events have named until now, and all that differ if events were lost. @throws CliError */
  catchUp(): Promise<readonly PrimaryState[]> {
    return this.#inTurn(async () => {
      await this.#confirm(true);
      if (this.#verifiedGeneration !== this.generation) await this.#repair(null, false);
      await this.#copyChanged();
      return this.#states;
    });
  }

  /**
   * Compares all keys, and copies those that differ. `report` receives the differences that remain. Unless the source `isPaused`,
   * these are only the ones that no copy can remove. @throws CliError
   */
  verify(report: ComparisonReport | null, isPaused: boolean): Promise<void> {
    return this.#inTurn(async () => {
      await this.#confirm(true);
      await this.#repair(report, isPaused);
      await this.#copyDefinitions();
    });
  }

  /** Why a write to the server may have gone unnoticed, after all of its events have arrived. */
  async drain(address: Address): Promise<string | null> {
    const confirmed = this.#subscriptions.get(formatHostPort(address))?.();
    return (await confirmed?.catch(unreachable))?.message ?? null;
  }

  async #repair(report: ComparisonReport | null, isPaused: boolean): Promise<void> {
    const { sides, ownKeys } = this.#options;
    this.#verifiedGeneration = this.generation;
    for await (const { compared, differences } of compareAll(sides)) {
      const stale = differences.filter((key) => key.kind !== "extra" || !ownKeys.has(key));
      const copied = await this.#copy(stale, false);
      const left = isPaused
        ? await compareSome(sides, differences)
        : differences.filter((key) => !copied.has(keyId(key)));
      if (report !== null) report.compared += compared;
      for (const difference of left) report?.add(difference);
      await this.#copyChanged();
    }
  }

  /** Keys that change meanwhile are not waited for, because a busy source never runs out of them. */
  async #copyChanged(): Promise<void> {
    for (let left = this.#changed.size; left > 0; left -= KEYS_AT_ONCE) {
      await this.#copy(takeKeys(this.#changed, KEYS_AT_ONCE), false);
    }
  }

  /** Returns the IDs of the keys that Ferrite has as the source had them. */
  async #copy(keys: readonly DatabaseKey[], isFirst: boolean): Promise<ReadonlySet<string>> {
    const { sides, ownKeys } = this.#options;
    const whole = new Set<string>();
    for (const [database, group] of Map.groupBy(keys, (key) => key.database)) {
      await copyKeys({ ...this.#options, source: sides.source.of(database), isFirst }, group, {
        // The values may come from a server that has lost its keys, which must not be copied as deletions.
        mayWrite: () => this.#confirm().then(() => true),
        copied(key, isLeftOut) {
          ownKeys.delete(key);
          if (!isLeftOut) whole.add(keyId(key));
        },
      });
    }
    return whole;
  }

  async #copyDefinitions(): Promise<void> {
    const { sides, channel, report, indexes } = this.#options;
    const codes = await readLibraries(sides.source.first, report);
    await removeOutdatedLibraries(channel, codes, report);
    await writeLibraries(channel, codes, this.#options);
    await indexes?.copy();
  }

  /** Waits until all events until now have arrived, or until every primary has a new subscription. @throws CliError */
  async #confirm(readsTopology = false): Promise<void> {
    const { sides, status } = this.#options;
    const endMs = performance.now() + OUTAGE_TIMEOUT_MS;
    for (let attempts = 0; this.#follows; attempts++) {
      const { layout } = sides.source.topology;
      const problem = await this.#subscribeAll(readsTopology || attempts > 0).catch(unreachable);
      if (problem !== undefined || sides.source.topology.layout !== layout) this.generation++;
      if (problem === undefined) return;
      if (performance.now() > endMs) throw problem;
      if (attempts === 0) status.notify(`${problem.message}; all keys will be compared again`);
      else await pause(RETRY_DELAY_MS);
    }
  }

  async #subscribeAll(readsTopology: boolean): Promise<void> {
    const { source } = this.#options.sides;
    if (readsTopology) await source.topology.refresh();
    const isFirst = this.#history.size === 0;
    const states: PrimaryState[] = [];
    for (const primary of source.topology.primaries) {
      const where = formatHostPort(primary);
      const isNew = !this.#subscriptions.has(where);
      if (isNew) {
        const socket = (await source.topology.connect(primary)).handOver();
        this.#subscriptions.set(where, subscribe(socket, where, this.#takeEvent));
      }
      const subscription = this.#subscriptions.get(where)!;
      try {
        await subscription();
        if (!isNew && !readsTopology) continue;
        const facts = await reconnecting(() => readInfo(source.at(primary), "default"));
        const ids = ["run_id", "master_replid", "master_replid2"].map((name) => facts.get(name));
        const isKnown = isFirst || ids.some((id) => this.#history.has(id));
        // A new node of a Redis Cluster has a history of its own.
        if (!isKnown && (primary.id === undefined || this.#history.has(primary.id)))
          throw lostData(
            `${where} does not continue the data that was copied, so it may have lost writes`,
          );
        for (const id of [ids[0], ids[1], primary.id ?? ids[0]]) this.#history.add(id);
        const replicas = Number(facts.get("connected_slaves"));
        states.push({ isPrimary: facts.get("role") !== "slave", replicas });
      } catch (error) {
        subscription.close();
        this.#subscriptions.delete(where);
        throw error;
      }
    }
    if (readsTopology) this.#states = states;
  }

  readonly #takeEvent = (event: DatabaseKey): void => {
    const key = this.#options.selection.pick([event]).at(0);
    if (key === undefined) return;
    this.writeCount++;
    if (this.onSlipped !== null) return this.onSlipped([toBytes(key.name)]);
    if (this.#changed.set(keyId(key), true).size <= CHANGED_KEYS_MAX) return;
    this.#changed.clear();
    this.generation++;
  };
}
