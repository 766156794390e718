import { randomBytes } from "node:crypto";
import * as fc from "fast-check";
import { beforeEach, describe, expect, it } from "vitest";
import type { Message } from "@ferrite/raft";
import { scaled } from "../../../../../test/depth.ts";
import { PeerCounters } from "../../../src/cluster/transport/counters.ts";
import {
  FRAGMENT_BYTES,
  FrameKind,
  HEADER_BYTES,
} from "../../../src/cluster/transport/codec/frame.ts";
import { FrameDecoder } from "../../../src/cluster/transport/codec/frame-decoder.ts";
import { FrameReader } from "../../../src/cluster/transport/codec/frame-reader.ts";
import { DEFAULT_PEER_LIMITS, type PeerLimits } from "../../../src/cluster/transport/limits.ts";
import { OutboundQueue } from "../../../src/cluster/transport/link/outbound-queue.ts";
import {
  readPayload,
  type LinkPayload,
} from "../../../src/cluster/transport/codec/payload-codec.ts";
import { writeRefusal } from "../../../src/cluster/transport/codec/refusal.ts";
import { NO_POOL } from "../../../src/engine/state-machine/entry-pool.ts";
import { FROM, TO } from "./arbitrary-payload.ts";
import { FakeSocket } from "./fake-socket.ts";

/** The size of a heartbeat with its header. */
const HEARTBEAT_BYTES = HEADER_BYTES + 40;
const ENDS = { from: FROM, to: TO };
const MEBIBYTE = 1024 * 1024;
const MATERIAL = randomBytes(4 * MEBIBYTE);

let socket: FakeSocket;
let counters: PeerCounters;
let queue: OutboundQueue;
let nowMs: number;

function make(limits: Partial<PeerLimits> = {}): void {
  socket = new FakeSocket();
  counters = new PeerCounters();
  nowMs = 1000;
  queue = new OutboundQueue(socket, {
    limits: { ...DEFAULT_PEER_LIMITS, ...limits },
    counters,
    pool: NO_POOL,
    clock: { nowMs: () => nowMs, after: () => () => undefined },
    logicalNowMs: () => nowMs,
  });
}
beforeEach(() => {
  make();
});

const heartbeat = (readRound: number): LinkPayload => ({
  kind: "raft",
  message: { kind: "heartbeat", ...ENDS, term: 1, commit: 0, readRound },
});
const reply = (requestId: number): LinkPayload => ({ kind: "copiesAnswer", requestId, count: 1 });
const forward = (bytes: number, from = 0): LinkPayload => ({
  kind: "forward",
  batch: MATERIAL.subarray(from, from + bytes),
});
const append = (previousIndex: number, sizes: readonly number[], term = 5): LinkPayload => ({
  kind: "raft",
  message: {
    kind: "append",
    ...ENDS,
    term,
    previousIndex,
    previousTerm: 1,
    entries: sizes.map((bytes, i) => ({
      index: previousIndex + 1 + i,
      term,
      kind: 0 as const,
      data: MATERIAL.subarray(0, bytes),
    })),
    commit: 0,
  },
});

/** Decodes everything written so far, as the peer would. */
function received(chunkBytes = 64 * 1024): LinkPayload[] {
  const payloads: LinkPayload[] = [];
  const reader = new FrameReader();
  const decoder = new FrameDecoder(FRAGMENT_BYTES, {
    onFrame({ kind }, buffer, start, end) {
      if (kind === FrameKind.Refusal) return;
      reader.open(buffer, start, end);
      payloads.push(readPayload(kind, reader, ENDS));
    },
  });
  decoder.allowFragments(DEFAULT_PEER_LIMITS.frameBytesMax);
  const bytes = Buffer.concat(socket.written);
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    decoder.push(bytes.subarray(at, at + chunkBytes));
  }
  return payloads;
}

