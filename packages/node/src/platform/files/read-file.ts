/** Reads user-specified files up to a size limit, with readable errors. The synchronous variants are for startup. */
import { closeSync, constants, fstatSync, openSync, readSync, type Stats } from "node:fs";
import { open, readdir } from "node:fs/promises";
import { decodeText } from "./decode-text.ts";
import {
  TextFileError,
  IS_DIRECTORY,
  IS_NO_FILE,
  systemProblem,
  cannotRead,
  type TextFileProblem,
} from "./errors.ts";

export interface ReadOptions {
  readonly bytesMax: number;
  /** Names the file in errors, as in `tls-cert-file /etc/node.crt`. Defaults to the path. */
  readonly name?: string;
  /**
   * Accepts a pipe, such as a shell's `<(command)`, and waits for its end. Only for files that are read once. Default
   * false.
   */
  readonly acceptsPipe?: boolean;
  /** Default true. */
  readonly followsLinks?: boolean;
  /** Runs after opening and before reading. It throws to reject an untrusted file. */
  readonly check?: (stats: Stats) => void;
}

export interface FileBytes {
  readonly bytes: Buffer;
  /** The permission bits. */
  readonly mode: number;
}

/** @throws TextFileError missing, unreadable, notAFile, tooLarge; any error of `check` */
export async function readFileBytes(path: string, options: ReadOptions): Promise<FileBytes> {
  try {
    await using handle = await open(path, openFlags(options));
    const target = new Target(path, await handle.stat(), options);
    while (target.wantsMore) target.took((await handle.read(target.freeSpace())).bytesRead);
    return target.result();
  } catch (error) {
    throw refusal(path, options.name ?? path, error);
  }
}

/** @throws TextFileError missing, unreadable, notAFile, tooLarge; any error of `check` */
export function readFileBytesSync(path: string, options: ReadOptions): FileBytes {
  try {
    const file = openSync(path, openFlags(options));
    try {
      const target = new Target(path, fstatSync(file), options);
      while (target.wantsMore) target.took(readSync(file, target.freeSpace()));
      return target.result();
    } finally {
      closeSync(file);
    }
  } catch (error) {
    throw refusal(path, options.name ?? path, error);
  }
}

/** Line endings are converted to `\n`. @throws TextFileError */
export async function readTextFile(path: string, options: ReadOptions): Promise<string> {
  return decodeText((await readFileBytes(path, options)).bytes, options.name ?? path);
}

/** @throws TextFileError */
export function readTextFileSync(path: string, options: ReadOptions): string {
  return decodeText(readFileBytesSync(path, options).bytes, options.name ?? path);
}

/** The names in a directory. @throws TextFileError missing, unreadable, notAFile */
export async function readDirectory(path: string, name: string = path): Promise<readonly string[]> {
  try {
    return await readdir(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOTDIR") throw refusal(path, name, error);
    const cause = "it, or a part of its path, is not a directory";
    throw new TextFileError(name, cannotRead("notAFile", cause, "name a directory"));
  }
}

function openFlags({ acceptsPipe = false, followsLinks = true }: ReadOptions): number {
  // Without O_NONBLOCK, opening a named pipe that has no writer would block forever.
  const wait = acceptsPipe ? 0 : constants.O_NONBLOCK;
  return constants.O_RDONLY | wait | (followsLinks ? 0 : constants.O_NOFOLLOW);
}

const PIPE_BUFFER_BYTES = 64 * 1024;

/** The growing buffer for one file. Outgrown buffers are wiped, because they may hold a secret. */
class Target {
  readonly #path: string;
  readonly #options: ReadOptions;
  readonly #mode: number;
  #buffer: Buffer;
  #length = 0;
  wantsMore = true;

  constructor(path: string, stats: Stats, options: ReadOptions) {
    this.#path = path;
    this.#options = options;
    this.#mode = stats.mode & 0o7777;
    if (stats.isDirectory()) throw this.#refuse(IS_DIRECTORY);
    if (!stats.isFile() && options.acceptsPipe !== true) throw this.#refuse(IS_NO_FILE);
    options.check?.(stats);
    if (stats.size > options.bytesMax) throw this.#tooLarge();
    // The extra byte detects a file that has grown.
    this.#buffer = Buffer.alloc(stats.isFile() ? stats.size + 1 : PIPE_BUFFER_BYTES);
  }

  freeSpace(): Buffer {
    if (this.#length === this.#buffer.length) {
      const larger = Buffer.alloc(this.#buffer.length * 2);
      this.#buffer.copy(larger);
      this.#buffer.fill(0);
      this.#buffer = larger;
    }
    return this.#buffer.subarray(this.#length);
  }

  took(count: number): void {
    this.#length += count;
    this.wantsMore = count > 0;
    if (this.#length > this.#options.bytesMax) throw this.#tooLarge();
  }

  result(): FileBytes {
    return { bytes: this.#buffer.subarray(0, this.#length), mode: this.#mode };
  }

  #tooLarge(): TextFileError {
    const reason = `cannot be read: it has more than ${this.#options.bytesMax} bytes`;
    return this.#refuse({ code: "tooLarge", reason, fix: "check that it is the right one" });
  }

  #refuse(problem: TextFileProblem): TextFileError {
    return new TextFileError(this.#options.name ?? this.#path, problem);
  }
}

/** Converts system errors to `TextFileError`, and passes others through. */
function refusal(path: string, name: string, error: unknown): unknown {
  if (typeof (error as NodeJS.ErrnoException).errno !== "number") return error;
  const problem = systemProblem(path, error as NodeJS.ErrnoException);
  return new TextFileError(name, problem, { cause: error });
}
