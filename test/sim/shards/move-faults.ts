/**
 * The fault and the move step that a seed selects. Seeds enumerate all combinations, then repeat them with other
 * timings.
 */

/** The log entries of a move, in order. `prepare` is the last import. */
export const STEPS = [
  "begin",
  "open",
  "import",
  "freeze",
  "prepare",
  "give",
  "own",
  "ended",
  "purge",
] as const;
/** When the step's entry is first written to a log, or first applied. */
export const MOMENTS = ["logged", "applied"] as const;
export const FAULTS = [
  "source leader crashes",
  "target leader crashes",
  "first leader crashes",
  "source loses power",
  "target loses power",
  "source leader is partitioned",
  "target leader is partitioned",
  "source leader is paused",
  "shards are partitioned",
  "links are slow",
  "a batch arrives late",
  "a batch is corrupt",
  "source is recovered",
  "target is recovered",
  "first is recovered",
  "source is restored from a backup",
  "target is restored from a backup",
  "first is restored from a backup",
  "source is restored from an old backup",
  "target is restored from an old backup",
  "first is restored from an old backup",
] as const;

export type Step = (typeof STEPS)[number];

export interface MoveFault {
  readonly step: Step;
  readonly moment: (typeof MOMENTS)[number];
  readonly fault: (typeof FAULTS)[number];
}

export const MOVE_FAULTS: readonly MoveFault[] = FAULTS.flatMap((fault) =>
  STEPS.flatMap((step) => MOMENTS.map((moment) => ({ step, moment, fault }))),
).filter(
  ({ fault, step }) =>
    !fault.startsWith("a batch") || STEPS.indexOf(step) < STEPS.indexOf("prepare"),
);

/** The shard loses its quorum permanently, and an operator replaces it. */
export function isQuorumLoss({ fault }: MoveFault): boolean {
  return / is (?:recovered|restored)/.test(fault);
}

export function faultOfSeed(seed: number): MoveFault {
  return MOVE_FAULTS[seed % MOVE_FAULTS.length];
}

/** The first seed with this fault at this step. */
export function seedOf(fault: MoveFault["fault"], step: Step): number {
  return MOVE_FAULTS.findIndex((each) => each.fault === fault && each.step === step);
}
