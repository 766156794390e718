/**
 * Shifts a running node's wall clock with libfaketime (Debian package `faketime`). The monotonic clock is unaffected,
 * as when an operator sets the time.
 */
import { existsSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** The library is searched for in these folders and in their multiarch subfolders. */
const LIBRARY_FOLDERS = ["/usr/lib", "/usr/lib64", "/usr/local/lib"];
const LIBRARY = join("faketime", "libfaketimeMT.so.1");
/** How often the library rereads its file. */
const REREAD_SECONDS = 1;

export class ShiftedClock {
  readonly environment: Readonly<Record<string, string>>;
  readonly #file: string;

  /** `file` holds the offset, and must not be on the node's own disk. */
  constructor(library: string, file: string) {
    this.#file = file;
    this.environment = {
      LD_PRELOAD: library,
      FAKETIME_TIMESTAMP_FILE: file,
      FAKETIME_CACHE_DURATION: String(REREAD_SECONDS),
      FAKETIME_DONT_FAKE_MONOTONIC: "1",
    };
    this.set(0);
  }

  /** Path of the library, or null when it is not installed. */
  static library(): string | null {
    for (const folder of LIBRARY_FOLDERS) {
      if (!existsSync(folder)) continue;
      for (const path of [join(folder, LIBRARY), ...ofArchitectures(folder)]) {
        if (existsSync(path)) return path;
      }
    }
    return null;
  }

  /** Sets the offset, which may be negative. It takes effect within a second. */
  set(aheadSeconds: number): void {
    writeFileSync(this.#file, `${aheadSeconds >= 0 ? "+" : ""}${aheadSeconds}\n`);
  }
}

function ofArchitectures(folder: string): string[] {
  const names = readdirSync(folder).filter((name) => name.includes("-linux-"));
  return names.map((name) => join(folder, name, LIBRARY));
}
