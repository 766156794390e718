/** The commands that query a t-digest. */
import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { basicCost } from "../costs.ts";
import { KEY } from "../key-specs.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { readNumber } from "../sketch/options.ts";
import { digestQueryCost } from "./costs.ts";
import { quantile, shareBelow, trimmedMean } from "./estimates.ts";
import { readArguments, requireDigest } from "./found-digest.ts";
import { replyRanked, replyRanks } from "./ranks.ts";

/** TDIGEST.INFO key */
export const tdigestInfo: ReadCommand = {
  kind: "read",
  name: "tdigest.info",
  summary: "Returns information about a t-digest",
  differs: "reads do not merge nodes, because reads never modify data",
  complexity: "O(1)",
  since: "2.4.0",
  group: "probabilistic",
  arity: 2,
  flags: ["readonly", "fast"],
  categories: ["read", "fast"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY],
  cost: basicCost,
  run: runInfo,
};

/** What RedisBloom takes besides the nodes. */
const DIGEST_BYTES = 80;
const NODE_BYTES = 16;

function runInfo(context: KeyContext): void {
  const { reply } = context;
  const digest = requireDigest(context);
  if (digest === null) return;
  const facts: readonly (readonly [string, number])[] = [
    ["Compression", digest.compression],
    ["Capacity", digest.capacity],
    ["Merged nodes", digest.joined],
    ["Unmerged nodes", digest.others],
    ["Merged weight", digest.joinedWeight],
    ["Unmerged weight", digest.othersWeight],
    ["Observations", digest.weight],
    ["Total compressions", digest.joints],
    ["Memory usage", DIGEST_BYTES + NODE_BYTES * digest.capacity],
  ];
  reply.map(facts.length);
  for (const [name, value] of facts) {
    reply.simple(name);
    reply.integer(value);
  }
}

/** TDIGEST.MIN key */
export const tdigestMin: ReadCommand = {
  kind: "read",
  name: "tdigest.min",
  summary: "Returns the smallest value of a t-digest",
  complexity: "O(1)",
  since: "2.4.0",
  group: "probabilistic",
  arity: 2,
  flags: ["readonly", "fast"],
  categories: ["read", "fast"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY],
  cost: basicCost,
  run: runMin,
};

function runMin(context: KeyContext): void {
  const digest = requireDigest(context);
  if (digest !== null) context.reply.double(digest.weight === 0 ? NaN : digest.min);
}

/** TDIGEST.MAX key */
export const tdigestMax: ReadCommand = {
  kind: "read",
  name: "tdigest.max",
  summary: "Returns the largest value of a t-digest",
  complexity: "O(1)",
  since: "2.4.0",
  group: "probabilistic",
  arity: 2,
  flags: ["readonly", "fast"],
  categories: ["read", "fast"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY],
  cost: basicCost,
  run: runMax,
};

function runMax(context: KeyContext): void {
  const digest = requireDigest(context);
  if (digest !== null) context.reply.double(digest.weight === 0 ? NaN : digest.max);
}

/** TDIGEST.QUANTILE key quantile [quantile ...] */
export const tdigestQuantile: ReadCommand = {
  kind: "read",
  name: "tdigest.quantile",
  summary: "Estimates the values at the given quantiles",
  complexity: "O(N*M) for N quantiles, M centroids",
  since: "2.4.0",
  group: "probabilistic",
  arity: -3,
  flags: ["readonly"],
  categories: ["read", "slow"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY, { name: "quantile", type: "double", flags: ["multiple"] }],
  cost: digestQueryCost,
  run: runQuantile,
};

function runQuantile(context: KeyContext): void {
  const { argv, reply } = context;
  const digest = requireDigest(context);
  if (digest === null) return;
  const shares = readArguments(argv, readNumber, (share) => {
    if (Number.isNaN(share)) return "ERR T-Digest: error parsing quantile";
    return share >= 0 && share <= 1 ? null : "ERR T-Digest: quantile should be in [0,1]";
  });
  if (typeof shares === "string") {
    reply.error(shares);
    return;
  }
  const centroids = digest.centroids();
  reply.array(shares.length);
  for (const share of shares) reply.double(quantile(centroids, share));
}

/** TDIGEST.CDF key value [value ...] */
export const tdigestCdf: ReadCommand = {
  kind: "read",
  name: "tdigest.cdf",
  summary: "Estimates the fraction of observations below each given value",
  complexity: "O(N*M) for N values, M centroids",
  since: "2.4.0",
  group: "probabilistic",
  arity: -3,
  flags: ["readonly"],
  categories: ["read", "slow"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY, { name: "value", type: "double", flags: ["multiple"] }],
  cost: digestQueryCost,
  run: runCdf,
};

function runCdf(context: KeyContext): void {
  const { argv, reply } = context;
  const digest = requireDigest(context);
  if (digest === null) return;
  const values = readArguments(argv, readNumber, (value) =>
    Number.isNaN(value) ? "ERR T-Digest: error parsing cdf" : null,
  );
  if (typeof values === "string") {
    reply.error(values);
    return;
  }
  const centroids = digest.centroids();
  reply.array(values.length);
  for (const value of values) reply.double(shareBelow(centroids, value));
}

/** TDIGEST.RANK key value [value ...] */
export const tdigestRank: ReadCommand = {
  kind: "read",
  name: "tdigest.rank",
  summary: "Estimates the rank of each given value",
  complexity: "O(N*M) for N arguments, M centroids",
  since: "2.4.0",
  group: "probabilistic",
  arity: -3,
  flags: ["readonly"],
  categories: ["read", "slow"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY, { name: "value", type: "double", flags: ["multiple"] }],
  cost: digestQueryCost,
  run: (context) => replyRanks(context, false),
};

/** TDIGEST.REVRANK key value [value ...] */
export const tdigestRevrank: ReadCommand = {
  kind: "read",
  name: "tdigest.revrank",
  summary: "Estimates the reverse rank of each given value",
  complexity: "O(N*M) for N arguments, M centroids",
  since: "2.4.0",
  group: "probabilistic",
  arity: -3,
  flags: ["readonly"],
  categories: ["read", "slow"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY, { name: "value", type: "double", flags: ["multiple"] }],
  cost: digestQueryCost,
  run: (context) => replyRanks(context, true),
};

/** TDIGEST.BYRANK key rank [rank ...] */
export const tdigestByrank: ReadCommand = {
  kind: "read",
  name: "tdigest.byrank",
  summary: "Estimates the values at the given ranks, in ascending order",
  complexity: "O(N*M) for N arguments, M centroids",
  since: "2.4.0",
  group: "probabilistic",
  arity: -3,
  flags: ["readonly"],
  categories: ["read", "slow"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY, { name: "rank", type: "integer", flags: ["multiple"] }],
  cost: digestQueryCost,
  run: (context) => replyRanked(context, false),
};

/** TDIGEST.BYREVRANK key reverse_rank [reverse_rank ...] */
export const tdigestByrevrank: ReadCommand = {
  kind: "read",
  name: "tdigest.byrevrank",
  summary: "Estimates the values at the given ranks, in descending order",
  complexity: "O(N*M) for N arguments, M centroids",
  since: "2.4.0",
  group: "probabilistic",
  arity: -3,
  flags: ["readonly"],
  categories: ["read", "slow"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY, { name: "reverse_rank", type: "integer", flags: ["multiple"] }],
  cost: digestQueryCost,
  run: (context) => replyRanked(context, true),
};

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
