/**
 * Reads the files that people name: whole, up to a limit, and with the reason in words where the system does not let it be.
 * At once for what is read at a start, and without holding up the event loop for the rest.
 */
import { closeSync, constants, fstatSync, openSync, readSync, type Stats } from "node:fs";
import { open, readdir } from "node:fs/promises";
import { decodeText } from "./decode-text.ts";
import {
  TextFileError,
  IS_DIRECTORY,
  IS_NO_FILE,
  systemProblem,
  type TextFileProblem,
} from "./errors.ts";

export interface ReadOptions {
  readonly bytesMax: number;
  /** How errors speak of the file, `tls-cert-file /etc/node.crt`; the path when left out. */
  readonly name?: string;
  /**
   * Whether a pipe will do, as `<(command)` of a shell makes one: for what is read once. Its end is waited for. Default:
   * only a regular file is read, as what is read again has to be there again.
   */
  readonly acceptsPipe?: boolean;
  /** Default true. */
  readonly followsLinks?: boolean;
  /** Throws when the file, which is open and has not been read, is not one to be trusted. */
  readonly check?: (stats: Stats) => void;
}

export interface FileBytes {
  readonly bytes: Buffer;
  /** The permissions, as chmod has them. */
  readonly mode: number;
}

/** @throws TextFileError missing, unreadable, notAFile, tooLarge; what `check` throws */
export async function readFileBytes(path: string, options: ReadOptions): Promise<FileBytes> {
  try {
    const handle = await open(path, openFlags(options));
    try {
      const stats = await handle.stat();
      const target = new Target(path, stats, options);
      while (target.wantsMore) {
        const { buffer, offset } = target.room();
        target.took((await handle.read(buffer, offset, buffer.length - offset, null)).bytesRead);
      }
      return target.result();
    } finally {
      await handle.close();
    }
  } catch (error) {
    throw refusal(path, options.name ?? path, error);
  }
}

/** @throws TextFileError missing, unreadable, notAFile, tooLarge; what `check` throws */
export function readFileBytesSync(path: string, options: ReadOptions): FileBytes {
  try {
    const file = openSync(path, openFlags(options));
    try {
      const target = new Target(path, fstatSync(file), options);
      while (target.wantsMore) {
        const { buffer, offset } = target.room();
        target.took(readSync(file, buffer, offset, buffer.length - offset, null));
      }
      return target.result();
    } finally {
      closeSync(file);
    }
  } catch (error) {
    throw refusal(path, options.name ?? path, error);
  }
}

/** The text of a file, every line of it ended by one line feed. @throws TextFileError */
export async function readTextFile(path: string, options: ReadOptions): Promise<string> {
  return decodeText((await readFileBytes(path, options)).bytes, options.name ?? path);
}

/** The same at once, for what is read before anything runs. @throws TextFileError */
export function readTextFileSync(path: string, options: ReadOptions): string {
  return decodeText(readFileBytesSync(path, options).bytes, options.name ?? path);
}

/** The names in a directory. @throws TextFileError missing, unreadable, notAFile */
export async function readDirectory(path: string, name: string = path): Promise<readonly string[]> {
  try {
    return await readdir(path);
  } catch (error) {
    const isFile = (error as NodeJS.ErrnoException).code === "ENOTDIR";
    throw isFile
      ? new TextFileError(name, {
          code: "notAFile",
          reason: "cannot be read: it, or a part of its path, is not a directory",
          fix: "name a directory",
        })
      : refusal(path, name, error);
  }
}

function openFlags({ acceptsPipe = false, followsLinks = true }: ReadOptions): number {
  // A named pipe without a writer would keep the open waiting for ever.
  const wait = acceptsPipe ? 0 : constants.O_NONBLOCK;
  return constants.O_RDONLY | wait | (followsLinks ? 0 : constants.O_NOFOLLOW);
}

const PIPE_ROOM_BYTES = 64 * 1024;

/** Where the bytes of one file go. Those that were moved elsewhere are wiped: they may be a secret's. */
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
    // One byte more, by which a file that has grown is noticed.
    this.#buffer = Buffer.alloc(stats.isFile() ? stats.size + 1 : PIPE_ROOM_BYTES);
  }

  room(): { readonly buffer: Buffer; readonly offset: number } {
    if (this.#length === this.#buffer.length) {
      const larger = Buffer.alloc(this.#buffer.length * 2);
      this.#buffer.copy(larger);
      this.#buffer.fill(0);
      this.#buffer = larger;
    }
    return { buffer: this.#buffer, offset: this.#length };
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

/** Errors of the system in words; others as they are. */
function refusal(path: string, name: string, error: unknown): unknown {
  if (typeof (error as NodeJS.ErrnoException).errno !== "number") return error;
  const problem = systemProblem(path, error as NodeJS.ErrnoException);
  return new TextFileError(name, problem, { cause: error });
}
