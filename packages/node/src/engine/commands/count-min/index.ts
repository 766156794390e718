/** Count-min sketches: how often something was seen, never too low. */
import type { CommandSpec } from "../command.ts";
import { cmsIncrby, cmsInfo, cmsInitbydim, cmsInitbyprob, cmsMerge, cmsQuery } from "./commands.ts";

export const countMinCommands: readonly CommandSpec[] = [
  cmsIncrby,
  cmsInfo,
  cmsInitbydim,
  cmsInitbyprob,
  cmsMerge,
  cmsQuery,
];