/** A short description of a payload, for comparisons. */
function named(payload: LinkPayload): string {
  switch (payload.kind) {
    case "raft":
      return nameOfMessage(payload.message);
    case "forward":
      return `forward ${payload.batch.length} ${Buffer.from(payload.batch).readUInt32LE()}`;
    case "copiesAnswer":
      return `answer ${payload.requestId}`;
    default:
      return payload.kind;
  }
}

function nameOfMessage(message: Message): string {
  if (message.kind === "heartbeat") return `heartbeat ${message.readRound}`;
  if (message.kind !== "append") return message.kind;
  return `append ${message.previousIndex} ${message.entries.map(({ data }) => data.length).join()}`;
}

function sendAll(...payloads: readonly LinkPayload[]): boolean[] {
  return payloads.map((payload) => queue.send(payload));
}

describe("small frames", () => {
  it("of any kind are sent in order, in one write per flush", () => {
    const payloads = [reply(1), heartbeat(1), append(7, [100]), heartbeat(2), forward(3000)];
    sendAll(...payloads);
    expect(socket.written).toEqual([]);
    queue.flush();
    expect(socket.batches).toBe(1);
    expect(socket.written).toHaveLength(1);
    expect(received().map(named)).toEqual(payloads.map(named));
    queue.flush();
    expect(socket.batches).toBe(1);
  });

  it("are written at each flush, without fragmentation, while the socket's buffer is nearly empty", () => {
    sendAll(forward(FRAGMENT_BYTES - HEADER_BYTES));
    queue.flush();
    sendAll(reply(1));
    queue.flush();
    expect(received()).toHaveLength(2);
    expect(counters.fragmentsSent).toBe(0);
  });
});

describe("a large frame", () => {
  it("is written in fragments as the socket drains", () => {
    sendAll(forward(4 * MEBIBYTE));
    queue.flush();
    const most = DEFAULT_PEER_LIMITS.socketBytesLow + FRAGMENT_BYTES;
    let writes = 0;
    do {
      expect(socket.writableLength).toBeLessThan(most);
      writes++;
    } while (socket.finishOne());
    expect(writes).toBeGreaterThan(16);
    expect(received().map(named)).toEqual([forward(4 * MEBIBYTE)].map(named));
    expect(counters.fragmentsSent).toBe(17);
    expect(counters.framesSent).toBe(1);
    expect(queue.queuedBytes).toBe(0);
    expect(counters.bytesSent).toBe(Buffer.concat(socket.written).length);
  });

  it("is overtaken by urgent frames such as heartbeats, but not by other frames", () => {
    sendAll(forward(2 * MEBIBYTE), reply(1));
    queue.flush();
    sendAll(heartbeat(1), reply(2), heartbeat(2), append(3, [50]));
    queue.flush();
    socket.finishAll();
    expect(received().map(named)).toEqual(
      [heartbeat(1), heartbeat(2), forward(2 * MEBIBYTE), reply(1), reply(2), append(3, [50])].map(
        named,
      ),
    );
  });

  it.each<Message["kind"]>([
    "preVoteRequest",
    "voteRequest",
    "preVoteResponse",
    "voteResponse",
    "appendResponse",
    "heartbeat",
    "heartbeatResponse",
    "readIndexRequest",
    "readIndexResponse",
  ])("is overtaken by a %s", (kind) => {
    sendAll(forward(2 * MEBIBYTE));
    const message = {
      ...ENDS,
      kind,
      term: 1,
      lastIndex: 1,
      lastTerm: 1,
      transfer: false,
      granted: true,
      success: true,
      matchIndex: 1,
      rejectedIndex: 0,
      hintIndex: 0,
      hintTerm: 0,
      commit: 1,
      readRound: 1,
      requestId: 1,
      index: 1,
    } as unknown as Message;
    sendAll({ kind: "raft", message });
    queue.flush();
    socket.finishAll();
    expect(received().map(named)[0]).toBe(named({ kind: "raft", message }));
  });

  it("stays behind earlier frames that were not flushed yet", () => {
    sendAll(reply(1), forward(MEBIBYTE), reply(2));
    queue.flush();
    socket.finishAll();
    expect(received().map(named)).toEqual([reply(1), forward(MEBIBYTE), reply(2)].map(named));
  });

  it("is not queued a second time if it is sent again while the first copy is still in the queue", () => {
    const once = [forward(MEBIBYTE), append(7, [MEBIBYTE]), append(8, [MEBIBYTE, 10])];
    expect(sendAll(...once)).toEqual([true, true, true]);
    const again = [once[0], append(7, [MEBIBYTE]), append(8, [MEBIBYTE])];
    expect(sendAll(...again)).toEqual([false, false, false]);
    expect(counters.droppedRepeated).toBe(3);
    // An append with another term, another index or more entries is not a duplicate.
    const others = [append(7, [MEBIBYTE], 6), append(9, [MEBIBYTE]), append(7, [MEBIBYTE, 1])];
    expect(sendAll(...others)).toEqual([true, true, true]);
    queue.flush();
    socket.finishAll();
    expect(received().map(named)).toEqual([...once, ...others].map(named));
    expect(sendAll(once[0])).toEqual([true]);
  });
});

