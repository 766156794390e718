/** Attributes execution time and network bytes to keys (HOTKEYS). While no session is active, nothing here runs for a command. */
import type { RunnableCommand } from "../../engine/commands/command.ts";
import { extractKeys } from "../../engine/commands/registry/key-extraction.ts";
import type { Argv } from "../../engine/resp/argv.ts";
import { SLOT_COUNT, slotOf, type SlotRanges } from "../../engine/shards/slots.ts";
import { hash } from "node:crypto";

export interface HotKey {
  readonly name: Buffer;
  /** Microseconds or bytes, depending on the metric. */
  readonly weight: number;
}

export const KEPT_KEYS = 1024;
/** A longer name is truncated as in the slow log, and told apart from others by its digest. */
export const KEY_NAME_BYTES_MAX = 1024;
const DIGEST_CHARACTERS = 64;

interface Counter {
  /** The weight since the key was last admitted. */
  weight: number;
  /** The most weight that the key can have had before that. */
  readonly earlierWeightMax: number;
}

/** Returns the byte string under which a key is counted. */
export function keyId(name: Buffer): string {
  if (name.length <= KEY_NAME_BYTES_MAX) return name.toString("latin1");
  const rest = `... (${name.length - KEY_NAME_BYTES_MAX} more bytes)`;
  return name.toString("latin1", 0, KEY_NAME_BYTES_MAX) + rest + hash("sha256", name);
}

/**
 * Finds the keys with the largest total weight in bounded memory. It is the weighted Space-Saving algorithm (Metwally, Agrawal and
 * El Abbadi, 2005), which evicts half of its counters at a time. A reported weight is never too high, and is too low by at most
 * 1/`KEPT_KEYS` of the weight of all keys. It is exact while there are at most twice `KEPT_KEYS` distinct keys.
 */
export class HeaviestKeys {
  totalWeight = 0;
  readonly #counters = new Map<string, Counter>();
  /** No key without a counter has had more weight than this. */
  #evictedWeightMax = 0;

  add(id: string, weight: number): void {
    this.totalWeight += weight;
    const counter = this.#counters.get(id);
    if (counter !== undefined) {
      counter.weight += weight;
      return;
    }
    if (this.#counters.size >= 2 * KEPT_KEYS) this.#evictLighterHalf();
    this.#counters.set(id, { weight, earlierWeightMax: this.#evictedWeightMax });
  }

  /** Returns the heaviest keys first. */
  top(count: number): readonly HotKey[] {
    return [...this.#counters]
      .toSorted(([, one], [, other]) => other.weight - one.weight)
      .slice(0, count)
      .map(([id, { weight }]) => {
        const name = id.length > KEY_NAME_BYTES_MAX ? id.slice(0, -DIGEST_CHARACTERS) : id;
        return { name: Buffer.from(name, "latin1"), weight };
      });
  }

  #evictLighterHalf(): void {
    const weightMax = ({ weight, earlierWeightMax }: Counter): number => weight + earlierWeightMax;
    const sorted = [...this.#counters].toSorted(
      ([, one], [, other]) => weightMax(one) - weightMax(other),
    );
    for (const [id] of sorted.slice(0, KEPT_KEYS)) this.#counters.delete(id);
    this.#evictedWeightMax = weightMax(sorted[KEPT_KEYS - 1][1]);
  }
}

/** The arguments of HOTKEYS START. */
export interface HotKeysOptions {
  readonly tracksCpu: boolean;
  readonly tracksNet: boolean;
  /** The number of keys that are reported for each metric. */
  readonly count: number;
  /** Infinity if the session lasts until HOTKEYS STOP. */
  readonly durationMs: number;
  /** One request in this many is attributed to its keys. */
  readonly sampleRatio: number;
  /** Null selects all slots. */
  readonly slots: SlotRanges | null;
}

/** The execution time of requests, and the size of the requests and their replies. */
export interface KeyLoad {
  readonly microseconds: number;
  readonly bytes: number;
}

export interface HotKeysReport {
  readonly options: HotKeysOptions;
  readonly startedAtMs: number;
  readonly durationMs: number;
  /** The load of all requests with keys, of those in the selected slots, and of the sample of the latter. */
  readonly all: KeyLoad;
  readonly selected: KeyLoad;
  readonly sampled: KeyLoad;
  /** The CPU time of the whole process during the session. */
  readonly cpuUserMs: number;
  readonly cpuSystemMs: number;
  /** The bytes that were attributed to keys. */
  readonly keyBytes: number;
  /** The heaviest keys come first. */
  readonly byCpu: readonly HotKey[];
  readonly byNet: readonly HotKey[];
}

/** The state from HOTKEYS START until the next START or RESET. */
class Session {
  readonly options: HotKeysOptions;
  readonly startedAtMs: number;
  readonly cpuAtStart: NodeJS.CpuUsage = process.cpuUsage();
  readonly byCpu = new HeaviestKeys();
  readonly byNet = new HeaviestKeys();
  readonly all = { microseconds: 0, bytes: 0 };
  readonly selected = { microseconds: 0, bytes: 0 };
  readonly sampled = { microseconds: 0, bytes: 0 };
  overheadMs = 0;
  end: { readonly atMs: number; readonly cpu: NodeJS.CpuUsage } | null = null;
  readonly #isSelected: Uint8Array | null = null;

