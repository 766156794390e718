/** The slow log, the latency monitor, HOTKEYS and CLIENT PAUSE, as commands see them. */
import type { SlotRanges } from "../../shards/slots.ts";

/** A command that took at least `slowlog-log-slower-than`. */
export interface SlowCommand {
  readonly id: number;
  /** The Unix time at which the command finished. */
  readonly atSeconds: number;
  readonly microseconds: number;
  /** The arguments, truncated as in Redis and with secrets redacted. */
  readonly words: readonly Buffer[];
  readonly address: string;
  readonly clientName: string;
}

export interface SlowLogView {
  readonly length: number;
  /** The number of slow commands since startup. */
  readonly total: number;
  /** Returns the last `count` entries, newest first. */
  newest(count: number): readonly SlowCommand[];
  reset(): void;
}

export interface LatencySample {
  readonly atSeconds: number;
  readonly milliseconds: number;
}

/** A kind of delay that has exceeded `latency-monitor-threshold`. */
export interface LatencyEvent {
  readonly name: string;
  /** The worst delay of each second that had one, oldest first. */
  readonly samples: readonly LatencySample[];
  readonly worstMilliseconds: number;
}

export interface LatencyView {
  events(): readonly LatencyEvent[];
  /** Resets one event, or all. Returns the number of events that were reset. */
  reset(name?: string): number;
}

/** The latency distribution of one command. */
export interface LatencyDistribution {
  /** In microseconds. */
  percentile(percent: number): number;
  /**
   * Returns the cumulative distribution: bucket upper bounds with the fraction of calls up to each. Empty buckets are
   * omitted.
   */
  shares(): readonly (readonly [microseconds: number, share: number])[];
}

/** CLIENT PAUSE for the clients of this node. */
export interface ClientPauseView {
  /** Pauses all commands, or only writes. It never relaxes or shortens a pause in progress. */
  begin(held: "all" | "writes", milliseconds: number): void;
  end(): void;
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

export interface HotKey {
  readonly name: Buffer;
  /** Microseconds or bytes, depending on the metric. */
  readonly weight: number;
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

/** HOTKEYS for the clients of this node. */
export interface HotKeysView {
  readonly isActive: boolean;
  /** The time that the latest session has spent on counting, or null if there is none. */
  readonly overheadMs: number | null;
  /** Starts a session, and discards the results of the previous one. */
  start(options: HotKeysOptions): void;
  stop(): void;
  reset(): void;
  /** Returns null if no session was started since the last reset. */
  report(): HotKeysReport | null;
}
