/** Makes one node's disk syncs hang or slow down until `recover` is called. */
import { spawnSync } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";

const PRELOAD = new URL("hung-disk-preload.ts", import.meta.url).href;

export class HungDisk {
  /** Environment for the node's process. Syncs are unaffected until `hang` or `slow`. */
  readonly environment: Readonly<Record<string, string>>;
  readonly #hangFile: string;
  readonly #slowFile: string;

  /** `stem` is a unique path prefix for the flag files, outside the node's data directory. */
  constructor(stem: string) {
    this.#hangFile = `${stem}.hangs`;
    this.#slowFile = `${stem}.slow`;
    this.environment = {
      NODE_OPTIONS: `--disable-warning=ExperimentalWarning --import=${PRELOAD}`,
      TEST_DISK_HANGS_WHILE: this.#hangFile,
      TEST_DISK_SLOW_WHILE: this.#slowFile,
    };
  }

  /** Blocks all further syncs. Syncs in progress complete. */
  hang(): void {
    writeFileSync(this.#hangFile, "");
  }

  /** Like `hang`, but the thread blocks in the kernel, where Node.js cannot terminate it. */
  hangInKernel(): void {
    const { status, stderr } = spawnSync("mkfifo", [this.#hangFile]);
    if (status !== 0) throw new Error(`mkfifo ${this.#hangFile}: ${stderr.toString()}`);
  }

  /** Delays each further sync. */
  slow(delayMs: number): void {
    writeFileSync(this.#slowFile, String(delayMs));
  }

  /** Releases the blocked syncs and removes the delay. */
  recover(): void {
    rmSync(this.#hangFile, { force: true });
    rmSync(this.#slowFile, { force: true });
  }
}
