/** The slow log, the latency monitor and CLIENT PAUSE, as commands see them. */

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
