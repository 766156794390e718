/** The commands that query a t-digest. */
import { arg, KEY, multiple, read } from "../builders.ts";
import type { ReadCommand } from "../command.ts";
import { basicCost } from "../costs.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { readNumber } from "../sketch/options.ts";
import { digestQueryCost } from "./costs.ts";
import { quantile, shareBelow, trimmedMean } from "./estimates.ts";
import { readArguments, requireDigest } from "./found-digest.ts";
import { replyRanked, replyRanks } from "./ranks.ts";

/** TDIGEST.INFO key */
export const tdigestInfo: ReadCommand = read("tdigest.info", "probabilistic", {
  summary: "Returns information about a t-digest",
  differs: "reads do not merge nodes, because reads never modify data",
  complexity: "O(1)",
  since: "2.4.0",
  arity: 2,
  flags: ["readonly", "fast"],
  keySpecs: READ_KEY,
  arguments: [KEY],
  cost: basicCost,
  run(context) {
    const { reply } = context;
    const digest = requireDigest(context);
    if (digest === null) return;
    const facts: readonly (readonly [string, number])[] = [
      ["Compression", digest.compression],
      ["Capacity", digest.capacity],
      ["Merged nodes", digest.joined],
      ["Unmerged nodes", digest.others],
      ["Merged weight", digest.mergedWeight],
      ["Unmerged weight", digest.unmergedWeight],
      ["Observations", digest.weight],
      ["Total compressions", digest.compressions],
      ["Memory usage", DIGEST_BYTES + NODE_BYTES * digest.capacity],
    ];
    reply.map(facts.length);
    for (const [name, value] of facts) {
      reply.simple(name);
      reply.integer(value);
    }
  },
});

/** RedisBloom's overhead per digest, excluding the nodes. */
const DIGEST_BYTES = 80;
const NODE_BYTES = 16;

/** TDIGEST.MIN key */
export const tdigestMin: ReadCommand = read("tdigest.min", "probabilistic", {
  summary: "Returns the smallest value of a t-digest",
  complexity: "O(1)",
  since: "2.4.0",
  arity: 2,
  flags: ["readonly", "fast"],
  keySpecs: READ_KEY,
  arguments: [KEY],
  cost: basicCost,
  run(context) {
    const digest = requireDigest(context);
    if (digest !== null) context.reply.double(digest.weight === 0 ? NaN : digest.min);
  },
});

/** TDIGEST.MAX key */
export const tdigestMax: ReadCommand = read("tdigest.max", "probabilistic", {
  summary: "Returns the largest value of a t-digest",
  complexity: "O(1)",
  since: "2.4.0",
  arity: 2,
  flags: ["readonly", "fast"],
  keySpecs: READ_KEY,
  arguments: [KEY],
  cost: basicCost,
  run(context) {
    const digest = requireDigest(context);
    if (digest !== null) context.reply.double(digest.weight === 0 ? NaN : digest.max);
  },
});

/** TDIGEST.QUANTILE key quantile [quantile ...] */
export const tdigestQuantile: ReadCommand = read("tdigest.quantile", "probabilistic", {
  summary: "Estimates the values at the given quantiles",
  complexity: "O(N*M) for N quantiles, M centroids",
  since: "2.4.0",
  arity: -3,
  flags: ["readonly"],
  keySpecs: READ_KEY,
  arguments: [KEY, multiple(arg("quantile", "double"))],
  cost: digestQueryCost,
  run(context) {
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
  },
});

/** TDIGEST.CDF key value [value ...] */
export const tdigestCdf: ReadCommand = read("tdigest.cdf", "probabilistic", {
  summary: "Estimates the fraction of observations below each given value",
  complexity: "O(N*M) for N values, M centroids",
  since: "2.4.0",
  arity: -3,
  flags: ["readonly"],
  keySpecs: READ_KEY,
  arguments: [KEY, multiple(arg("value", "double"))],
  cost: digestQueryCost,
  run(context) {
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
  },
});

/** TDIGEST.RANK key value [value ...] */
export const tdigestRank: ReadCommand = read("tdigest.rank", "probabilistic", {
  summary: "Estimates the rank of each given value",
  complexity: "O(N*M) for N arguments, M centroids",
  since: "2.4.0",
  arity: -3,
  flags: ["readonly"],
  keySpecs: READ_KEY,
  arguments: [KEY, multiple(arg("value", "double"))],
  cost: digestQueryCost,
  run: (context) => replyRanks(context, false),
});

/** TDIGEST.REVRANK key value [value ...] */
export const tdigestRevrank: ReadCommand = read("tdigest.revrank", "probabilistic", {
  summary: "Estimates the reverse rank of each given value",
  complexity: "O(N*M) for N arguments, M centroids",
  since: "2.4.0",
  arity: -3,
  flags: ["readonly"],
  keySpecs: READ_KEY,
  arguments: [KEY, multiple(arg("value", "double"))],
  cost: digestQueryCost,
  run: (context) => replyRanks(context, true),
});

/** TDIGEST.BYRANK key rank [rank ...] */
export const tdigestByrank: ReadCommand = read("tdigest.byrank", "probabilistic", {
  summary: "Estimates the values at the given ranks, in ascending order",
  complexity: "O(N*M) for N arguments, M centroids",
  since: "2.4.0",
  arity: -3,
  flags: ["readonly"],
  keySpecs: READ_KEY,
  arguments: [KEY, multiple(arg("rank", "integer"))],
  cost: digestQueryCost,
  run: (context) => replyRanked(context, false),
});

/** TDIGEST.BYREVRANK key reverse_rank [reverse_rank ...] */
export const tdigestByrevrank: ReadCommand = read("tdigest.byrevrank", "probabilistic", {
  summary: "Estimates the values at the given ranks, in descending order",
  complexity: "O(N*M) for N arguments, M centroids",
  since: "2.4.0",
  arity: -3,
  flags: ["readonly"],
  keySpecs: READ_KEY,
  arguments: [KEY, multiple(arg("reverse_rank", "integer"))],
  cost: digestQueryCost,
  run: (context) => replyRanked(context, true),
});

/** TDIGEST.TRIMMED_MEAN key low_cut_quantile high_cut_quantile */
export const tdigestTrimmedMean: ReadCommand = read("tdigest.trimmed_mean", "probabilistic", {
  summary: "Estimates the mean of the values between two quantiles",
  complexity: "O(N) for N centroids",
  since: "2.4.0",
  arity: 4,
  flags: ["readonly"],
  keySpecs: READ_KEY,
  arguments: [KEY, arg("low_cut_quantile", "double"), arg("high_cut_quantile", "double")],
  cost: digestQueryCost,
  run(context) {
    const { argv, reply } = context;
    const digest = requireDigest(context);
    if (digest === null) return;
    const [low, high] = [readNumber(argv, 2), readNumber(argv, 3)];
    const refusal = refuse(low, high);
    if (refusal === null) reply.double(trimmedMean(digest.centroids(), low, high));
    else reply.error(`ERR T-Digest: ${refusal}`);
  },
});

function refuse(low: number, high: number): string | null {
  if (Number.isNaN(low)) return "error parsing low_cut_percentile";
  if (Number.isNaN(high)) return "error parsing high_cut_percentile";
  if (low < 0 || low > 1 || high < 0 || high > 1) {
    return "low_cut_percentile and high_cut_percentile should be in [0,1]";
  }
  return low < high ? null : "low_cut_percentile should be lower than high_cut_percentile";
}
