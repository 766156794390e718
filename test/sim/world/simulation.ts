/** The options and result of a simulation. */
import type { Canary } from "./canary.ts";

export interface SimulationOptions {
  readonly seed: number;
  readonly canary?: Canary;
  /** Virtual length of the phase with faults. */
  readonly safetyMs?: number;
  /** Maximum number of scheduled faults. */
  readonly strikesMax?: number;
  /** Whether to run semantic cache clients. By default the seed decides. */
  readonly hasAnswers?: boolean;
  /** Called with every line of the trace. */
  readonly onTrace?: (line: string) => void;
}

/** The seeds above this one move values to disk. */
export const TIERING_SEEDS_FROM = 1_000_000;

/** Every third seed without tiering has semantic cache clients. */
export function usesSemanticCache({ seed, hasAnswers }: SimulationOptions): boolean {
  return hasAnswers ?? (seed % 3 === 2 && seed <= TIERING_SEEDS_FROM);
}

/** Every seventh seed without tiering has publishers and subscribers. */
export function usesPubSub({ seed }: SimulationOptions): boolean {
  return seed % 7 === 6 && seed <= TIERING_SEEDS_FROM;
}

export interface SimulationResult {
  readonly seed: number;
  /** Empty if the run passed. */
  readonly problems: readonly string[];
  /** Identical for identical runs. */
  readonly traceHash: string;
  readonly virtualMs: number;
  readonly steps: number;
  readonly safetyMs: number;
  readonly strikes: number;
  readonly appends: number;
  readonly reads: number;
  /** Number of linearizability searches that reached their limit. */
  readonly undecided: number;
  readonly faults: ReadonlyMap<string, number>;
}
