/** The commands that query a t-digest. */
import { read, type SharedFacts } from "../builders.ts";
import { basicCost } from "../costs.ts";
import type { ReadCommand, KeyContext } from "../command.ts";
import { readNumber, replyCounts } from "../sketch/options.ts";
import { digestQueryCost } from "./costs.ts";
import { quantile, shareBelow, trimmedMean } from "./estimates.ts";
import { readArguments, requireDigest } from "./found-digest.ts";
import { integerAt } from "../arguments/integer.ts";

const OF_NOTHING = -2;

/**
 * Replies with the number of values below each argument, or above it in reverse. The rank is -1 before the first value,
 * and -2 in an empty digest.
 */
function replyRanks(context: KeyContext, isReverse: boolean): void {
  const { argv, reply } = context;
  const digest = requireDigest(context);
  if (digest === null) return;
  const values = readArguments(argv, readNumber, (value) =>
    Number.isNaN(value) ? "ERR T-Digest: error parsing value" : null,
  );
  if (typeof values === "string") return reply.error(values);
  const centroids = digest.centroids();
  const { weight: totalWeight, min, max } = digest;
  reply.array(values.length);
  for (const value of values) {
    if (totalWeight === 0) reply.integer(OF_NOTHING);
    else if (value < min) reply.integer(isReverse ? totalWeight : -1);
    else if (value > max) reply.integer(isReverse ? -1 : totalWeight);
    else {
      const below = shareBelow(centroids, value) * totalWeight;
      reply.integer(isReverse ? Math.round(totalWeight - Math.round(below)) : halfDown(below));
    }
  }
}

/** Rounds to the nearest integer, with ties rounded down. */
function halfDown(value: number): number {
  const whole = Math.floor(value);
  return value - whole > 0.5 ? whole + 1 : whole;
}

/** Replies with the value at each given rank. */
function replyRanked(context: KeyContext, isReverse: boolean): void {
  const { argv, reply } = context;
  const digest = requireDigest(context);
  if (digest === null) return;
  const ranks = readArguments(argv, integerAt, (rank) => {
    if (Number.isNaN(rank)) return "ERR T-Digest: error parsing rank";
    return rank < 0 ? "ERR T-Digest: rank needs to be non negative" : null;
  });
  if (typeof ranks === "string") return reply.error(ranks);
  const centroids = digest.centroids();
  const { weight: totalWeight, min, max } = digest;
  reply.array(ranks.length);
  for (const rank of ranks) {
    if (totalWeight === 0) reply.double(NaN);
    else if (rank === 0) reply.double(isReverse ? max : min);
    else if (rank >= totalWeight) reply.double(isReverse ? -Infinity : Infinity);
    else {
      const fromBelow = isReverse ? totalWeight - rank - 1 : rank;
      reply.double(quantile(centroids, fromBelow / totalWeight));
    }
  }
}

const SUMMARY = {
  group: "probabilistic",
  since: "2.4.0",
  flags: ["fast"],
  syntax: "key",
} satisfies SharedFacts;

export const tdigestInfo: ReadCommand = read("tdigest.info", SUMMARY, {
  summary: "Returns information about a t-digest",
  differs: "reads do not merge nodes, because reads never modify data",
  cost: basicCost,
  run(context) {
    const digest = requireDigest(context);
    if (digest === null) return;
    replyCounts(context.reply, {
      Compression: digest.compression,
      Capacity: digest.capacity,
      "Merged nodes": digest.joined,
      "Unmerged nodes": digest.others,
      "Merged weight": digest.mergedWeight,
      "Unmerged weight": digest.unmergedWeight,
      Observations: digest.weight,
      "Total compressions": digest.compressions,
      "Memory usage": DIGEST_BYTES + NODE_BYTES * digest.capacity,
    });
  },
});

/** RedisBloom's overhead per digest, excluding the nodes. */
const DIGEST_BYTES = 80;
const NODE_BYTES = 16;

export const tdigestMin: ReadCommand = read("tdigest.min", SUMMARY, {
  summary: "Returns the smallest value of a t-digest",
  cost: basicCost,
  run(context) {
    const digest = requireDigest(context);
    if (digest !== null) context.reply.double(digest.weight === 0 ? NaN : digest.min);
  },
});

export const tdigestMax: ReadCommand = read("tdigest.max", SUMMARY, {
  summary: "Returns the largest value of a t-digest",
  cost: basicCost,
  run(context) {
    const digest = requireDigest(context);
    if (digest !== null) context.reply.double(digest.weight === 0 ? NaN : digest.max);
  },
});

const QUERY = {
  group: "probabilistic",
  since: "2.4.0",
  cost: digestQueryCost,
} satisfies SharedFacts;

export const tdigestQuantile: ReadCommand = read("tdigest.quantile", QUERY, {
  summary: "Estimates the values at the given quantiles",
  complexity: "O(N*M) for N quantiles, M centroids",
  syntax: "key quantile:double...",
  run(context) {
    const { argv, reply } = context;
    const digest = requireDigest(context);
    if (digest === null) return;
    const shares = readArguments(argv, readNumber, (share) => {
      if (Number.isNaN(share)) return "ERR T-Digest: error parsing quantile";
      return share >= 0 && share <= 1 ? null : "ERR T-Digest: quantile should be in [0,1]";
    });
    if (typeof shares === "string") return reply.error(shares);
    const centroids = digest.centroids();
    reply.array(shares.length);
    for (const share of shares) reply.double(quantile(centroids, share));
  },
});

export const tdigestCdf: ReadCommand = read("tdigest.cdf", QUERY, {
  summary: "Estimates the fraction of observations below each given value",
  complexity: "O(N*M) for N values, M centroids",
  syntax: "key value:double...",
  run(context) {
    const { argv, reply } = context;
    const digest = requireDigest(context);
    if (digest === null) return;
    const values = readArguments(argv, readNumber, (value) =>
      Number.isNaN(value) ? "ERR T-Digest: error parsing cdf" : null,
    );
    if (typeof values === "string") return reply.error(values);
    const centroids = digest.centroids();
    reply.array(values.length);
    for (const value of values) reply.double(shareBelow(centroids, value));
  },
});

export const tdigestRank: ReadCommand = read("tdigest.rank", QUERY, {
  summary: "Estimates the rank of each given value",
  complexity: "O(N*M) for N arguments, M centroids",
  syntax: "key value:double...",
  run: (context) => replyRanks(context, false),
});

export const tdigestRevrank: ReadCommand = read("tdigest.revrank", QUERY, {
  summary: "Estimates the reverse rank of each given value",
  complexity: "O(N*M) for N arguments, M centroids",
  syntax: "key value:double...",
  run: (context) => replyRanks(context, true),
});

export const tdigestByrank: ReadCommand = read("tdigest.byrank", QUERY, {
  summary: "Estimates the values at the given ranks, in ascending order",
  complexity: "O(N*M) for N arguments, M centroids",
  syntax: "key rank:integer...",
  run: (context) => replyRanked(context, false),
});

export const tdigestByrevrank: ReadCommand = read("tdigest.byrevrank", QUERY, {
  summary: "Estimates the values at the given ranks, in descending order",
  complexity: "O(N*M) for N arguments, M centroids",
  syntax: "key reverse_rank:integer...",
  run: (context) => replyRanked(context, true),
});

export const tdigestTrimmedMean: ReadCommand = read("tdigest.trimmed_mean", QUERY, {
  summary: "Estimates the mean of the values between two quantiles",
  complexity: "O(N) for N centroids",
  syntax: "key low_cut_quantile:double high_cut_quantile:double",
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
