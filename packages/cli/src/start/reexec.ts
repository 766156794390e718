/**
 * Applies the options of Node.js, V8 and glibc that take effect only at process start. A node re-executes itself with
 * them, keeping its process ID, before it does anything else.
 */
import { availableParallelism } from "node:os";
import { canExecve, type ExecveFacts } from "../execve-support.ts";
import type { SetFlags } from "./engine.ts";
import { readFileSync } from "node:fs";

export type Environment = Readonly<Record<string, string | undefined>>;

/*
 * Enables transparent huge pages (2 MiB instead of 4 KiB) for a node. Key lookups touch memory at random and mostly
 * miss the TLB; with huge pages, finding one of a million keys takes a third less CPU time.
 *
 * In madvise mode, the kernel provides them on request, and glibc requests them if a tunable is set at process start.
 * Redis advises against them because of copy-on-write after a fork, but a node never forks to save.
 */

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

export interface Replaceable extends ExecveFacts {
  readonly env: Environment;
  readonly execPath: string;
  readonly execArgv: readonly string[];
  readonly argv: readonly string[];
  /** True if there is an IPC channel to a parent, which `execve` would lose. */
  readonly connected?: boolean;
  execve?(file: string, args: readonly string[], environment: Environment): void;
}

export interface Machine {
  readonly cores: number;
  readonly asksForHugePages: boolean;
}

/** Returns only if the process needs no further options or cannot be replaced. */
export function reexecWithRuntimeOptions(
  process: Replaceable,
  machine: Machine = { cores: availableParallelism(), asksForHugePages: hasToAskForHugePages() },
): void {
  if (process.connected === true || !canExecve(process)) return;
  const { env, execPath, execArgv, argv } = process;
  const environment = machine.asksForHugePages ? withHugePages(env) : null;
  const words = runtimeOptions(machine.cores, execArgv, env);
  if (environment === null && words.length === 0) return;
  process.execve?.(
    execPath,
    [execPath, ...words, ...execArgv, ...argv.slice(1)],
    environment ?? env,
  );
}

/** The options of Node.js that a node needs in addition to those that are already given. */
export function runtimeOptions(
  cores: number,
  execArgv: readonly string[],
  environment: Environment,
): readonly string[] {
  const given = [...execArgv, environment["NODE_OPTIONS"] ?? ""];
  const lacks = (option: RegExp): boolean => !given.some((word) => option.test(word));
  const options: string[] = [];
  // Leave one core to the main thread. Node.js starts four V8 threads on any machine, and all run during a garbage
  // collection: on two cores the main thread then waits 16 ms or more.
  if (cores <= THREADS_BY_DEFAULT && lacks(POOL_SIZE_OPTION))
    options.push(`--v8-pool-size=${Math.max(1, cores - 1)}`);
  // Limit the young generation of the main thread. V8 sizes it by the machine's memory, at up to two semi-spaces of 64 MiB, and a
  // node cycles through all of it although few of its objects outlive a request. The limit can only be set when the process starts.
  if (lacks(SEMI_SPACE_OPTION)) options.push(`--max-semi-space-size=${SEMI_SPACE_MIB}`);
  // Every worker thread would get its own copy of the startup snapshot of Node.js, about 2 MiB that it does not use.
  // Disabling it costs about 60 ms of CPU time at each start.
  if (lacks(SNAPSHOT_OPTION)) options.push("--no-node-snapshot");
  return options;
}

/** Node.js accepts hyphens and underscores in the names of options. */
const POOL_SIZE_OPTION = /--v8[-_]pool[-_]size/;
const SNAPSHOT_OPTION = /--(no[-_])?node[-_]snapshot/;
const THREADS_BY_DEFAULT = 4;

const SEMI_SPACE_OPTION = /--max[-_]semi[-_]space[-_]size/;
/** With half of this, pipelined writes took about 4% more CPU time. */
const SEMI_SPACE_MIB = 16;

/**
 * The main thread keeps its limit. Left in place, the option would override the smaller limits of worker threads, and V8 would reject
 * the code that Node.js has compiled in advance under the default options.
 */
export function resetYoungGenerationOption(execArgv: readonly string[], setFlags: SetFlags): void {
  if (execArgv.some((word) => SEMI_SPACE_OPTION.test(word))) setFlags("--max-semi-space-size=0");
}
