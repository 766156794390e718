/** Opens an RDB file on disk or on standard input. */
import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { systemProblem } from "@ferrite/node/text-files";
import { CliError } from "../errors.ts";
import type { World } from "../world.ts";
import { STANDARD_INPUT } from "../connection/password-file.ts";

const PIECE_BYTES = 256 * 1024;

export interface RdbFile {
  /** The name in messages. */
  readonly name: string;
  /** Null if the size is not known in advance. */
  readonly sizeBytes: number | null;
  /** Whether the file can be read more than once, unlike a pipe. */
  readonly isKept: boolean;
  /** Reads from the beginning. @throws CliError during iteration */
  open(): AsyncIterable<Uint8Array>;
}

/** @throws CliError badArgument for a missing or unreadable file */
export async function findRdbFile(world: World, path: string): Promise<RdbFile> {
  if (path === STANDARD_INPUT) {
    if (world.input.isTerminal) {
      throw new CliError("badArgument", "- means standard input, but nothing is piped to it");
    }
    return {
      name: "standard input",
      sizeBytes: null,
      isKept: false,
      open: () => world.input.pieces(),
    };
  }
  const facts = await stat(path).catch((error: unknown) => {
    throw unreadable(path, error);
  });
  const isKept = facts.isFile();
  return {
    name: path,
    sizeBytes: isKept ? facts.size : null,
    isKept,
    open: () => readPieces(path),
  };
}

async function* readPieces(path: string): AsyncGenerator<Uint8Array> {
  try {
    yield* createReadStream(path, { highWaterMark: PIECE_BYTES });
  } catch (error) {
    throw unreadable(path, error);
  }
}

function unreadable(path: string, error: unknown): CliError {
  const { reason, fix } = systemProblem(path, error as NodeJS.ErrnoException);
  return new CliError("badArgument", `${path} ${reason}; ${fix}`, { cause: error });
}