  constructor(options: HotKeysOptions, nowMs: number) {
    this.options = options;
    this.startedAtMs = nowMs;
    if (options.slots === null) return;
    this.#isSelected = new Uint8Array(SLOT_COUNT);
    for (const [first, last] of options.slots) this.#isSelected.fill(1, first, last + 1);
  }

  get deadlineMs(): number {
    return this.startedAtMs + this.options.durationMs;
  }

  /** Divides the load evenly among the request's keys. As in Redis, a request without keys counts nowhere. */
  add(command: RunnableCommand, argv: Argv, load: KeyLoad): void {
    const keys = extractKeys(command, argv) ?? [];
    if (keys.length === 0) return;
    const { tracksCpu, tracksNet, sampleRatio } = this.options;
    addLoad(this.all, load);
    // With shards, all keys of a request are in one slot.
    if (this.#isSelected?.[slotOf(argv.bytes(keys[0].index))] === 0) return;
    addLoad(this.selected, load);
    if (Math.random() * sampleRatio >= 1) return;
    addLoad(this.sampled, load);
    for (const { index } of keys) {
      const id = keyId(argv.bytes(index));
      if (tracksCpu) this.byCpu.add(id, load.microseconds / keys.length);
      if (tracksNet) this.byNet.add(id, Math.floor(load.bytes / keys.length));
    }
  }
}

function addLoad(total: { microseconds: number; bytes: number }, load: KeyLoad): void {
  total.microseconds += load.microseconds;
  total.bytes += load.bytes;
}

export class HotKeys {
  /** A plain field for the hot path. It stays set after the deadline until `expire` runs. */
  isOn = false;
  readonly #nowMs: () => number;
  readonly #onSwitch: () => void;
  #session: Session | null = null;

  /** `onSwitch` is called after each change of `isOn`. */
  constructor(nowMs: () => number, onSwitch: () => void) {
    this.#nowMs = nowMs;
    this.#onSwitch = onSwitch;
  }

  get isActive(): boolean {
    this.expire();
    return this.isOn;
  }

  /** Starts a session, and discards the results of the previous one. */
  start(options: HotKeysOptions): void {
    this.#session = new Session(options, this.#nowMs());
    this.isOn = true;
    this.#onSwitch();
  }

  stop(): void {
    const session = this.#session;
    if (session === null || !this.isOn) return;
    const atMs = Math.min(this.#nowMs(), session.deadlineMs);
    session.end = { atMs, cpu: process.cpuUsage(session.cpuAtStart) };
    this.isOn = false;
    this.#onSwitch();
  }

  reset(): void {
    this.stop();
    this.#session = null;
  }

  /** Stops a session whose duration has passed. */
  expire(): void {
    if (this.isOn && this.#nowMs() >= this.#session!.deadlineMs) this.stop();
  }

  record(command: RunnableCommand, argv: Argv, load: KeyLoad): void {
    if (!this.isActive) return;
    const session = this.#session!;
    const startedMs = performance.now();
    session.add(command, argv, load);
    session.overheadMs += performance.now() - startedMs;
  }

  /** The time that the latest session has spent on counting, or null if there is none. */
  get overheadMs(): number | null {
    return this.#session?.overheadMs ?? null;
  }

  /** Returns null if no session was started since the last reset. */
  report(): HotKeysReport | null {
    this.expire();
    const session = this.#session;
    if (session === null) return null;
    const { options, startedAtMs, all, selected, sampled, byCpu, byNet, end } = session;
    const cpu = end?.cpu ?? process.cpuUsage(session.cpuAtStart);
    return {
      options,
      startedAtMs,
      durationMs: Math.max(0, (end?.atMs ?? this.#nowMs()) - startedAtMs),
      all,
      selected,
      sampled,
      cpuUserMs: cpu.user / 1000,
      cpuSystemMs: cpu.system / 1000,
      keyBytes: byNet.totalWeight,
      byCpu: byCpu.top(options.count),
      byNet: byNet.top(options.count),
    };
  }
}