describe("a snapshot chunk that was requested twice", () => {
  it("is not queued a second time", () => {
    const part = (requestId: number): LinkPayload => ({
      kind: "chunkBytes",
      requestId,
      data: Buffer.alloc(MEBIBYTE),
    });
    expect(sendAll(forward(MEBIBYTE), part(1), part(1), part(2))).toEqual([
      true,
      true,
      false,
      true,
    ]);
    expect(counters.droppedRepeated).toBe(1);
  });
});

describe("a backlog of small frames", () => {
  it("is sent in order as the socket drains, and a heartbeat overtakes it", () => {
    const sent = Array.from({ length: 40 }, (_, i) => forward(100_000, i));
    expect(sendAll(...sent)).not.toContain(false);
    queue.flush();
    const most = DEFAULT_PEER_LIMITS.socketBytesLow + FRAGMENT_BYTES;
    expect(socket.writableLength).toBeLessThan(most);
    sendAll(heartbeat(1));
    queue.flush();
    socket.finishAll();
    const names = received().map(named);
    const position = names.indexOf("heartbeat 1");
    expect(position * 100_000).toBeLessThan(most);
    expect(names.toSpliced(position, 1)).toEqual(sent.map(named));
    expect(counters.fragmentsSent).toBe(0);
  });
});

describe("the queue limit", () => {
  it("refuses ordinary frames that would exceed it, but still accepts heartbeats and small frames that fit", () => {
    make({ queueBytesMax: 2 * MEBIBYTE });
    const results = sendAll(forward(MEBIBYTE), forward(900_000, 1), forward(900_000, 2));
    expect(results).toEqual([true, true, false]);
    expect(counters.droppedQueueFull).toBe(1);
    expect(sendAll(heartbeat(1), reply(1), forward(900_000, 3))).toEqual([true, true, false]);
    queue.flush();
    socket.finishAll();
    expect(sendAll(forward(900_000, 3))).toEqual([true]);
  });

  it("admits one frame that is larger than the limit if no other ordinary frame is waiting", () => {
    make({ queueBytesMax: MEBIBYTE });
    expect(sendAll(heartbeat(1), forward(2 * MEBIBYTE), forward(10, 1))).toEqual([
      true,
      true,
      false,
    ]);
  });

  it("also applies to urgent frames when the peer reads nothing", () => {
    make({ queueBytesMax: 1000 });
    let taken = 0;
    while (queue.send(heartbeat(taken))) {
      taken++;
      queue.flush();
    }
    expect(taken).toBe(Math.floor(1000 / HEARTBEAT_BYTES));
    expect(counters.droppedQueueFull).toBe(1);
  });

  it("counts all queued bytes", () => {
    sendAll(forward(MEBIBYTE), reply(1), heartbeat(1));
    expect(queue.queuedBytes).toBe(HEADER_BYTES + MEBIBYTE + 36 + HEARTBEAT_BYTES);
    queue.flush();
    // The two fragments that are now in the socket each add a header of 28 bytes.
    expect(queue.queuedBytes).toBe(HEADER_BYTES + MEBIBYTE + 36 + HEARTBEAT_BYTES + 2 * 28);
  });

  it("refuses a frame that exceeds frameBytesMax", () => {
    make({ frameBytesMax: MEBIBYTE });
    expect(sendAll(forward(MEBIBYTE), forward(MEBIBYTE - HEADER_BYTES))).toEqual([false, true]);
    expect(counters.droppedTooLarge).toBe(1);
  });
});

