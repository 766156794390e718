import { describe, expect, it } from "vitest";
import type { AtRestKeys } from "../../src/disk/encryption/file-envelope.ts";
import { removalSliceBytes, type UnlinkedSpace } from "../../src/disk/files/gradual-removal.ts";
import type { LogOptions } from "../../src/disk/log/log-options.ts";
import { LogRing, MessageKind } from "../../src/disk/writer/log-ring.ts";
import { LogWorkerLoop, type UrgentRequest } from "../../src/disk/writer/log-worker-loop.ts";
import { prepareWrite, putWrite } from "../../src/disk/writer/write-codec.ts";
import { FaultFileSystem } from "./fault-file-system.ts";
import {
  entries,
  hardState,
  keysOf,
  open,
  plain,
  segmentPath,
  storageErrorOf,
} from "./log-fixtures.ts";

const voteFile = "/data/votes";

/** A disk on which each removed file goes on occupying `fileBytes` bytes until `free` releases them. */
class SlowDisk extends FaultFileSystem implements UnlinkedSpace {
  fileBytes = 0;
  leftBytes = 0;
  onFreed: (bytes: number) => void = () => undefined;

  override remove(path: string): void {
    super.remove(path);
    this.leftBytes += this.fileBytes;
  }

  free(bytesMax: number): number {
    const bytes = Math.min(bytesMax, this.leftBytes);
    this.leftBytes -= bytes;
    if (bytes > 0) {
      this.onFreed(bytes);
    }
    return bytes;
  }
}

/**
 * Runs the loop of the log's worker on the test's own thread. The test puts its requests into the ring buffer before it calls
 * `run`.
 */
class Bench {
  readonly disk: SlowDisk = new SlowDisk();
  readonly ring: LogRing = LogRing.create(65_536);
  readonly reported: string[] = [];
  readonly keys: AtRestKeys[] = [];
  readonly urgent: UrgentRequest[] = [];
  onSpace: (full: boolean) => void = () => undefined;
  onAnswer: (id: number) => void = () => undefined;
  readonly #loop: LogWorkerLoop;

  constructor(options: Partial<LogOptions> = {}) {
    this.#loop = new LogWorkerLoop(open(this.disk, options).log, this.ring, this.disk, {
      done: () => this.reported.push(`done ${this.ring.takeDone()}`),
      space: (lacks) => {
        this.reported.push(lacks === null ? "room" : "full");
        this.onSpace(lacks !== null);
      },
      takeUrgent: () => this.urgent.shift()!,
      answered: (id) => {
        this.reported.push(`answered ${id}`);
        this.onAnswer(id);
      },
      takeKeys: () => this.keys.shift()!,
      rolled: (count) => this.reported.push(`rolled ${count}`),
      nowMs: () => performance.now(),
    });
  }

  write(index: number, sizeBytes: number): void {
    const prepared = prepareWrite({
      hardState: hardState(index),
      entries: entries(index, 1, 1, sizeBytes),
    });
    const at = this.ring.claim(MessageKind.write, prepared.sizeBytes);
    putWrite(prepared, this.ring.bytes, at);
    this.ring.publish(prepared.sizeBytes);
  }

  useKeys(keys: AtRestKeys): void {
    this.keys.push(keys);
    this.#order(MessageKind.useKeys);
  }

  roll(): void {
    this.#order(MessageKind.roll);
  }

  ask(request: UrgentRequest): void {
    this.urgent.push(request);
    this.ring.announceUrgent();
  }

  close(): void {
    this.#order(MessageKind.close);
  }

  #order(kind: MessageKind): void {
    this.ring.claim(kind, 0);
    this.ring.publish(0);
  }

  run(): void {
    this.#loop.run();
  }
}

