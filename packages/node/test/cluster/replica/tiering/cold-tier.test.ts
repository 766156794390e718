import { describe, expect, it, vi } from "vitest";
import { UNWRITTEN_SEGMENTS_MAX } from "../../../../src/cluster/replica/eviction/memory-shares.ts";
import {
  OBTAINED_AT_ONCE,
  SCRUB_INTERVAL_MS_MIN,
  SCRUBBED_BYTES_PER_MS,
  SERVED_READS_MAX,
  SWEEPS_PER_LISTING,
  SWEPT_FILES_PER_MS,
  type ColdTierPorts,
} from "../../../../src/cluster/replica/tiering/cold-tier.ts";
import {
  PEER_HOLD_MS,
  PEER_HOLDS_MAX,
} from "../../../../src/cluster/replica/tiering/peer-holds.ts";
import { FETCH_CHUNK_BYTES } from "../../../../src/cluster/replica/tiering/segment-fetcher.ts";
import {
  LEADER_WAIT_MS_MAX,
  PINNED_MS_MAX,
} from "../../../../src/cluster/replica/tiering/tiering.ts";
import type { ApplyListener } from "../../../../src/engine/state-machine/apply-listener.ts";
import { BatchKind } from "../../../../src/engine/state-machine/batch.ts";
import { spillRecord } from "../../../../src/engine/state-machine/spills.ts";
import { ColdMachine, request } from "../../../engine/state-machine/cold-machine.ts";
import { removeText, setText } from "../../../../../storage/test/keyspace/keyspace-model.ts";
import type { ColdWait } from "../../../../src/cluster/replica/tiering/cold-wait.ts";
import { TestTier } from "./test-tier.ts";

const MIB = 1024 * 1024;
const SWEEP_MS = 250;

/** Puts the value of each key into its own segment file. The first file has the segment ID 1. */
function withFiles(
  lengths: Readonly<Record<string, number>>,
  scrubPosition?: ColdTierPorts["scrubPosition"],
) {
  const test: TestTier = new TestTier(() => node.machine, scrubPosition);
  const node: ColdMachine = new ColdMachine(test.tier);
  const { keyspace } = node.machine;
  for (const [key, bytes] of Object.entries(lengths)) setText(keyspace, key, "v".repeat(bytes));
  test.moveToDisk(...Object.keys(lengths));
  const sweep = (count: number): void => {
    for (let left = count; left > 0; left--) test.pass(SWEEP_MS);
  };
  const seal = (key: string, bytes: number): void =>
    void keyspace.cold.spill(setText(keyspace, key, "v".repeat(bytes)), 1);
  const { tier, tiering, store, sent, proposals } = test;
  return { test, node, keyspace, sweep, seal, tier, tiering, store, sent, proposals };
}