describe("a queue that is paused", () => {
  it("sends only urgent frames, and sends the other frames in order when it is resumed", () => {
    queue.hold();
    sendAll(reply(1), heartbeat(1), forward(MEBIBYTE));
    queue.flush();
    expect(received().map(named)).toEqual(["heartbeat 1"]);
    sendAll(reply(2), heartbeat(2));
    queue.flush();
    socket.finishAll();
    expect(received().map(named)).toEqual(["heartbeat 1", "heartbeat 2"]);
    queue.release();
    socket.finishAll();
    const ordered = [reply(1), forward(MEBIBYTE), reply(2)];
    expect(received().map(named).slice(2)).toEqual(ordered.map(named));
  });

  it("is not reported as stalled", () => {
    queue.hold();
    sendAll(reply(1));
    queue.flush();
    nowMs += 10 * DEFAULT_PEER_LIMITS.stallTimeoutMs;
    expect(queue.isStalled(nowMs)).toBe(false);
  });
});

describe("a peer that reads nothing", () => {
  it("gets a full new stall timeout when `excuseStall` is called because the peer reported that it is busy", () => {
    sendAll(forward(4 * MEBIBYTE));
    queue.flush();
    nowMs += DEFAULT_PEER_LIMITS.stallTimeoutMs;
    queue.excuseStall();
    expect(queue.isStalled(nowMs)).toBe(false);
    expect(queue.isStalled(nowMs + DEFAULT_PEER_LIMITS.stallTimeoutMs)).toBe(true);
  });

  it("is reported as stalled after the stall timeout, which restarts whenever a fragment has been written", () => {
    sendAll(forward(4 * MEBIBYTE));
    queue.flush();
    const { stallTimeoutMs } = DEFAULT_PEER_LIMITS;
    for (let round = 0; round < 3; round++) {
      nowMs += stallTimeoutMs - 1;
      expect(queue.isStalled(nowMs)).toBe(false);
      for (let part = 0; part < 3; part++) socket.finishOne();
    }
    nowMs += stallTimeoutMs;
    expect(queue.isStalled(nowMs)).toBe(true);
    socket.finishAll();
    expect(queue.isStalled(nowMs)).toBe(false);
  });
});

