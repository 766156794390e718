import { beforeEach, describe, expect, it } from "vitest";
import { EntryKind, type AppendRequest } from "@ferrite/raft";
import { PeerCounters } from "../../../src/cluster/transport/counters.ts";
import { DEFAULT_PEER_LIMITS } from "../../../src/cluster/transport/limits.ts";
import { OutboundQueue } from "../../../src/cluster/transport/link/outbound-queue.ts";
import { BatchBuilder, BatchKind, NO_ORIGIN } from "../../../src/engine/state-machine/batch.ts";
import { EntryPool } from "../../../src/engine/state-machine/entry-pool.ts";
import { decodePayload, encodePayload, FrameWriter } from "../../../src/simulation.ts";
import { FROM, TO } from "./arbitrary-payload.ts";
import { FakeSocket } from "./fake-socket.ts";

const MEBIBYTE = 1024 * 1024;

let socket: FakeSocket;
let queue: OutboundQueue;
let pool: EntryPool;

beforeEach(() => {
  socket = new FakeSocket();
  pool = new EntryPool();
  pool.spareBytesMax = Infinity;
  queue = new OutboundQueue(socket, {
    limits: DEFAULT_PEER_LIMITS,
    counters: new PeerCounters(),
    pool,
    clock: { nowMs: () => 0, after: () => () => undefined },
    logicalNowMs: () => 0,
  });
});

function batchOf(bytes: number): Buffer {
  const builder = new BatchBuilder(BatchKind.Commands, pool);
  builder.add(Buffer.alloc(bytes, "*"), 0, bytes, 0);
  return builder.seal(NO_ORIGIN);
}

describe("a pooled buffer", () => {
  function sendPooled(bytes: number): Buffer {
    const batch = batchOf(bytes);
    pool.adopt(batch);
    queue.send({ kind: "forward", batch });
    pool.release(batch);
    return batch;
  }

  it.each([
    { way: "directly", bytes: 100_000, isHeld: false },
    { way: "after waiting in a paused queue", bytes: 100_000, isHeld: true },
    { way: "in fragments", bytes: 2 * MEBIBYTE, isHeld: false },
  ])("that is sent $way returns to the pool when its last write completes", ({ bytes, isHeld }) => {
    if (isHeld) queue.hold();
    const batch = sendPooled(bytes);
    queue.release();
    while (queue.queuedBytes > 0) {
      expect(pool.isPooled(batch)).toBe(true);
      expect(socket.finishOne()).toBe(true);
    }
    expect(pool.spareBytes).toBe(batch.buffer.byteLength);
  });

  it("is left to the garbage collector if its link closes before the write completes", () => {
    sendPooled(2 * MEBIBYTE);
    queue.flush();
    queue.close();
    socket.finishAll();
    expect(pool.spareBytes).toBe(0);
  });
});

describe("a received append", () => {
  function receive(sizes: readonly number[]): Uint8Array[] {
    const ends = { from: FROM, to: TO };
    const entries = sizes.map((bytes, at) => ({
      index: at + 1,
      term: 1,
      kind: EntryKind.Normal,
      data: batchOf(bytes),
    }));
    const message: AppendRequest = {
      kind: "append",
      ...ends,
      term: 1,
      previousIndex: 0,
      previousTerm: 0,
      entries,
      commit: 0,
    };
    const bytes = Buffer.concat(encodePayload({ kind: "raft", message }, new FrameWriter()));
    const payload = decodePayload(bytes, ends, pool);
    if (payload.kind !== "raft" || payload.message.kind !== "append")
      throw new Error("not an append");
    return payload.message.entries.map(({ data }) => data);
  }

  it("returns its buffer to the pool once its last large entry is released, and its small entries are copies that stay intact", () => {
    const [first, small, last] = receive([100_000, 100, 100_000]);
    const before = Buffer.from(small);
    pool.release(first);
    expect(pool.spareBytes).toBe(0);
    pool.release(last);
    expect(pool.spareBytes).toBe(last.buffer.byteLength);
    new Uint8Array(last.buffer).fill(0);
    expect(before.equals(small)).toBe(true);
  });

  it("is not pooled if it consists mostly of small entries", () => {
    expect(receive([100_000, 60_000, 60_000]).some((data) => pool.isPooled(data))).toBe(false);
  });
});
