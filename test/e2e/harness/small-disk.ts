/** A small tmpfs that a test can fill. It needs root. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, statfsSync, unlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

export class SmallDisk {
  readonly directory: string;

  static isPossible(): boolean {
    if (process.platform !== "linux") return false;
    const disk = SmallDisk.mount(64 * 1024);
    disk?.unmount();
    return disk !== null;
  }

  /** Returns null if mounting is not permitted. */
  static mount(sizeBytes: number): SmallDisk | null {
    const directory = mkdtempSync(join(tmpdir(), "ferrite-small-disk-"));
    const words = ["-t", "tmpfs", "-o", `size=${sizeBytes},mode=0700`, "tmpfs", directory];
    if (spawnSync("mount", words).status === 0) return new SmallDisk(directory);
    rmSync(directory, { recursive: true });
    return null;
  }

  private constructor(directory: string) {
    this.directory = directory;
  }

  get freeBytes(): number {
    const { bavail, bsize } = statfsSync(this.directory);
    return bavail * bsize;
  }

  /** Fills the free space with a ballast file. Call it again after the node has freed space. */
  fill(): void {
    const free = this.freeBytes;
    if (free > 0) writeFileSync(this.#ballast(), Buffer.alloc(free), { flag: "a" });
  }

  /** Frees the space that `fill` has taken. */
  freeSpace(): void {
    unlinkSync(this.#ballast());
  }

  unmount(): void {
    const { status, stderr } = spawnSync("umount", [this.directory]);
    if (status !== 0) throw new Error(`umount ${this.directory}: ${stderr.toString()}`);
    rmSync(this.directory, { recursive: true });
  }

  #ballast(): string {
    return join(this.directory, "ballast");
  }
}