describe("closing a link", () => {
  it("waits until all queued frames have been written to the socket", () => {
    let ended = false;
    sendAll(reply(1), forward(2 * MEBIBYTE), reply(2));
    queue.drain(() => {
      ended = true;
    });
    expect(ended).toBe(false);
    socket.finishAll();
    expect(ended).toBe(true);
    expect(received().map(named)).toEqual([reply(1), forward(2 * MEBIBYTE), reply(2)].map(named));
  });

  it("completes at once without a backlog, and sends the frames of a paused queue", () => {
    queue.hold();
    sendAll(reply(1));
    let ended = 0;
    queue.drain(() => ended++);
    expect(ended).toBe(1);
    expect(received().map(named)).toEqual(["answer 1"]);
  });

  it("with a refusal message sends that message and drops the unsent rest of a large frame", () => {
    sendAll(forward(4 * MEBIBYTE));
    queue.flush();
    queue.dropOrdered();
    queue.sendFrame((writer, timeMs) => {
      writeRefusal(writer, { reason: "badFrame", text: "why" }, timeMs);
    });
    let ended = 0;
    queue.drain(() => ended++);
    expect(ended).toBe(1);
    expect(Buffer.concat(socket.written).toString("latin1").endsWith("why")).toBe(true);
    expect(Buffer.concat(socket.written).length).toBeLessThan(MEBIBYTE);
  });

  it("stops all writes once the socket is closed", () => {
    sendAll(forward(4 * MEBIBYTE));
    queue.flush();
    queue.close();
    const before = socket.written.length;
    sendAll(reply(1));
    queue.flush();
    socket.finishAll();
    expect(socket.written).toHaveLength(before);
  });
});

describe("the received stream", () => {
  type Step =
    | { readonly do: "ordered" | "large"; readonly bytes: number }
    | { readonly do: "urgent" | "flush" | "hold" | "release" }
    | { readonly do: "finish"; readonly writes: number };
  const step: fc.Arbitrary<Step> = fc.oneof(
    {
      weight: 5,
      arbitrary: fc.record({
        do: fc.constant("ordered" as const),
        bytes: fc.integer({ min: 4, max: FRAGMENT_BYTES }),
      }),
    },
    {
      weight: 3,
      arbitrary: fc.record({
        do: fc.constant("large" as const),
        bytes: fc.integer({ min: FRAGMENT_BYTES - 40, max: 3 * MEBIBYTE }),
      }),
    },
    { weight: 6, arbitrary: fc.record({ do: fc.constant("urgent" as const) }) },
    { weight: 6, arbitrary: fc.record({ do: fc.constant("flush" as const) }) },
    { weight: 1, arbitrary: fc.record({ do: fc.constant("hold" as const) }) },
    { weight: 2, arbitrary: fc.record({ do: fc.constant("release" as const) }) },
    {
      weight: 6,
      arbitrary: fc.record({
        do: fc.constant("finish" as const),
        writes: fc.integer({ min: 1, max: 8 }),
      }),
    },
  );

  it("contains every accepted frame, with ordinary and urgent frames each in their sending order, while the socket's buffer stays bounded", async () => {
    await fc.assert(
      fc.property(
        fc.array(step, { minLength: 5, maxLength: 50 }),
        fc.integer({ min: 1000, max: 300_000 }),
        (steps, chunkBytes) => {
          make();
          const ordered: LinkPayload[] = [];
          const urgent: LinkPayload[] = [];
          let urgentBytes = 0;
          for (const [at, each] of steps.entries()) {
            switch (each.do) {
              case "ordered":
              case "large": {
                const payload = forward(each.bytes, at);
                if (queue.send(payload)) ordered.push(payload);
                break;
              }
              case "urgent":
                urgent.push(heartbeat(at));
                urgentBytes += HEARTBEAT_BYTES;
                expect(queue.send(heartbeat(at))).toBe(true);
                break;
              case "finish":
                for (let i = 0; i < each.writes; i++) socket.finishOne();
                break;
              default:
                queue[each.do]();
            }
            const { socketBytesLow } = DEFAULT_PEER_LIMITS;
            expect(socket.writableLength).toBeLessThanOrEqual(
              socketBytesLow + FRAGMENT_BYTES + urgentBytes,
            );
          }
          queue.release();
          socket.finishAll();
          const names = received(chunkBytes).map(named);
          const isUrgent = (name: string): boolean => name.startsWith("heartbeat");
          expect(names.filter((name) => !isUrgent(name))).toEqual(ordered.map(named));
          expect(names.filter(isUrgent)).toEqual(urgent.map(named));
          expect(queue.queuedBytes).toBe(0);
        },
      ),
      { numRuns: scaled(60) },
    );
  });
});
