/**
 * Limits the young generation of the main thread. V8 sizes it by the machine's memory, at up to two semi-spaces of 64 MiB, and a
 * node cycles through all of it although few of its objects outlive a request. The limit can only be set when the process starts.
 */
import type { SetFlags } from "./engine.ts";
import type { Environment } from "./huge-pages.ts";

const OPTION = "--max-semi-space-size";
/** V8 accepts both spellings. */
const GIVEN = /--max[-_]semi[-_]space[-_]size/;
/** With half of this, pipelined writes took about 4% more CPU time. */
const SEMI_SPACE_MIB = 16;

/** The options to add to `execArgv`; none when the operator has set a limit. */
export function youngGenerationOptions(
  execArgv: readonly string[],
  environment: Environment,
): readonly string[] {
  const isGiven = [...execArgv, environment["NODE_OPTIONS"] ?? ""].some((word) => GIVEN.test(word));
  return isGiven ? [] : [`${OPTION}=${SEMI_SPACE_MIB}`];
}

/**
 * The main thread keeps its limit. Left in place, the option would override the smaller limits of worker threads, and V8 would reject
 * the code that Node.js has compiled in advance under the default options.
 */
export function resetYoungGenerationOption(execArgv: readonly string[], setFlags: SetFlags): void {
  if (execArgv.some((word) => GIVEN.test(word))) setFlags(`${OPTION}=0`);
}
