/**
 * Memory of a node in pages of 2 MiB instead of 4 KiB. Keys are read all over memory, and for most of them the processor had to find the
 * page first: to find one among a million takes a third less processor time with them.
 *
 * The kernel gives such pages to who asks, and the C library asks when its environment says so as the process begins
 * (begin-anew.ts). Redis advises against them for the copies that it makes of pages while a child saves; a node has no such child.
 */
import { readFileSync } from "node:fs";

export type Environment = Readonly<Record<string, string | undefined>>;

const VARIABLE = "GLIBC_TUNABLES";
const TUNABLE = "glibc.malloc.hugetlb";
/** Says "always [madvise] never". With "always" nobody has to ask, and with "never" it would not help. */
const KERNEL_SETTING = "/sys/kernel/mm/transparent_hugepage/enabled";

/** The environment in which a node gets large pages; null when it says already whether it is to have them. */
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
    // Another system, or a kernel without them.
    return "";
  }
}
