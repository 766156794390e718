/** Tunes Node.js, V8 and glibc for a node's process. */
import { availableParallelism } from "node:os";
import { canExecve, type ExecveFacts } from "../execve-support.ts";
import { readFileSync, existsSync } from "node:fs";
import module from "node:module";
import { join } from "node:path";

/*
 * Enables V8's compile cache, because parsing the program takes a fifth of a start.
 *
 * The cache is executable code, so it is kept only in a folder that ships with the program, and never in the temporary
 * directory that Node.js would choose. If that folder is missing or not writable, every start compiles the program
 * again.
 */

const FOLDER = "compiled";
const NODE_SUBFOLDER = "node";

/**
 * Applies to later imports. Node.js validates the cache against the sources and its own version. Nodes run without the
 * startup snapshot and would reject the code of the other commands, so they have their own subfolder.
 */
export function useCompiledCode(programFolder: string, isNode: boolean): void {
  const folder = join(programFolder, FOLDER);
  if (existsSync(folder)) module.enableCompileCache(isNode ? join(folder, NODE_SUBFOLDER) : folder);
}

/** Writes new cache entries now. Node.js would do so on exit, which a node may never reach. */
export function keepCompiledCode(): void {
  module.flushCompileCache();
}

/*
 * V8 settings for a node's process. V8's defaults suit web pages and short programs. With three nodes on two cores and
 * 200 clients, these settings save about a tenth of the CPU time per write (median of six rounds, ratios 0.69 to 0.96).
 *
 * No setting changes behavior. A Node.js version that does not know one prints a warning and runs without it.
 */

/** Sets V8 options by their command-line names. */
export type SetFlags = (flags: string) => void;

export const ENGINE_FLAGS: readonly string[] = [
  /**
   * Lets the heap grow to three times the live size before the next full collection (V8 itself allows up to four for
   * programs that allocate fast). A node allocates little on the heap, so V8 would allow only 10%, but each batch of
   * writes adds buffers that live as long as the log cache. That triggered a full collection of 25 MB every other
   * second, which freed almost nothing. The cost is at most 50 MB more for 25 MB of live data.
   */
  "--heap-growing-percent=200",
  /**
   * Optimizes a function after this many calls instead of 3000. Code that runs once per batch of writes runs a few
   * hundred times a second, and would stay slow for ten seconds or more after each restart.
   */
  "--invocation-count-for-turbofan=500",
  /**
   * Raises the inlining budget from 920 bytes. The keyspace consists of many short functions that reread the same
   * header unless they are compiled together. This saves 5% of the CPU time per write.
   */
  "--max-inlined-bytecode-size-cumulative=3000",
  /**
   * Once objects from an allocation site have lived long, as requests do in a burst, V8 allocates later ones in the old
   * generation, even after the burst. They then retain what they reference until a full collection. After 1,000
   * semantic cache inserts, that was the body of every query, and caused a full collection per 1,600 queries. A node's
   * long-lived data is off the heap anyway.
   */
  "--no-allocation-site-pretenuring",
  /**
   * V8 shrinks an idle young generation to 1 MiB, and doubles it only after as much as it holds has survived. Few
   * request objects survive, so a loaded node would stay at 2 MiB for minutes and pause whenever that is full. This
   * makes it grow in one step.
   */
  "--semi-space-growth-factor=16",
];

/**
 * Applies to all threads. Call it once, after the node has started: with non-default flags, Node.js discards the
 * precompiled code of its own modules and recompiles them in every thread.
 */
export function tuneEngine(setFlags: SetFlags): void {
  for (const flag of ENGINE_FLAGS) setFlags(flag);
}

/**
 * Replaces these getters of the global object with plain values, which optimized code can treat as constants instead of
 * calling them at each use.
 */
export function settleGlobals(global: object): void {
  for (const name of ["Buffer", "performance", "process"]) {
    const value: unknown = Reflect.get(global, name);
    Object.defineProperty(global, name, { value, writable: true, configurable: true });
  }
}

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
export function withHugePages(environment: Environment): Environment | null {
  const given = environment[VARIABLE] ?? "";
  if (given.includes(TUNABLE)) return null;

  const all = Object.entries(environment).filter(([, value]) => value !== undefined);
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

/**
 * Applies the options of Node.js, V8 and glibc that take effect only at process start. A node re-executes itself with them, keeping
 * its process ID, before it does anything else. Returns only if the process needs no further options or cannot be replaced.
 */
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
