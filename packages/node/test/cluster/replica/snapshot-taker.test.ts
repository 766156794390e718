import type { SnapshotSink, SnapshotStore } from "@ferrite/storage";
import { describe, expect, it } from "vitest";
import { createCommandTable } from "../../../src/server/commands/all-commands.ts";
import {
  SLICE_BYTES,
  SnapshotTaker,
  UNWRITTEN_BYTES_MAX,
} from "../../../src/cluster/replica/snapshots/snapshot-taker.ts";
import { accessPorts } from "../../../src/app/startup/boot/access-ports.ts";
import { StateMachine } from "../../../src/engine/state-machine/state-machine.ts";
import { sha1 } from "../../../src/platform/os/sha1.ts";

const TABLE = createCommandTable();
const KEY_COUNT = 3000;
const VALUE_BYTES = 1000;

function filledMachine(keyCount = KEY_COUNT): StateMachine {
  const machine = new StateMachine({
    commands: TABLE,
    sha1,
    hashSeed: 1,
    configuration: { voters: [], votersOutgoing: [], learners: [], learnersNext: [] },
    members: [],
    access: accessPorts(TABLE),
  });
  for (let number = 0; number < keyCount; number++) {
    const buffer = Buffer.alloc(VALUE_BYTES, `${number}:`);
    const [key, value] = [8, VALUE_BYTES].map((end) => ({ buffer, start: 0, end }));
    machine.keyspace.setString(key, value, { expireAtMs: 0, nowMs: 1 });
  }
  return machine;
}

/** Takes a snapshot on a disk that performs a write only when `behind` later writes are pending. */
function snapshotOf(behind: number): { readonly bytes: Buffer; readonly bufferCount: number } {
  const waiting: (() => void)[] = [];
  const parts: Buffer[] = [];
  const buffers = new Set<ArrayBufferLike>();
  const sink: SnapshotSink = {
    writtenBytes: 0,
    write: (bytes, onWritten) => {
      buffers.add(bytes.buffer);
      waiting.push(() => {
        parts.push(Buffer.from(bytes));
        onWritten(null);
      });
    },
    commit: (onDurable) => waiting.push(() => onDurable(null)),
    abort: () => expect.unreachable(),
  };
  const store = { create: () => sink } as unknown as SnapshotStore;
  let sizeBytes = 0;
  const taker = new SnapshotTaker(filledMachine(), store, {
    onRunnable: () => expect.unreachable(),
    onTaken: (meta) => (sizeBytes = meta.sizeBytes),
    onFailed: (error) => expect.unreachable(error.message),
  });
  for (let step = 0; step < KEY_COUNT && taker.isRunnable; step++) {
    taker.step();
    while (waiting.length > behind) waiting.shift()!();
  }
  for (const finish of waiting) finish();
  const bytes = Buffer.concat(parts);
  expect(bytes.length).toBe(sizeBytes);
  return { bytes, bufferCount: buffers.size };
}

describe("a snapshot that is written in many slices", () => {
  it("is identical on a slow and a fast disk, and uses few buffers on both", () => {
    const [prompt, lagging] = [snapshotOf(0), snapshotOf(3)];
    expect(prompt.bytes.length).toBeGreaterThan(10 * SLICE_BYTES);
    expect(lagging.bytes.equals(prompt.bytes)).toBe(true);
    // The counts are one buffer for the header, two that alternate, and one more for each write by which the disk lags.
    expect([prompt.bufferCount, lagging.bufferCount]).toEqual([1 + 2, 1 + 2 + 3]);
  });

  it("pauses for a disk that is far behind, and signals once when it can resume", () => {
    const waiting: (() => void)[] = [];
    const write: SnapshotSink["write"] = (_, onWritten) => waiting.push(() => onWritten(null));
    const store = { create: () => ({ write }) } as unknown as SnapshotStore;
    const keyCount = (2 * UNWRITTEN_BYTES_MAX) / VALUE_BYTES;
    const reported: boolean[] = [];
    const taker: SnapshotTaker = new SnapshotTaker(filledMachine(keyCount), store, {
      onRunnable: () => reported.push(taker.isRunnable),
      onTaken: () => expect.unreachable(),
      onFailed: (error) => expect.unreachable(error.message),
    });
    for (let step = 0; step < keyCount && taker.isRunnable; step++) taker.step();
    expect([taker.isRunnable, reported]).toEqual([false, []]);
    for (const finish of waiting) finish();
    expect(reported).toEqual([true]);
  });
});
