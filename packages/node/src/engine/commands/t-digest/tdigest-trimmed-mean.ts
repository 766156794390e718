import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { readNumber } from "../sketch/options.ts";
import { trimmedMean } from "./estimates.ts";
import { requireDigest } from "./found-digest.ts";
import { digestQueryCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

/** TDIGEST.TRIMMED_MEAN key low_cut_quantile high_cut_quantile */
export const tdigestTrimmedMean: ReadCommand = {
  kind: "read",
  name: "tdigest.trimmed_mean",
  summary: "Estimates the mean of the values between two quantiles",
  complexity: "O(N) for N centroids",
  since: "2.4.0",
  group: "probabilistic",
  arity: 4,
  flags: ["readonly"],
  categories: ["read", "slow"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [
    KEY,
    { name: "low_cut_quantile", type: "double" },
    { name: "high_cut_quantile", type: "double" },
  ],
  cost: digestQueryCost,
  run: runTrimmedMean,
};

function runTrimmedMean(context: KeyContext): void {
  const { argv, reply } = context;
  const digest = requireDigest(context);
  if (digest === null) return;
  const [low, high] = [readNumber(argv, 2), readNumber(argv, 3)];
  const refusal = refuse(low, high);
  if (refusal === null) reply.double(trimmedMean(digest.centroids(), low, high));
  else reply.error(`ERR T-Digest: ${refusal}`);
}

function refuse(low: number, high: number): string | null {
  if (Number.isNaN(low)) return "error parsing low_cut_percentile";
  if (Number.isNaN(high)) return "error parsing high_cut_percentile";
  if (low < 0 || low > 1 || high < 0 || high > 1) {
    return "low_cut_percentile and high_cut_percentile should be in [0,1]";
  }
  return low < high ? null : "low_cut_percentile should be lower than high_cut_percentile";
}
