/** t-digests: quantiles and ranks of numbers that are not kept. */
import type { CommandSpec } from "../command.ts";
import { tdigestAdd } from "./tdigest-add.ts";
import { tdigestByrank } from "./tdigest-byrank.ts";
import { tdigestByrevrank } from "./tdigest-byrevrank.ts";
import { tdigestCdf } from "./tdigest-cdf.ts";
import { tdigestCreate } from "./tdigest-create.ts";
import { tdigestInfo } from "./tdigest-info.ts";
import { tdigestMax } from "./tdigest-max.ts";
import { tdigestMerge } from "./tdigest-merge.ts";
import { tdigestMin } from "./tdigest-min.ts";
import { tdigestQuantile } from "./tdigest-quantile.ts";
import { tdigestRank } from "./tdigest-rank.ts";
import { tdigestReset } from "./tdigest-reset.ts";
import { tdigestRevrank } from "./tdigest-revrank.ts";
import { tdigestTrimmedMean } from "./tdigest-trimmed-mean.ts";

export const tDigestCommands: readonly CommandSpec[] = [
  tdigestAdd,
  tdigestByrank,
  tdigestByrevrank,
  tdigestCdf,
  tdigestCreate,
  tdigestInfo,
  tdigestMax,
  tdigestMerge,
  tdigestMin,
  tdigestQuantile,
  tdigestRank,
  tdigestReset,
  tdigestRevrank,
  tdigestTrimmedMean,
];
