/** Runs of many seeds, cut in pieces for several processes: a seed needs nothing of another. */
import { fork, type ChildProcess } from "node:child_process";
import { constants } from "node:os";

/** What the runs of some seeds came to. */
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

/** Of the seeds that one process takes. It compiles during its first fifty; with far more it would be left alone at the end for long. */
const PIECE_SEEDS_MAX = 250;

/**
 * Runs `count` seeds from `from` on in `jobs` processes of the same program, each piece with `--seeds`, `--from`, `--tally` and what
 * else is in `options`. What they print comes out as it comes.
 */
export async function runSideBySide(options: {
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

/** The pieces compute without a pause, and would not notice that nobody waits for them. */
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
      else reject(new Error(`the process with seeds from ${from} ended: ${signal ?? code}`));
    });
  });
}
