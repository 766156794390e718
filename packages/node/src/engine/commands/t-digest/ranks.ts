/** TDIGEST.RANK, TDIGEST.BYRANK and their reverse forms. */
import type { KeyContext } from "../command.ts";
import { readInteger, readNumber } from "../sketch/options.ts";
import { quantile, shareBelow } from "./estimates.ts";
import { readArguments, requireDigest } from "./found-digest.ts";

const OF_NOTHING = -2;

/**
 * Replies with the number of values below each argument, or above it in reverse. The rank is -1 before the first value,
 * and -2 in an empty digest.
 */
export function replyRanks(context: KeyContext, isReverse: boolean): void {
  const { argv, reply } = context;
  const digest = requireDigest(context);
  if (digest === null) return;
  const values = readArguments(argv, readNumber, (value) =>
    Number.isNaN(value) ? "ERR T-Digest: error parsing value" : null,
  );
  if (typeof values === "string") {
    reply.error(values);
    return;
  }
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
export function replyRanked(context: KeyContext, isReverse: boolean): void {
  const { argv, reply } = context;
  const digest = requireDigest(context);
  if (digest === null) return;
  const ranks = readArguments(argv, readInteger, (rank) => {
    if (Number.isNaN(rank)) return "ERR T-Digest: error parsing rank";
    return rank < 0 ? "ERR T-Digest: rank needs to be non negative" : null;
  });
  if (typeof ranks === "string") {
    reply.error(ranks);
    return;
  }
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
