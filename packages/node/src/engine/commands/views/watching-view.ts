/** What a node remembers of commands that took long and of other delays, and how it holds its clients up. */

/** A command that took as long as `slowlog-log-slower-than` says, or longer. */
export interface SlowCommand {
  readonly id: number;
  /** Unix time when it had run. */
  readonly atSeconds: number;
  readonly microseconds: number;
  /** Cut as Redis cuts them, and without secrets. */
  readonly words: readonly Buffer[];
  readonly address: string;
  readonly clientName: string;
}

export interface SlowLogView {
  readonly length: number;
  /** How many there were since the start. */
  readonly total: number;
  /** The last `count` of them, newest first. */
  newest(count: number): readonly SlowCommand[];
  reset(): void;
}

export interface LatencySample {
  readonly atSeconds: number;
  readonly milliseconds: number;
}

/** What sometimes takes longer than `latency-monitor-threshold`. */
export interface LatencyEvent {
  readonly name: string;
  /** The worst of each second in which there was one, oldest first. */
  readonly samples: readonly LatencySample[];
  readonly worstMilliseconds: number;
}

export interface LatencyView {
  events(): readonly LatencyEvent[];
  /** Forgets what is known of an event, or of all. How many were forgotten. */
  reset(name?: string): number;
}

/** How long calls of one command took. */
export interface LatencyDistribution {
  /** In microseconds. */
  percentile(percent: number): number;
  /** Upper ends in microseconds with the share of calls that took no longer, where that grows. */
  shares(): readonly (readonly [microseconds: number, share: number])[];
}

/** Clients of this node whose requests wait. */
export interface ClientPauseView {
  /** Holds up all commands, or those that write. A pause that is stricter or longer stays as it is. */
  begin(held: "all" | "writes", milliseconds: number): void;
  end(): void;
}
