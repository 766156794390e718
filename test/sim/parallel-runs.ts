/** Splits a range of seeds across several processes. Seeds are independent of each other. */
import { fork, type ChildProcess } from "node:child_process";
import { constants } from "node:os";

/** Totals over several runs. */
export interface Tally {
  passed: number;
  failed: number;
  virtualMs: number;
  cpuMs: number;
  operations: number;
  steps: number;
  readonly faults: Record<string, number>;
}

export function newTally(): Tally {
  return { passed: 0, failed: 0, virtualMs: 0, cpuMs: 0, operations: 0, steps: 0, faults: {} };
}

export function addTally(sum: Tally, part: Tally): void {
  sum.passed += part.passed;
  sum.failed += part.failed;
  sum.virtualMs += part.virtualMs;
  sum.cpuMs += part.cpuMs;
  sum.operations += part.operations;
  sum.steps += part.steps;
  for (const [kind, count] of Object.entries(part.faults))
    sum.faults[kind] = (sum.faults[kind] ?? 0) + count;
}

/**
 * The number of seeds per process. JIT warm-up takes the first fifty, and much larger chunks would leave one process running alone
 * at the end.
 */
const PIECE_SEEDS_MAX = 250;

/**
 * Runs `count` seeds starting at `from` in `jobs` child processes. Each gets `--seeds`, `--from`, `--tally` and
 * `options`, and inherits the output streams.
 */
export async function runInProcesses(options: {
  readonly program: string;
  readonly from: number;
  readonly count: number;
  readonly jobs: number;
  readonly options: readonly string[];
}): Promise<Tally> {
  const sum = newTally();
  let next = options.from;
  const end = options.from + options.count;
  const pieceSeeds = Math.min(PIECE_SEEDS_MAX, Math.ceil(options.count / options.jobs));
  const work = async (): Promise<void> => {
    while (next < end) {
      const from = next;
      const count = Math.min(pieceSeeds, end - from);
      next += count;
      addTally(sum, await runPiece(options, from, count));
    }
  };
  process.on("SIGINT", endWithPieces).on("SIGTERM", endWithPieces);
  try {
    await Promise.all(Array.from({ length: options.jobs }, work));
  } finally {
    process.off("SIGINT", endWithPieces).off("SIGTERM", endWithPieces);
    for (const child of running) child.kill("SIGKILL");
  }
  return sum;
}

const running = new Set<ChildProcess>();

/** The children never yield, so they would not notice that the parent is gone. */
function endWithPieces(signal: NodeJS.Signals): void {
  for (const child of running) child.kill("SIGKILL");
  process.exit(128 + constants.signals[signal]);
}

function runPiece(
  { program, options }: { readonly program: string; readonly options: readonly string[] },
  from: number,
  count: number,
): Promise<Tally> {
  return new Promise((resolve, reject) => {
    const piece = ["--seeds", String(count), "--from", String(from), "--tally", ...options];
    const child = fork(program, piece, { stdio: ["ignore", "inherit", "inherit", "ipc"] });
    running.add(child);
    let tally: Tally | null = null;
    child.on("message", (message) => {
      tally = message as Tally;
    });
    child.on("error", reject);
    child.on("exit", (code, signal) => {
      running.delete(child);
      if (tally !== null) resolve(tally);
      else
        reject(
          new Error(
            `the process with seeds from ${from} exited without results: ${signal ?? code}`,
          ),
        );
    });
  });
}
