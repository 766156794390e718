/**
 * A disk with crash semantics. After a power failure, each unsynced sector may be lost, so writes can be torn. Synced
 * data survives. Likewise, a file that was created or renamed without a directory sync may have its old name or be
 * missing.
 */
import type { FileHandle, FileSystem } from "@ferrite/storage";
import type { Prng } from "./prng.ts";

const SECTOR_BYTES = 512;

class Inode {
  /** The contents that reads return. */
  current: Buffer = Buffer.alloc(0);
  /** The contents after a crash that loses all unsynced writes. */
  durable: Buffer = Buffer.alloc(0);
  /** The sectors in which the current and the durable contents differ. */
  readonly dirty: Set<number> = new Set();

  write(bytes: Uint8Array, position: number): void {
    this.resize(Math.max(this.current.length, position + bytes.length));
    this.current.set(bytes, position);
    const last = Math.floor((position + bytes.length - 1) / SECTOR_BYTES);
    for (let sector = Math.floor(position / SECTOR_BYTES); sector <= last; sector++)
      this.dirty.add(sector);
  }

  resize(sizeBytes: number): void {
    if (sizeBytes === this.current.length) return;
    const resized = Buffer.alloc(sizeBytes);
    this.current.copy(resized, 0, 0, sizeBytes);
    this.current = resized;
  }

  sync(): void {
    if (this.durable.length !== this.current.length) {
      this.durable = Buffer.from(this.current);
    } else {
      for (const sector of this.dirty) {
        const start = sector * SECTOR_BYTES;
        if (start < this.current.length)
          this.current.copy(this.durable, start, start, start + SECTOR_BYTES);
      }
    }
    this.dirty.clear();
  }

  /** Power failure: each unsynced sector survives or not, at random. */
  crash(survives: () => boolean): void {
    const keepSize = this.dirty.size === 0 || survives();
    const survivor = Buffer.alloc(keepSize ? this.current.length : this.durable.length);
    this.durable.copy(survivor, 0, 0, survivor.length);
    for (const sector of [...this.dirty].sort((left, right) => left - right)) {
      if (!survives()) continue;
      const start = sector * SECTOR_BYTES;
      if (start < survivor.length) this.current.copy(survivor, start, start, start + SECTOR_BYTES);
    }
    this.current = survivor;
    this.sync();
  }
}

export type DiskOperation =
  | "create"
  | "open"
  | "read"
  | "write"
  | "sync"
  | "close"
  | "rename"
  | "remove"
  | "syncDirectory";

export function systemError(code: string, path: string): Error {
  return Object.assign(new Error(`${code}: virtual disk, ${path}`), { code });
}

export class VirtualDisk implements FileSystem {
  readonly #prng: Prng;
  /** The visible directory entries, and the durable ones. */
  #names: Map<string, Inode> = new Map();
  #durableNames: Map<string, Inode> = new Map();
  readonly #directories: Set<string> = new Set();
  /** The next sync fails with EIO when set. */
  failNextSync = false;
  /** Number of syncs that succeed before that failure. */
  syncsBeforeFailure = 0;
  /** The next write to a file whose path holds this text fails with EIO. */
  failNextWriteTo: string | null = null;
  #isFull = false;
  /** Bytes freed since the disk became full. */
  #freedBytes = 0;
  /** Syncs report success without making anything durable. */
  isLying = false;
  /** A fault has corrupted a file. */
  wasDamaged = false;
  /** Power failed while syncs were ignored, so acknowledged data may be lost undetectably. */
  hasLostSyncedData = false;
  /** Factor on the duration of a log write. */
  slowness = 1;
  /** Called for every successful write. */
  onWrite: (path: string, bytes: Uint8Array, position: number) => void = () => {};
  /** Called before an operation, which fails if this throws. */
  onOperation: (operation: DiskOperation, path: string) => void = () => {};
  /** The probability that an unsynced change survives a power failure. */
  survivalRate = 0.5;
  /** Incremented when the process ends, which invalidates open handles. */
  #epoch = 0;

  constructor(prng: Prng) {
    this.#prng = prng;
  }

  /** On a full disk, files can grow only into space that other files have freed. */
  get isFull(): boolean {
    return this.#isFull;
  }

  set isFull(isFull: boolean) {
    this.#isFull = isFull;
    this.#freedBytes = 0;
  }

  open(path: string, mode: "create" | "read" | "readWrite"): FileHandle {
    this.onOperation(mode === "create" ? "create" : "open", path);
    let inode = this.#names.get(path);
    if (mode === "create") {
      if (inode !== undefined) throw systemError("EEXIST", path);
      inode = new Inode();
      this.#names.set(path, inode);
    }
    if (inode === undefined) throw systemError("ENOENT", path);
    return this.#handle(inode, path);
  }

  exists(path: string): boolean {
    return this.#names.has(path) || this.#directories.has(path);
  }

