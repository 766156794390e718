/**
 * Enables transparent huge pages (2 MiB instead of 4 KiB) for a node. Key lookups touch memory at random and mostly
 * miss the TLB; with huge pages, finding one of a million keys takes a third less CPU time.
 *
 * In madvise mode, the kernel provides them on request, and glibc requests them if a tunable is set at process start
 * (reexec.ts). Redis advises against them because of copy-on-write after a fork, but a node never forks to save.
 */
import { readFileSync } from "node:fs";

export type Environment = Readonly<Record<string, string | undefined>>;

const VARIABLE = "GLIBC_TUNABLES";
const TUNABLE = "glibc.malloc.hugetlb";
/** Contains for example "always [madvise] never". The tunable is unnecessary with "always" and useless with "never". */
const KERNEL_SETTING = "/sys/kernel/mm/transparent_hugepage/enabled";

/** The environment with huge pages enabled, or null if it already sets the tunable. */
export function withHugePages(environment: Environment): Record<string, string> | null {
  const given = environment[VARIABLE] ?? "";
  if (given.includes(TUNABLE)) return null;
  const all = Object.entries(environment).filter((entry): entry is [string, string] => {
    return entry[1] !== undefined;
  });
  const tunables = given === "" ? `${TUNABLE}=1` : `${given}:${TUNABLE}=1`;
  return { ...Object.fromEntries(all), [VARIABLE]: tunables };
}

export function hasToAskForHugePages(kernelSetting: string = readKernelSetting()): boolean {
  return kernelSetting.includes("[madvise]");
}

function readKernelSetting(): string {
  try {
    return readFileSync(KERNEL_SETTING, "latin1");
  } catch {
    // The system is not Linux, or the kernel has no transparent huge pages.
    return "";
  }
}