describe("the segment files that hold values on disk", () => {
  it("are deleted by the second cleanup pass that finds them unneeded, unless a snapshot refers to them or they are explicitly retained", () => {
    const { tier, store, keyspace, sweep } = withFiles({ a: 300, saved: 300, held: 300, b: 300 });
    const [, saved, held] = tier.segments();
    tier.files.snapshotSaved([saved]);
    const release = tier.files.hold([held]);
    for (const key of ["a", "saved", "held"]) removeText(keyspace, key);
    sweep(1);
    expect([...store.files.keys()]).toEqual([1, 2, 3, 4]);
    sweep(1);
    expect([...store.files.keys()]).toEqual([2, 3, 4]);
    release();
    tier.files.snapshotSaved([]);
    sweep(2);
    expect([...store.files.keys()]).toEqual([4]);
  });

  it("are kept for PEER_HOLD_MS after a peer has last read from the snapshot that refers to them", () => {
    const { tier, store, keyspace, sweep } = withFiles({ a: 300 });
    tier.peerHolds.snapshotRead(1);
    removeText(keyspace, "a");
    sweep(PEER_HOLD_MS / SWEEP_MS);
    expect(store.files.size).toBe(1);
    sweep(1);
    expect(store.files.size).toBe(0);
  });

  it("are deleted during a snapshot transfer to a peer if they were created after the transfer began", () => {
    const { tier, store, keyspace, sweep, seal } = withFiles({ old: 300 });
    tier.peerHolds.snapshotRead(1);
    seal("new", 300);
    store.finish();
    for (const key of ["old", "new"]) removeText(keyspace, key);
    for (let left = (2 * PEER_HOLD_MS) / SWEEP_MS; left > 0; left--) {
      tier.peerHolds.snapshotRead(1);
      sweep(1);
    }
    expect([...store.files.keys()]).toEqual([1]);
  });

  it("are kept while a peer makes progress in reading them, but not while it only repeats the same read", () => {
    const { tier, store, keyspace, sweep } = withFiles({ a: 300, b: 300, gone: 300 });
    const [a, b] = tier.segments();
    const filesAfterReading = (segment: typeof a): number => {
      tier.receive("b", {
        kind: "segmentRead",
        requestId: 1,
        ...segment,
        offsetBytes: 0,
        lengthBytes: 300,
      });
      removeText(keyspace, "gone");
      sweep(PEER_HOLD_MS / SWEEP_MS - 1);
      return store.files.size;
    };
    expect([a, b, b].map(filesAfterReading)).toEqual([3, 3, 2]);
  });

  it("are kept for at most PEER_HOLDS_MAX transfers to peers at a time", () => {
    const { tier, store, keyspace, sweep } = withFiles({ a: 300 });
    const filesAfterTransfer = (index: number): number => {
      tier.peerHolds.snapshotRead(index);
      removeText(keyspace, "a");
      sweep(2);
      return store.files.size;
    };
    for (let index = 1; index <= PEER_HOLDS_MAX; index++) expect(filesAfterTransfer(index)).toBe(1);
    expect(filesAfterTransfer(PEER_HOLDS_MAX + 1)).toBe(0);
  });

  it("are scrubbed (checked for corruption) starting after the last file that was scrubbed before the restart", () => {
    const saved: number[] = [];
    const { test, store } = withFiles(
      { a: 300, b: 300, c: 300 },
      { lastId: 2, save: (id) => saved.push(id) },
    );
    for (let left = 2; left > 0; left--) {
      test.pass(SCRUB_INTERVAL_MS_MIN);
      store.finish();
    }
    expect(saved).toEqual([3, 1]);
  });

  it("make the node want a new snapshot once that would allow enough unneeded files to be deleted", () => {
    const { tier, tiering, keyspace, sweep } = withFiles({ small: 60_000, large: 2 * MIB });
    tier.files.snapshotSaved(tier.segments());
    const wanted = ["small", "large"].map((key) => {
      removeText(keyspace, key);
      sweep(1);
      return tiering.wantsSnapshot;
    });
    expect(wanted).toEqual([false, true]);
  });

  it("are served from memory while the disk is full, and are written once the disk has space", () => {
    const { test, tier, store, tiering, seal } = withFiles({});
    store.writeError = Object.assign(new Error("full"), { code: "ENOSPC" });
    seal("a", 300);
    test.pass(0);
    store.finish();
    expect([tier.shortage === null, tiering.lackingBytes("a")]).toEqual([false, 0]);
    test.pass(0);
    store.finish();
    store.writeError = null;
    test.pass(199);
    expect(store.pending).toHaveLength(0);
    test.pass(1);
    store.finish();
    expect([tier.shortage, store.files.size, tiering.lackingBytes("a")]).toEqual([null, 1, 300]);
  });

  it("no longer cause a full disk to be reported once the delayed files are written, even if newer files are still pending", () => {
    const { test, tier, store, seal } = withFiles({});
    store.writeError = Object.assign(new Error("full"), { code: "ENOSPC" });
    seal("a", 300);
    seal("b", 300);
    store.finish();
    store.writeError = null;
    test.pass(200);
    const shortages = ["c", "d"].map((key) => {
      seal(key, 300);
      store.pending.shift()!();
      return tier.shortage !== null;
    });
    expect(shortages).toEqual([true, false]);
  });

  it("are scrubbed (checked for corruption) one at a time, so that corruption is found in files that no client has read", () => {
    const { test, tier, store } = withFiles({ a: 300, b: 300 });
    store.files.get(2)!.bytes = Buffer.alloc(300);
    const corruptAfter = (milliseconds: number): number[] => {
      test.pass(milliseconds);
      store.finish();
      return [...tier.files.corruptIds];
    };
    expect(corruptAfter(SCRUB_INTERVAL_MS_MIN)).toEqual([]);
    expect(corruptAfter(SCRUB_INTERVAL_MS_MIN - SWEEP_MS)).toEqual([]);
    expect(corruptAfter(SWEEP_MS)).toEqual([2]);
  });

  it("are scrubbed (checked for corruption) no faster than SCRUBBED_BYTES_PER_MS", () => {
    const pauseMs = SCRUB_INTERVAL_MS_MIN + 4 * SWEEP_MS;
    const { test, store } = withFiles({ large: pauseMs * SCRUBBED_BYTES_PER_MS, b: 300 });
    const readsAfter = (milliseconds: number): number => {
      test.pass(milliseconds);
      store.finish();
      return store.readCount;
    };
    expect([SCRUB_INTERVAL_MS_MIN, pauseMs - SWEEP_MS, SWEEP_MS].map(readsAfter)).toEqual([
      1, 1, 2,
    ]);
  });

  it("are checked for deletion less often when there are so many that the checks would exceed SWEPT_FILES_PER_MS", () => {
    const names = Array.from({ length: 2 * SWEEP_MS * SWEPT_FILES_PER_MS }, (_, at) => `k${at}`);
    const { tier, sweep } = withFiles(Object.fromEntries(names.map((name) => [name, 300])));
    const sweeps = vi.spyOn(tier.files, "sweep");
    sweep(4);
    expect(sweeps).toHaveBeenCalledTimes(2);
  });

  it("are compared with the directory listing once every SWEEPS_PER_LISTING cleanup passes", () => {
    const { store, sweep } = withFiles({ a: 300 });
    const listings = vi.spyOn(store, "dropVanished");
    sweep(SWEEPS_PER_LISTING - 1);
    expect(listings).toHaveBeenCalledTimes(0);
    sweep(1);
    expect(listings).toHaveBeenCalledTimes(1);
  });

  it("are fetched from a peer in groups of OBTAINED_AT_ONCE when a received snapshot needs them", () => {
    const { tier } = withFiles({});
    const fetches = vi.spyOn(tier.fetcher, "fetch").mockImplementation(() => undefined);
    const segments = Array.from({ length: OBTAINED_AT_ONCE + 1 }, (_, at) => ({
      id: at + 1,
      sizeBytes: 1,
      checksum: 0,
    }));
    const outcomes: (Error | null)[] = [];
    tier.obtain(segments, ["b"], (error) => outcomes.push(error));
    expect(fetches).toHaveBeenCalledTimes(OBTAINED_AT_ONCE);
    for (let at = 0; at < OBTAINED_AT_ONCE; at++) fetches.mock.calls[at][1](null, null);
    expect([fetches.mock.calls.length, outcomes]).toEqual([OBTAINED_AT_ONCE + 1, []]);
    fetches.mock.calls[OBTAINED_AT_ONCE][1](null, null);
    expect(outcomes).toEqual([null]);
  });

  it("are served to peers with at most SERVED_READS_MAX concurrent reads, and not for reads that exceed one chunk or the end of the file", () => {
    const { tier, store, sent } = withFiles({ a: 2 * MIB });
    const ask = (offsetBytes: number, lengthBytes: number): void => {
      const range = { ...tier.segments()[0], offsetBytes, lengthBytes };
      tier.receive("b", { kind: "segmentRead", requestId: 1, ...range });
    };
    ask(0, FETCH_CHUNK_BYTES + 1);
    ask(2 * MIB, 1);
    expect(store.pending).toHaveLength(0);
    for (let count = 0; count <= SERVED_READS_MAX; count++) ask(0, FETCH_CHUNK_BYTES);
    store.finish();
    expect(sent).toHaveLength(SERVED_READS_MAX);
  });
});