  list(directory: string): string[] {
    const prefix = `${directory}/`;
    return [...this.#names.keys()]
      .filter((path) => path.startsWith(prefix) && !path.slice(prefix.length).includes("/"))
      .map((path) => path.slice(prefix.length))
      .sort();
  }

  makeDirectory(directory: string): void {
    this.#directories.add(directory);
  }

  rename(from: string, to: string): void {
    this.onOperation("rename", to);
    const inode = this.#names.get(from);
    if (inode === undefined) throw systemError("ENOENT", from);
    this.#freedBytes += this.#names.get(to)?.current.length ?? 0;
    this.#names.delete(from);
    this.#names.set(to, inode);
  }

  remove(path: string): void {
    this.onOperation("remove", path);
    const inode = this.#names.get(path);
    if (inode === undefined) throw systemError("ENOENT", path);
    this.#freedBytes += inode.current.length;
    this.#names.delete(path);
  }

  syncDirectory(directory: string): void {
    this.onOperation("syncDirectory", directory);
    const prefix = `${directory}/`;
    for (const path of this.#durableNames.keys()) {
      if (path.startsWith(prefix) && !this.#names.has(path)) this.#durableNames.delete(path);
    }
    for (const [path, inode] of this.#names) {
      if (path.startsWith(prefix)) this.#durableNames.set(path, inode);
    }
  }

  /** The process has ended but the machine has not, so unsynced writes stay visible and unsynced. */
  processEnded(): void {
    this.#epoch++;
    this.failNextSync = false;
    this.syncsBeforeFailure = 0;
    this.failNextWriteTo = null;
  }

  /** Power failure: each unsynced directory change survives or not, at random. */
  crash(): void {
    this.processEnded();
    if (this.isLying) this.hasLostSyncedData = true;
    const survives = (): boolean => this.#prng.chance(this.survivalRate);
    const survivors: Map<string, Inode> = new Map();
    const paths = [...new Set([...this.#names.keys(), ...this.#durableNames.keys()])].sort();
    for (const path of paths) {
      const current = this.#names.get(path);
      const durable = this.#durableNames.get(path);
      const kept = current === durable || survives() ? current : durable;
      if (kept !== undefined) survivors.set(path, kept);
    }
    for (const inode of new Set(survivors.values())) inode.crash(survives);
    this.#names = survivors;
    this.#durableNames = new Map(survivors);
  }

  /** All visible files, sorted by path. The caller must not modify the bytes. */
  *files(): Generator<{ readonly path: string; readonly bytes: Buffer }> {
    for (const path of [...this.#names.keys()].sort()) {
      yield { path, bytes: this.#names.get(path)!.current };
    }
  }

  /** The current and durable contents of all files, including files whose removal is not durable yet. */
  *traces(): Generator<{ readonly path: string; readonly bytes: Buffer }> {
    for (const names of [this.#names, this.#durableNames]) {
      for (const [path, { current, durable }] of names) {
        yield { path, bytes: current };
        yield { path, bytes: durable };
      }
    }
  }

  /** Corrupts a file's current and durable contents. */
  damage(path: string, bytes: Uint8Array, position: number): void {
    const inode = this.#names.get(path);
    if (inode === undefined) throw systemError("ENOENT", path);
    inode.current.set(bytes, position);
    if (position + bytes.length <= inode.durable.length) inode.durable.set(bytes, position);
  }

  /** Shortens a file durably. */
  truncate(path: string, sizeBytes: number): void {
    const inode = this.#names.get(path)!;
    inode.resize(sizeBytes);
    inode.sync();
  }

  /** Deletes a file durably. */
  lose(path: string): void {
    this.#names.delete(path);
    this.#durableNames.delete(path);
  }

  /** Returns an independent disk on which the visible files are durable. */
  copy(): VirtualDisk {
    const copy = new VirtualDisk(this.#prng);
    for (const directory of this.#directories) copy.#directories.add(directory);
    for (const { path, bytes } of this.files()) {
      const inode = new Inode();
      inode.current = Buffer.from(bytes);
      inode.durable = Buffer.from(bytes);
      copy.#names.set(path, inode);
      copy.#durableNames.set(path, inode);
    }
    return copy;
  }

  /** Takes over the files of a copy. */
  revertTo(copy: VirtualDisk): void {
    this.#names = copy.#names;
    this.#durableNames = copy.#durableNames;
  }

  #reserveSpace(growthBytes: number, path: string): void {
    if (!this.#isFull || growthBytes <= 0) return;
    if (growthBytes > this.#freedBytes) throw systemError("ENOSPC", path);
    this.#freedBytes -= growthBytes;
  }

  #handle(inode: Inode, path: string): FileHandle {
    const epoch = this.#epoch;
    const begin = (operation: DiskOperation): void => {
      if (epoch !== this.#epoch) throw systemError("EBADF", path);
      this.onOperation(operation, path);
    };
    return {
      write: (bytes, position) => {
        begin("write");
        if (this.failNextWriteTo !== null && path.includes(this.failNextWriteTo)) {
          this.failNextWriteTo = null;
          throw systemError("EIO", path);
        }
        this.#reserveSpace(position + bytes.length - inode.current.length, path);
        inode.write(bytes, position);
        this.onWrite(path, bytes, position);
      },
      read: (into, position) => {
        begin("read");
        return inode.current.copy(
          into,
          0,
          position,
          Math.min(inode.current.length, position + into.length),
        );
      },
      sync: () => {
        begin("sync");
        if (this.failNextSync && this.syncsBeforeFailure-- <= 0) {
          this.failNextSync = false;
          this.syncsBeforeFailure = 0;
          throw systemError("EIO", path);
        }
        if (!this.isLying) inode.sync();
      },
      reserve: (sizeBytes) => {
        begin("write");
        if (inode.current.length < sizeBytes) {
          this.#reserveSpace(sizeBytes - inode.current.length, path);
          inode.write(Buffer.alloc(sizeBytes - inode.current.length), inode.current.length);
        }
      },
      allocate: (startBytes, endBytes) => {
        begin("write");
        this.#reserveSpace(endBytes - inode.current.length, path);
        inode.write(Buffer.alloc(endBytes - startBytes), startBytes);
        return true;
      },
      truncate: (sizeBytes) => {
        begin("write");
        this.#freedBytes += Math.max(0, inode.current.length - sizeBytes);
        inode.resize(sizeBytes);
        inode.dirty.add(Math.floor(sizeBytes / SECTOR_BYTES));
      },
      sizeBytes: () => inode.current.length,
      close: () => this.onOperation("close", path),
    };
  }
}
