/**
 * Reads `seeds-file` at every lookup, and watches it so that changes take effect at once. The file need not exist yet.
 *
 *   10.0.0.1:16379 10.0.0.2:16379    # several on a line
 *   _peer._tcp.ferrite.example.org
 */
import { parseSeed, type Seed } from "../../config/seed.ts";
import { readTextFile, watchPaths } from "../../platform/files/index.ts";
import { FILE_BYTES_MAX, FILE_SEEDS_MAX, FILE_SETTLES_MS } from "./limits.ts";

export interface ReadSeeds {
  readonly seeds: readonly Seed[];
  /** A description of the first error in the file, or null. The valid seeds are used regardless. */
  readonly problem: string | null;
}

export class SeedsFile {
  readonly #path: string;
  readonly #onChange: () => void;
  #endWatching: () => void = () => undefined;
  #settling: NodeJS.Timeout | null = null;
  #isClosed = false;

  constructor(path: string, onChange: () => void) {
    this.#path = path;
    this.#onChange = onChange;
  }

  async read(): Promise<ReadSeeds> {
    // Watch before reading, so that no change is missed. The watch is renewed each time, because symbolic links may have changed.
    this.#watch();
    const name = `seeds-file ${this.#path}`;
    try {
      return seedsIn(await readTextFile(this.#path, { bytesMax: FILE_BYTES_MAX, name }), name);
    } catch (error) {
      return { seeds: [], problem: `${error instanceof Error ? error.message : String(error)}.` };
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#endWatching();
    if (this.#settling !== null) clearTimeout(this.#settling);
  }

  #watch(): void {
    this.#endWatching();
    if (this.#isClosed) return;
    // If watching fails, the next lookup still reads the file.
    this.#endWatching = watchPaths(
      [this.#path],
      () => this.#changed(),
      () => undefined,
    );
  }

  #changed(): void {
    this.#settling ??= setTimeout(() => {
      this.#settling = null;
      this.#onChange();
    }, FILE_SETTLES_MS).unref();
  }
}

function seedsIn(text: string, name: string): ReadSeeds {
  const lines = text.split("\n").map((line) => line.replace(/#.*/, ""));
  const words = lines.flatMap((line, at) =>
    line.split(/[\s,]+/).flatMap((word) => (word === "" ? [] : [{ word, line: at + 1 }])),
  );
  const seeds: Seed[] = [];
  let problem: string | null = null;
  for (const { word, line } of words) {
    const seed = parseSeed(word);
    if (seed === null) {
      problem ??= `${name}: "${word.slice(0, 100)}" in line ${line} is neither host:port nor a name of SRV records.`;
    } else if (seeds.length < FILE_SEEDS_MAX) {
      seeds.push(seed);
    } else {
      problem ??= `${name} holds more than ${FILE_SEEDS_MAX} seeds: those after line ${line} are ignored.`;
    }
  }
  return { seeds, problem };
}
