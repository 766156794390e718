import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { readNumber } from "../sketch/options.ts";
import { quantile } from "./estimates.ts";
import { readArguments, requireDigest } from "./found-digest.ts";
import { digestQueryCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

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
