/** Count-min sketches: how often something was seen, never too low. */
import type { CommandSpec } from "../command.ts";
import { cmsIncrby } from "./cms-incrby.ts";
import { cmsInfo } from "./cms-info.ts";
import { cmsInitbydim } from "./cms-initbydim.ts";
import { cmsInitbyprob } from "./cms-initbyprob.ts";
import { cmsMerge } from "./cms-merge.ts";
import { cmsQuery } from "./cms-query.ts";

export const countMinCommands: readonly CommandSpec[] = [
  cmsIncrby,
  cmsInfo,
  cmsInitbydim,
  cmsInitbyprob,
  cmsMerge,
  cmsQuery,
];