describe("the loop of the log's worker thread", () => {
  it("makes all pending writes durable with one sync", () => {
    const bench = new Bench();
    for (let index = 1; index <= 20; index += 1) {
      bench.write(index, 1);
    }
    bench.close();
    const before = bench.disk.fileSyncs;
    bench.run();
    expect(bench.disk.fileSyncs - before).toBe(1);
    expect(bench.reported).toEqual(["done 21"]);
    expect(open(bench.disk).recovered.entries).toHaveLength(20);
  });

  it("O19: reports a full disk once, retries on its own, and loses nothing", () => {
    const bench = new Bench();
    bench.disk.capacityBytes = bench.disk.usedBytes();
    bench.onSpace = (full) => {
      if (full) {
        bench.disk.capacityBytes = Infinity;
      }
    };
    for (let index = 1; index <= 20; index += 1) {
      bench.write(index, 900);
    }
    bench.close();
    bench.run();
    expect(bench.reported).toEqual(["full", "done 21", "room"]);
    const { recovered } = open(bench.disk);
    expect(plain(recovered.entries)).toEqual(plain(entries(1, 20, 1, 900)));
    expect(recovered.hardState).toEqual(hardState(20));
  });

  it("serves urgent requests and stores a vote while writes wait for disk space, and those writes do not overwrite the vote later", () => {
    const bench = new Bench({ voteFile });
    bench.disk.capacityBytes = bench.disk.usedBytes();
    for (let index = 1; index <= 20; index += 1) {
      bench.write(index, 900);
    }
    const vote = { term: 99, vote: "another" };
    bench.onSpace = (full) => {
      if (full) {
        bench.ask({ id: 1, vote: null });
        bench.ask({ id: 2, vote });
      }
    };
    bench.onAnswer = (id) => {
      if (id === 2) {
        // Frees the disk only now, so that the waiting writes, which carry older votes, are written after the new vote.
        bench.disk.capacityBytes = Infinity;
      }
    };
    bench.close();
    bench.run();
    expect(bench.reported).toEqual(["full", "answered 1", "answered 2", "done 21", "room"]);
    expect(open(bench.disk, { voteFile }).recovered.hardState).toMatchObject(vote);
  });

  it("resumes waiting writes when compaction frees space", () => {
    const bench = new Bench();
    for (let index = 1; index <= 12; index += 1) {
      bench.write(index, 900);
    }
    bench.onSpace = (full) => {
      if (full) {
        bench.ring.requestCompaction(6);
      }
    };
    bench.disk.capacityBytes = bench.disk.usedBytes() + 2 * 4096;
    bench.close();
    bench.run();
    expect(bench.reported).toEqual(["full", "done 13", "room"]);
    expect(bench.disk.exists(segmentPath(1))).toBe(false);
    const after = { index: 6, term: 1 };
    expect(open(bench.disk, { after }).recovered.entries).toHaveLength(6);
  });

  describe("during a compaction that removes two segments and frees each in two steps (slices),", () => {
    const slice = removalSliceBytes;

    /**
     * Prepares the compaction. Each time space is freed, the amount is recorded in slices, and `then` is called with the number of
     * frees so far.
     */
    function compacting(then: (bench: Bench, count: number) => void): Bench {
      const bench = new Bench();
      for (let index = 1; index <= 9; index += 1) {
        bench.write(index, 900);
      }
      bench.ring.requestCompaction(6);
      bench.disk.fileBytes = 2 * slice;
      let count = 0;
      bench.disk.onFreed = (bytes) => {
        bench.reported.push(`freed ${Math.round(bytes / slice)}`);
        count += 1;
        then(bench, count);
      };
      return bench;
    }

    it("serves a write between two slices, and goes on freeing when no write is pending", () => {
      const bench = compacting((running, count) => {
        if (count === 1) {
          expect(running.disk.exists(segmentPath(2))).toBe(true);
          running.write(10, 1);
        } else if (running.disk.leftBytes === 0 && !running.disk.exists(segmentPath(2))) {
          running.close();
        }
      });
      bench.run();
      expect(bench.reported.filter((event) => event !== "freed 0")).toEqual([
        "done 9",
        "freed 1",
        "done 10",
        "freed 1",
        "freed 1",
        "freed 1",
        "done 11",
      ]);
    });

    it("frees as many extra bytes as a write has added, on top of the regular slice", () => {
      const bench = compacting((running, count) => {
        if (count === 1) {
          expect(slice - running.disk.leftBytes).toBeGreaterThan(9 * 900);
          running.close();
        }
      });
      bench.run();
      expect(bench.reported).toEqual(["done 9", "freed 1", "done 10", "freed 1", "freed 2"]);
    });

    it("frees all remaining space before it reports a full disk", () => {
      const bench = compacting((running, count) => {
        if (count === 1) {
          running.disk.capacityBytes = running.disk.usedBytes();
          running.write(10, 3000);
        } else if (count === 3) {
          running.disk.capacityBytes = Infinity;
          running.close();
        }
      });
      bench.run();
      expect(bench.reported).toEqual(["done 9", "freed 1", "freed 1", "freed 2", "done 11"]);
    });
  });

  it("closes on a full disk without acknowledging the writes that do not fit", () => {
    const bench = new Bench();
    bench.disk.capacityBytes = bench.disk.usedBytes();
    for (let index = 1; index <= 20; index += 1) {
      bench.write(index, 900);
    }
    bench.close();
    bench.ring.requestClose();
    bench.run();
    expect(bench.reported).toEqual(["full"]);
  });

  it("S40: rolls over to a new segment on request without any write, waits for space if the disk is full, and reports when it has rolled over", () => {
    const bench = new Bench();
    bench.disk.capacityBytes = bench.disk.usedBytes();
    bench.onSpace = (full) => {
      if (full) {
        bench.disk.capacityBytes = Infinity;
      } else {
        bench.useKeys(keysOf(2));
        bench.roll();
        bench.close();
      }
    };
    bench.useKeys(keysOf(1, { acceptsPlainFiles: true }));
    bench.roll();
    bench.run();
    expect(bench.reported).toEqual(["done 2", "full", "rolled 1", "room", "done 5", "rolled 2"]);
    const header = bench.disk.contents(segmentPath(3));
    expect(header[280]).toBe(2);
    expect(bench.disk.contents(segmentPath(2))[280]).toBe(1);
  });

  it("R50: exits with the error when a sync fails", () => {
    const bench = new Bench();
    bench.write(1, 20);
    bench.close();
    bench.disk.failSyncs = true;
    const error = storageErrorOf(() => bench.run());
    expect(error.code).toBe("deviceFailed");
    expect(bench.reported).toEqual([]);
  });
});

