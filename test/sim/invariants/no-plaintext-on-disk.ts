/**
 * S40: no client data is stored in plaintext on a node that requires encryption. The contents of a file before its last
 * sync count too. Checked once, at the end of a run.
 */
import type { VirtualDisk } from "../world/virtual-disk.ts";

/** Matches client and user tokens (oracle/history.ts) and the workload's value padding. */
const VALUES = /\d\.\d{5};|u\d{6};|x{16}/;

/** A corrupt file from before encryption is kept unchanged under this suffix, for manual inspection. */
const QUARANTINED = /\.damaged-\d+$/;

/** Returns one problem for each file that contains a plaintext value. */
export function valuesInTheClear(node: string, disk: VirtualDisk): string[] {
  const problems = new Set<string>();
  for (const { path, bytes } of disk.traces()) {
    if (QUARANTINED.test(path)) continue;
    const found = VALUES.exec(bytes.toString("latin1"));
    if (found !== null) {
      problems.add(`nothing in the clear: ${path} of ${node} contains ${found[0]}`);
    }
  }
  return [...problems];
}