/** Simulates a request that finds the key's value on disk and loads it. Returns the object that represents the request's wait. */
function loaded({ tier, tiering, store }: TestTier, key: string): ColdWait {
  const { keyspace } = tier.owner.machine();
  const wait = tiering.newWait();
  wait.begin();
  expect(() => keyspace.valueBuffer(keyspace.find(Buffer.from(key), 0, key.length, 0))).toThrow(
    "not in memory",
  );
  wait.end();
  wait.load(() => undefined);
  store.finish();
  return wait;
}

describe("a value that was loaded from disk", () => {
  it("is dropped from memory after PINNED_MS_MAX if its request has not resumed by then", () => {
    const { test, store, tiering } = withFiles({ large: MIB });
    tiering.loadKeys(["large"], true, () => undefined);
    store.finish();
    test.pass(PINNED_MS_MAX - 1);
    expect(tiering.lackingBytes("large")).toBe(0);
    test.pass(1);
    expect(tiering.lackingBytes("large")).toBe(MIB);
  });

  it("stays pinned in memory until the write batch that holds its request has finished", () => {
    const { test, tiering, proposals } = withFiles({ large: MIB });
    tiering.releaseAfterWrites(loaded(test, "large"));
    proposals.begunBatches = 1;
    tiering.work();
    test.pass(2 * PINNED_MS_MAX);
    expect(tiering.lackingBytes("large")).toBe(0);
    Object.assign(proposals, { begunBatches: 2, endedBatches: 1 });
    tiering.work();
    expect(tiering.lackingBytes("large")).toBe(MIB);
  });
});

