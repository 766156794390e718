/** The fault rates of a random network. */
import type { TestPrng } from "../harness/prng.ts";

/** Drawn from each run's seed, because some bugs show only at high fault rates and others only at low ones. */
export interface FaultRates {
  readonly lossPercent: number;
  readonly repeatPercent: number;
  readonly reorderPercent: number;
  readonly crashPermille: number;
  readonly cutPermille: number;
  readonly healPermille: number;
  readonly rarePermille: number;
  /** Probability that a crashed process restarts at once. */
  readonly quickRestartPercent: number;
  /** Probability that a node crashes right after sending its vote. */
  readonly crashAfterVotePercent: number;
  /** Probability that a new leader is partitioned before it replicates its first entry (as in figure 8). */
  readonly loseNewLeaderPercent: number;
}

export const CALM: FaultRates = {
  lossPercent: 0,
  repeatPercent: 0,
  reorderPercent: 0,
  crashPermille: 0,
  cutPermille: 0,
  healPermille: 0,
  rarePermille: 0,
  quickRestartPercent: 0,
  crashAfterVotePercent: 0,
  loseNewLeaderPercent: 0,
};

export function drawFaultRates(prng: TestPrng, storm: boolean): FaultRates {
  if (storm || prng.chance(25)) {
    // An election storm: leaders change constantly, and voters restart during elections.
    return {
      lossPercent: prng.below(5),
      repeatPercent: prng.below(50),
      reorderPercent: 40 + prng.below(60),
      crashPermille: prng.below(6),
      cutPermille: prng.below(8),
      healPermille: prng.below(10),
      rarePermille: 20 + prng.below(60),
      quickRestartPercent: 95,
      crashAfterVotePercent: prng.chance(50) ? 80 : 0,
      loseNewLeaderPercent: prng.below(90),
    };
  }
  return {
    lossPercent: prng.below(15),
    repeatPercent: prng.below(12),
    reorderPercent: prng.below(60),
    crashPermille: prng.below(8),
    cutPermille: prng.below(8),
    healPermille: 5,
    rarePermille: prng.below(20),
    quickRestartPercent: 50,
    crashAfterVotePercent: 0,
    loseNewLeaderPercent: 0,
  };
}
