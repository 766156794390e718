/**
 * Starts a node without the startup snapshot of Node.js. Every worker thread would get its own copy of that snapshot, about 2 MiB
 * that it does not use. The price is about 60 ms of CPU time at each start.
 */
import type { Environment } from "./huge-pages.ts";

const OPTION = "--no-node-snapshot";
/** Node.js accepts both spellings, with and without the negation. */
const GIVEN = /--(no[-_])?node[-_]snapshot/;

/** The options to add to `execArgv`; none when the operator has made the choice. */
export function startupSnapshotOptions(
  execArgv: readonly string[],
  environment: Environment,
): readonly string[] {
  const isGiven = [...execArgv, environment["NODE_OPTIONS"] ?? ""].some((word) => GIVEN.test(word));
  return isGiven ? [] : [OPTION];
}
