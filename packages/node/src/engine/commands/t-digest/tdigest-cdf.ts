import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { readNumber } from "../sketch/options.ts";
import { shareBelow } from "./estimates.ts";
import { readArguments, requireDigest } from "./found-digest.ts";
import { digestQueryCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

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
