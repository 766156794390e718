/** Runs `replay.ts` under callgrind for one role, and counts rows in its forks. */
import { spawn, type ChildProcessByStdio } from "node:child_process";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";
import { BenchError } from "../errors.ts";
import {
  BY_ADDRESS,
  byFunction,
  CALLGRIND,
  ENVIRONMENT,
  exitOf,
  RUN_MS_MAX,
  totalOf,
} from "./callgrind.ts";
import type { Recording, Role } from "./memory-cluster.ts";
import type { Program } from "./program.ts";
import type { ReplayResult } from "./replay.ts";

/** The cost of one request on one node. */
export interface Count {
  readonly instructions: number;
  readonly allocatedBytes: number;
  /** The instructions of each function, with what V8 has inlined into it. It is empty unless `byFunction` is set. */
  readonly functions: ReadonlyMap<string, number>;
}

export interface CountOptions {
  readonly byFunction: boolean;
  readonly inlining: boolean;
}

/** A node's own options depend on the number of cores. */
const CORES = 2;
/** What the benchmark adds to the node's own options. */
const NODE_OPTIONS = [
  // V8 compiles and collects on the main thread, on a schedule that does not depend on the clock.
  "--predictable",
  "--hash-seed=1",
  "--no-memory-reducer",
  // A full collection is then one call, which the count can leave out.
  "--no-incremental-marking",
  "--expose-gc",
  "--perf-basic-prof",
  "--perf-basic-prof-path=.",
  "--disable-warning=ExperimentalWarning",
];
const CALLGRIND_OPTIONS = [
  "--vgdb=no",
  "--callgrind-out-file=counts.%p",
  // One full collection takes more instructions than most rows count, and would multiply the figure of a row that it falls into.
  "--toggle-collect=v8::internal::MarkCompactCollector::CollectGarbage()",
  "--collect-atstart=yes",
];

export class Counter implements AsyncDisposable {
  readonly #folder: string;
  readonly #member: number;
  readonly #options: CountOptions;
  readonly #child: ChildProcessByStdio<Writable, Readable, null>;
  readonly #exited: Promise<unknown>;
  /** For each request, receives the process ID and wait status of its fork. */
  readonly #forks: ((fork: readonly number[]) => void)[] = [];

  /** The common warm-up is the same in every recording. */
  constructor(program: Program, role: Role, recording: Recording, options: CountOptions) {
    this.#folder = join(program.folder, role);
    this.#member = recording.members[role];
    this.#options = options;
    recording.traces.common[this.#member].save(join(this.#folder, "common"));
    const ownOptions = program.cluster.runtimeOptions(CORES, [], {});
    const [command, ...args] = [
      ...CALLGRIND,
      ...CALLGRIND_OPTIONS,
      ...(options.byFunction ? BY_ADDRESS : []),
      program.node,
      ...ownOptions,
      // Under load, the young generation grows to its limit.
      ...ownOptions
        .filter((option) => option.startsWith("--max-semi"))
        .map((option) => option.replace("max", "min")),
      ...NODE_OPTIONS,
      ...(options.inlining ? [] : ["--no-turbo-inlining", "--no-maglev-inlining"]),
      "../replay.js",
      String(this.#member),
    ];
    this.#child = spawn(command, args, {
      cwd: this.#folder,
      env: ENVIRONMENT,
      stdio: ["pipe", "pipe", "inherit"],
    });
    this.#exited = exitOf(this.#child);
    this.#child.stdin.on("error", () => this.#child.kill("SIGKILL"));
    createInterface({ input: this.#child.stdout }).on("line", (line) => {
      const [request, ...fork] = line.split(" ").map(Number);
      this.#forks[request](fork);
    });
  }

  async count({ traces }: Recording, requests: number): Promise<Count> {
    const request = this.#forks.length;
    const folder = join(this.#folder, String(request));
    try {
      traces.warmup[this.#member].save(join(folder, "warmup"));
      traces.counted[this.#member].save(join(folder, "counted"));
      const pid = await this.#fork(request);
      const read = (name: string): string => readFileSync(join(this.#folder, name), "utf8");
      const result: ReplayResult = JSON.parse(read(`${request}/result.json`));
      const profile = read(`counts.${pid}.1`);
      // The next scavenge counts in proportion, so that it matters little whether it falls just inside or outside the counted rounds.
      const scavenge = totalOf(read(`counts.${pid}.2`)) * result.youngShare;
      const codeMap = (): string =>
        read(`perf-${this.#child.pid}.map`) + read(`${request}/code.map`);
      const functions = this.#options.byFunction
        ? byFunction(profile, codeMap(), requests).set("(the next scavenge)", scavenge / requests)
        : new Map<string, number>();
      return {
        instructions: Math.round((totalOf(profile) + scavenge) / requests),
        allocatedBytes: Math.round(result.allocatedBytes / requests),
        functions,
      };
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  }

  /** Resolves with the fork's process ID when it has finished. */
  async #fork(request: number): Promise<number> {
    const finished = new Promise<readonly number[]>((resolve) => this.#forks.push(resolve));
    this.#child.stdin.write(new Uint8Array(Int32Array.of(request).buffer));
    using _timeout = setTimeout(() => this.#child.kill("SIGKILL"), RUN_MS_MAX);
    const [pid, status] = await Promise.race([finished, this.#exited.then(() => [])]);
    if (status !== 0) throw new BenchError("the replay under callgrind failed or timed out");
    return pid;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.#exited;
  }
}
