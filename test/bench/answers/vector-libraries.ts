/** What libraries of PyPI take for the same embeddings, in the process that asks them: nothing is sent, agreed or kept. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { fileURLToPath } from "node:url";
import { BenchError } from "../errors.ts";
import type { Hits } from "./answer-load.ts";

const PROGRAM = fileURLToPath(new URL("./libraries.py", import.meta.url));
const run = promisify(execFile);

export interface LibraryJob {
  /** All numbers, 32 bits each: those that are stored, then the queries. */
  readonly file: string;
  readonly dimensions: number;
  readonly stored: number;
  /** Searched first, when there are no more. */
  readonly few: number;
  readonly nearest: { readonly few: readonly number[]; readonly all: readonly number[] };
}

export interface LibraryResult {
  readonly name: string;
  readonly few: Hits;
  readonly all: Hits;
  /** By processor time of one thread. */
  readonly addedPerSecond: number;
  readonly bytesEach: number;
}

export interface LibraryResults {
  readonly found: readonly LibraryResult[];
  /** Not installed. */
  readonly missing: readonly string[];
}

export async function measureLibraries(python: string, job: LibraryJob): Promise<LibraryResults> {
  try {
    const { stdout } = await run(python, [PROGRAM, JSON.stringify(job)]);
    return JSON.parse(stdout) as LibraryResults;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return { found: [], missing: [python] };
    // The message has the whole command, with a number for each query.
    const { code, stderr } = error as { readonly code?: unknown; readonly stderr?: string };
    const reason =
      stderr === undefined ? (error as Error).message : `ended with ${String(code)}\n${stderr}`;
    throw new BenchError(`${python}: ${reason}`);
  }
}
