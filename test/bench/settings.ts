/** The durations and sizes of a run. */
export interface BenchSettings {
  readonly rounds: number;
  /** Warm-up rounds for both sides, which let the JIT compiler finish. */
  readonly uncountedRounds: number;
  readonly warmupMs: number;
  readonly durationMs: number;
  /** Keys that SET and GET draw from. */
  readonly keyCount: number;
  /** Keys loaded for the memory row. */
  readonly memoryKeyCount: number;
  /** How long fixed-size buffers are filled before the memory row's first measurement. */
  readonly memoryWarmupMs: number;
  /** How long a server must be idle before it counts as settled. */
  readonly settleMs: number;
  readonly valueBytes: number;
  /** False if the run is too short to be compared with anything. */
  readonly conclusive: boolean;
}

export const fullSettings: BenchSettings = {
  rounds: 5,
  uncountedRounds: 2,
  warmupMs: 1500,
  durationMs: 4000,
  keyCount: 100_000,
  memoryKeyCount: 1_000_000,
  memoryWarmupMs: 15_000,
  settleMs: 4000,
  valueBytes: 64,
  conclusive: true,
};

/** Only checks that the rows run; the figures are meaningless. */
export const quickSettings: BenchSettings = {
  rounds: 1,
  uncountedRounds: 1,
  warmupMs: 300,
  durationMs: 700,
  keyCount: 5000,
  memoryKeyCount: 20_000,
  memoryWarmupMs: 500,
  settleMs: 200,
  valueBytes: 64,
  conclusive: false,
};
