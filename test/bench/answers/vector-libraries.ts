/** Measures PyPI libraries on the same embeddings. They run in-process, without network, consensus or persistence. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { fileURLToPath } from "node:url";
import { BenchError } from "../errors.ts";
import type { Hits } from "./answer-load.ts";

const PROGRAM = fileURLToPath(new URL("./libraries.py", import.meta.url));
const run = promisify(execFile);

export interface LibraryJob {
  /** A file of 32-bit floats: the stored vectors, then the queries. */
  readonly file: string;
  readonly dimensions: number;
  readonly stored: number;
  /** The number of vectors that are stored for the first round of searches. */
  readonly few: number;
  readonly nearest: { readonly few: readonly number[]; readonly all: readonly number[] };
}

export interface LibraryResult {
  readonly name: string;
  readonly few: Hits;
  readonly all: Hits;
  /** The insert rate, per second of one thread's CPU time. */
  readonly addedPerSecond: number;
  readonly bytesEach: number;
}

export interface LibraryResults {
  readonly found: readonly LibraryResult[];
  /** The libraries that are not installed. */
  readonly missing: readonly string[];
}

export async function measureLibraries(python: string, job: LibraryJob): Promise<LibraryResults> {
  try {
    const { stdout } = await run(python, [PROGRAM, JSON.stringify(job)]);
    return JSON.parse(stdout) as LibraryResults;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return { found: [], missing: [python] };
    // Avoid the error's message, which quotes the whole command with a number for each query.
    const { code, stderr } = error as { readonly code?: unknown; readonly stderr?: string };
    const reason =
      stderr === undefined ? (error as Error).message : `exited with ${String(code)}\n${stderr}`;
    throw new BenchError(`${python}: ${reason}`);
  }
}
