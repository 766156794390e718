/** What scripts and functions say of themselves: in the first line of a script, or where a function is registered. */

/** In the order in which Redis lists them; a set of them is a number with a bit for each. */
export const SCRIPT_FLAGS = [
  "no-writes",
  "allow-oom",
  "allow-stale",
  "no-cluster",
  "allow-cross-slot-keys",
] as const;

export const NO_WRITES = 1;
export const ALLOW_OOM = 2;

/** The bit of a flag; 0 when there is none of this name. */
export function scriptFlag(name: string): number {
  const at = SCRIPT_FLAGS.findIndex((flag) => flag === name);
  return at < 0 ? 0 : 1 << at;
}
