/** Attributes execution time and network bytes to keys (HOTKEYS). While no session is active, nothing here runs for a command. */
import type { RunnableCommand } from "../../../engine/commands/command.ts";
import { extractKeys } from "../../../engine/commands/registry/key-extraction.ts";
import type {
  HotKeysOptions,
  HotKeysReport,
  HotKeysView,
  KeyLoad,
} from "../../../engine/commands/views/monitoring-view.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import { SLOT_COUNT, slotOf } from "../../../engine/shards/slots.ts";
import { HeaviestKeys, keyId } from "./heaviest-keys.ts";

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

export class HotKeys implements HotKeysView {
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

  get overheadMs(): number | null {
    return this.#session?.overheadMs ?? null;
  }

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