describe("a node that applies log entries while values are on disk", () => {
  it("keeps a request's loaded values pinned in memory while a log entry is only partly applied", () => {
    const { test, node, tiering } = withFiles({ large: MIB });
    tiering.releaseAfterWrites(loaded(test, "large"));
    const entry = node.entry(BatchKind.Commands, [request("SET a 1"), request("SET b 1")]);
    const listener = { batch: () => null } as unknown as ApplyListener;
    for (const lackingBytes of [0, MIB]) {
      node.machine.apply(entry, listener, { isOver: () => true });
      tiering.work();
      expect(tiering.lackingBytes("large")).toBe(lackingBytes);
    }
  });

  it("waits until the values that an entry needs are loaded, and transfers leadership if it has waited longer than LEADER_WAIT_MS_MAX as leader", () => {
    const { test, node, store, tiering } = withFiles({ a: 300 });
    const entry = node.entry(BatchKind.Commands, [request("APPEND a w")]);
    expect(tiering.gate.admits(entry, node.machine)).toBe(false);
    test.pass(LEADER_WAIT_MS_MAX);
    expect(test.transferCount).toBe(0);
    test.pass(1);
    expect(test.transferCount).toBe(1);
    store.finish();
    expect(tiering.gate.admits(entry, node.machine)).toBe(true);
  });

  it("delays an entry that moves more values to disk while UNWRITTEN_SEGMENTS_MAX segment files are still unwritten", () => {
    const { test, node, store, tiering, seal } = withFiles({});
    const parameters = spillRecord({ segmentBytes: 4096, compacts: false, isExhausted: false });
    const admits = (): boolean =>
      tiering.gate.admits(node.entry(BatchKind.Spill, [parameters]), node.machine);
    for (let count = 0; count < UNWRITTEN_SEGMENTS_MAX; count++) {
      expect(admits()).toBe(true);
      seal(`k${count}`, test.maxMemoryBytes / 64);
    }
    expect(admits()).toBe(false);
    store.finish();
    expect(admits()).toBe(true);
  });
});

it("a node applies no further entries while modified values that must return to disk are still waiting to be written", () => {
  const { test, node } = withFiles({ long: MIB });
  const entry = (): ReturnType<ColdMachine["entry"]> =>
    node.entry(BatchKind.Commands, [request("DEL other")]);
  // This memory ceiling is so low that it leaves no space for data, so every modified value goes back to disk.
  node.ceilingBytes = 48 * MIB;
  node.apply(["SETRANGE long 0 x"]);
  expect(test.tiering.gate.admits(entry(), node.machine)).toBe(false);
  test.store.finish();
  expect(test.tiering.gate.admits(entry(), node.machine)).toBe(true);
});