describe("the ring buffer that carries requests to the log's worker thread", () => {
  it("keeps messages intact and in order when the buffer and its counters wrap around", () => {
    const ring = LogRing.create(65_536);
    const payloadBytes = 15_001;
    let put = 0;
    let taken = 0;
    let wrong = 0;
    // More than 2^32 bytes pass through the ring, so that its 32-bit positions wrap around.
    while (taken * payloadBytes < 2 ** 32 + 1_000_000) {
      let at = ring.claim(MessageKind.write, payloadBytes);
      while (at !== -1) {
        ring.bytes[at] = put % 251;
        ring.bytes[at + payloadBytes - 1] = put % 241;
        ring.publish(payloadBytes);
        put += 1;
        at = ring.claim(MessageKind.write, payloadBytes);
      }
      const { kind, payload } = ring.peek()!;
      const fits =
        kind === MessageKind.write &&
        payload.length === payloadBytes &&
        payload[0] === taken % 251 &&
        payload[payloadBytes - 1] === taken % 241;
      wrong += fits ? 0 : 1;
      ring.release(payloadBytes);
      taken += 1;
    }
    expect(wrong).toBe(0);
    expect(put - taken).toBeGreaterThanOrEqual(2);
  });

  it("is full when a message does not fit, and empty when all messages are consumed", () => {
    const ring = LogRing.create(4096);
    expect(ring.isEmpty()).toBe(true);
    expect(ring.claim(MessageKind.write, ring.payloadBytesMax)).not.toBe(-1);
    ring.publish(ring.payloadBytesMax);
    expect(ring.isEmpty()).toBe(false);
    expect(ring.claim(MessageKind.write, 4000)).toBe(-1);
    ring.release(ring.peek()!.payload.length);
    expect(ring.isEmpty()).toBe(true);
    expect(ring.peek()).toBeNull();
  });
});
