/** A file system that can be frozen, so that writes block as on an unresponsive device. It needs root. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const IMAGE_SIZE = "16M";

function succeeds(program: string, ...words: readonly string[]): boolean {
  return spawnSync(program, words).status === 0;
}

export class FreezableDisk {
  readonly directory: string;
  readonly #home: string;

  static isPossible(): boolean {
    const disk = FreezableDisk.mount();
    disk?.unmount();
    return disk !== null;
  }

  /** Returns null if mounting an image is not permitted. */
  static mount(): FreezableDisk | null {
    const home = mkdtempSync(join(tmpdir(), "ferrite-freezable-disk-"));
    const image = join(home, "image");
    const directory = mkdtempSync(join(home, "mounted-"));
    const isMounted =
      succeeds("truncate", "--size", IMAGE_SIZE, image) &&
      succeeds("mkfs.ext4", "-q", image) &&
      succeeds("mount", "-o", "loop", image, directory);
    if (isMounted) return new FreezableDisk(home, directory);
    rmSync(home, { recursive: true });
    return null;
  }

  private constructor(home: string, directory: string) {
    this.#home = home;
    this.directory = directory;
  }

  freeze(): void {
    if (!succeeds("fsfreeze", "--freeze", this.directory)) throw new Error("it does not freeze");
  }

  /** Unfreezes the file system. It is safe to call when the file system is not frozen. */
  thaw(): void {
    spawnSync("fsfreeze", ["--unfreeze", this.directory]);
  }

  unmount(): void {
    this.thaw();
    if (!succeeds("umount", this.directory)) throw new Error(`${this.directory} stays mounted`);
    rmSync(this.#home, { recursive: true });
  }
}
