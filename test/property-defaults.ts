/**
 * Defaults of property tests. With CI set, all properties begin with one seed, so a commit always gets the same result.
 * Without it, every run tries new seeds.
 */
import * as fc from "fast-check";
import { scaled } from "./depth.ts";

const SEED = 20_261_224;
/** The default of fast-check. */
const RUNS = 100;

fc.configureGlobal({
  ...fc.readConfigureGlobal(),
  numRuns: scaled(RUNS),
  ...(process.env["CI"] === undefined ? {} : { seed: SEED }),
});
