/** The commands on t-digests, which estimate quantiles and ranks without storing the values. */
import type { CommandSpec } from "../command.ts";
import { tdigestAdd, tdigestCreate, tdigestMerge, tdigestReset } from "./write-commands.ts";
import {
  tdigestByrank,
  tdigestByrevrank,
  tdigestCdf,
  tdigestInfo,
  tdigestMax,
  tdigestMin,
  tdigestQuantile,
  tdigestRank,
  tdigestRevrank,
  tdigestTrimmedMean,
} from "./read-commands.ts";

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
