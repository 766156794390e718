/**
 * An ext4 file system that is larger than its backing store, like a thin volume or NFS. A write succeeds, and the
 * following sync fails for lack of space. It needs root.
 */
import { spawnSync } from "node:child_process";
import { mkdirSync, truncateSync, unlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { SmallDisk } from "./small-disk.ts";

const MEBIBYTE = 1024 ** 2;
/** More files than any test creates. */
const FILES = 64;
/** The size that the file system claims to have. */
const SIZE_BYTES = 64 * MEBIBYTE;

export class ThinDisk {
  readonly directory: string;
  readonly #below: SmallDisk;
  readonly #image: string;

  /** `backingBytes` is the size of the backing store. Returns null if mounting is not permitted. */
  static mount(backingBytes: number): ThinDisk | null {
    const below = SmallDisk.mount(backingBytes);
    if (below === null) return null;
    const disk = new ThinDisk(below);
    if (disk.#make() && disk.#attach()) {
      disk.#warmUp();
      return disk;
    }
    below.unmount();
    return null;
  }

  private constructor(below: SmallDisk) {
    this.#below = below;
    this.directory = join(below.directory, "mounted");
    this.#image = join(below.directory, "image");
  }

  /** Fills the backing store. */
  fill(): void {
    this.#below.fill();
  }

  freeSpace(): void {
    this.#below.freeSpace();
  }

  /** Lets `work` modify the image while it is unmounted, so that no block is cached. */
  change(work: (image: string) => void): void {
    run("umount", this.directory);
    work(this.#image);
    if (!this.#attach()) throw new Error("the changed file system can not be mounted");
  }

  unmount(): void {
    run("umount", this.directory);
    this.#below.unmount();
  }

  #make(): boolean {
    mkdirSync(this.directory);
    writeFileSync(this.#image, "");
    truncateSync(this.#image, SIZE_BYTES);
    // No journal, because a failed journal write would abort the whole file system.
    const features = "^has_journal,metadata_csum";
    const words = ["-q", "-m", "0", "-b", "4096", "-O", features, this.#image];
    return spawnSync("mkfs.ext4", words).status === 0;
  }

  /** Allocates the file system's metadata in advance, so that only file data runs out of space. */
  #warmUp(): void {
    const names = Array.from({ length: FILES }, (_, at) => join(this.directory, `warm-${at}`));
    for (const name of names) writeFileSync(name, "x");
    run("sync", "--file-system", this.directory);
    for (const name of names) unlinkSync(name);
    run("sync", "--file-system", this.directory);
  }

  #attach(): boolean {
    return spawnSync("mount", ["-o", "loop", this.#image, this.directory]).status === 0;
  }
}

function run(program: string, ...words: readonly string[]): void {
  const { status, stderr } = spawnSync(program, words);
  if (status !== 0) throw new Error(`${program} ${words.join(" ")}: ${stderr.toString()}`);
}
