/** The flags of a script's shebang line or a function's registration. */

/** In Redis's order. A flag's index is its bit in a mask. */
export const SCRIPT_FLAGS = [
  "no-writes",
  "allow-oom",
  "allow-stale",
  "no-cluster",
  "allow-cross-slot-keys",
] as const;

export const NO_WRITES = 1;
export const ALLOW_OOM = 2;

/** The bit of a flag; 0 for an unknown name. */
export function scriptFlag(name: string): number {
  const at = SCRIPT_FLAGS.findIndex((flag) => flag === name);
  return at < 0 ? 0 : 1 << at;
}
