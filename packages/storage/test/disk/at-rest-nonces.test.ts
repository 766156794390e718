import { describe, expect, it } from "vitest";
import type { FileHandle, FileSystem } from "../../src/disk/files/file-system.ts";
import { keySlotAt } from "../../src/disk/encryption/file-envelope.ts";
import { FaultFileSystem } from "./fault-file-system.ts";
import { atRestKeys, entries, hardState, open, segmentPath } from "./log-fixtures.ts";
import { SeededRandom } from "./seeded-random.ts";

/** Records every encrypted record that is written, whether or not it becomes durable. */
class NonceWatch implements FileSystem {
  readonly #disk: FaultFileSystem;
  /** Maps each pair of wrapped data key and nonce to the ciphertext written with it. */
  readonly seen: Map<string, string> = new Map();
  readonly reused: string[] = [];
  records = 0;

  constructor(disk: FaultFileSystem) {
    this.#disk = disk;
  }

  open(path: string, mode: "create" | "read" | "readWrite"): FileHandle {
    const handle = this.#disk.open(path, mode);
    return {
      ...handle,
      write: (bytes, position) => {
        this.#note(path, bytes, position);
        handle.write(bytes, position);
      },
    };
  }

  #note(path: string, bytes: Uint8Array, position: number): void {
    const isRecord = position >= 512 && bytes.length >= 64 && (bytes[5] & 2) !== 0;
    if (!isRecord) {
      return;
    }
    this.records += 1;
    const wrapped = this.#disk.contents(path).subarray(keySlotAt(0), keySlotAt(1));
    const nonce = [bytes.subarray(48, 56), bytes.subarray(8, 12)];
    const id = [wrapped, ...nonce].map((part) => Buffer.from(part).toString("hex")).join(" ");
    const message = Buffer.from(bytes).toString("hex");
    const before = this.seen.get(id);
    if (before !== undefined && before !== message) {
      this.reused.push(id);
    }
    this.seen.set(id, message);
  }

  exists = (path: string): boolean => this.#disk.exists(path);
  list = (directory: string): string[] => this.#disk.list(directory);
  makeDirectory = (directory: string): void => this.#disk.makeDirectory(directory);
  rename = (from: string, to: string): void => this.#disk.rename(from, to);
  remove = (path: string): void => this.#disk.remove(path);
  syncDirectory = (directory: string): void => this.#disk.syncDirectory(directory);
}

/**
 * Crashes while the second record is being written, so that the record may be torn. After recovery, writes another record, which
 * replaces a torn record or follows an intact one.
 */
function rewriteAfterCrash(seed: number, randomBytes: (count: number) => Uint8Array) {
  const disk = new FaultFileSystem();
  const watch = new NonceWatch(disk);
  const options = { encryption: atRestKeys, randomBytes, segmentBytes: 8192 };
  const { log } = open(watch, options);
  log.append({ hardState: hardState(1), entries: entries(1, 1, 1, 300) });
  log.sync();
  // The record is written but never synced, so the crash may lose part of it.
  disk.stepsLeft = 1;
  log.append({ hardState: hardState(2), entries: entries(2, 1, 1, 1500) });
  expect(() => log.sync()).toThrow("cannot be written any more");
  disk.crash(new SeededRandom(seed));
  const again = open(watch, options);
  again.log.append({ hardState: hardState(9), entries: entries(2, 1, 9, 1500) });
  again.log.sync();
  again.log.close();
  expect(open(disk, options).recovered.entries.at(-1)?.term).toBe(9);
  return { watch, isCut: again.recovered.entries.length === 1 };
}

describe("nonces of log records", () => {
  it("S40: are never reused, even when a torn record is overwritten with the same sequence number", () => {
    const random = new SeededRandom(7);
    let cut = 0;
    for (let seed = 0; seed < 60; seed += 1) {
      const { watch, isCut } = rewriteAfterCrash(seed, (count) => random.bytes(count));
      cut += isCut ? 1 : 0;
      expect(watch.records).toBe(3);
      expect(watch.seen.size).toBe(3);
      expect(watch.reused).toEqual([]);
    }
    expect(cut).toBeGreaterThan(10);
  });

  it("are detected as reused by this test's own check if the random source always returns the same bytes", () => {
    const reused = Array.from({ length: 20 }, (_, seed) => {
      const { watch, isCut } = rewriteAfterCrash(seed, (count) => new Uint8Array(count).fill(5));
      expect(watch.reused.length).toBe(isCut ? 1 : 0);
      return watch.reused.length;
    });
    expect(reused).toContain(1);
  });

  it("S40: come from the injected random source, so that the same seed gives the same file bytes and another seed gives different bytes", () => {
    const contents = (seed: number): string => {
      const random = new SeededRandom(seed);
      const disk = new FaultFileSystem();
      const { log } = open(disk, {
        encryption: atRestKeys,
        randomBytes: (count) => random.bytes(count),
      });
      log.append({ hardState: hardState(1), entries: entries(1, 3) });
      log.sync();
      log.close();
      return Buffer.from(disk.contents(segmentPath(1))).toString("hex");
    };
    expect(contents(1)).toBe(contents(1));
    expect(contents(1)).not.toBe(contents(2));
  });
});
