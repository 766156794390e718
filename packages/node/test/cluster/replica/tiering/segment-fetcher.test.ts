import { crc32 } from "node:zlib";
import type { ColdSegment } from "@ferrite/storage";
import { describe, expect, it } from "vitest";
import {
  CHUNK_TIMEOUT_MS,
  CONNECT_TIMEOUT_MS,
  FETCH_CHUNK_BYTES,
  FETCH_RETRY_MS,
  FETCHES_MAX,
  SegmentFetcher,
  wholeOf,
  type FetchFailure,
} from "../../../../src/cluster/replica/tiering/segment-fetcher.ts";
import type { SegmentBytes, SegmentRead } from "../../../../src/cluster/replica/transport.ts";

const BYTES = Buffer.alloc(FETCH_CHUNK_BYTES + 1, "v");

function segmentOf(id: number): ColdSegment {
  return { id, sizeBytes: BYTES.length, checksum: crc32(BYTES) };
}

function setUp() {
  const state = { nowMs: 0, isConnected: true, hasRoom: true, has: false };
  const asked: (SegmentRead & { readonly to: string })[] = [];
  const outcomes: (FetchFailure | null)[] = [];
  const fetcher = new SegmentFetcher({
    peers: () => ["b", "c"],
    leader: () => "c",
    connected: () => state.isConnected,
    send: (to, request) => asked.push({ ...request, to }),
    monotonicMs: () => state.nowMs,
    has: () => state.has,
    hasRoom: () => state.hasRoom,
    fetched: (_segment, bytes) => expect(bytes.equals(BYTES)).toBe(true),
    fetchedImperfect: () => undefined,
  });
  const fetch = (id = 1): void =>
    fetcher.fetch(wholeOf(segmentOf(id)), (outcome) => outcomes.push(outcome));
  const reply = (found: SegmentBytes["state"] = "here", bytes = BYTES): void => {
    const { to, requestId, offsetBytes, lengthBytes } = asked.shift()!;
    const data = bytes.subarray(offsetBytes, offsetBytes + lengthBytes);
    fetcher.receive(to, { kind: "segmentBytes", requestId, state: found, data });
  };
  const pass = (milliseconds: number): void => {
    state.nowMs += milliseconds;
    fetcher.tick();
  };
  return { fetcher, state, asked, outcomes, fetch, reply, pass };
}

describe("a node that fetches segment files (files of values on disk) from its peers", () => {
  it("does not ask for a queued segment that the node has obtained meanwhile", () => {
    const { fetcher, state, asked, outcomes, fetch } = setUp();
    state.hasRoom = false;
    fetch();
    Object.assign(state, { has: true, hasRoom: true });
    fetcher.startMore();
    expect([asked, outcomes]).toEqual([[], [null]]);
  });

  it("asks for one chunk at a time, and asks the next peer if the copy is corrupt", () => {
    const { asked, outcomes, fetch, reply } = setUp();
    fetch();
    reply("here", Buffer.alloc(BYTES.length));
    expect(asked).toMatchObject([{ to: "b", offsetBytes: FETCH_CHUNK_BYTES, lengthBytes: 1 }]);
    reply();
    expect(asked).toMatchObject([{ to: "c", offsetBytes: 0, lengthBytes: FETCH_CHUNK_BYTES }]);
    reply();
    reply();
    expect(outcomes).toEqual([null]);
  });

  it("runs at most FETCHES_MAX fetches at once, and starts none while disk writes are backlogged", () => {
    const { fetcher, state, asked, outcomes, fetch, reply } = setUp();
    for (let id = 1; id <= FETCHES_MAX + 1; id++) fetch(id);
    expect(asked).toHaveLength(FETCHES_MAX);
    state.hasRoom = false;
    while (asked.length > 0) reply();
    expect(outcomes).toHaveLength(FETCHES_MAX);
    state.hasRoom = true;
    fetcher.startMore();
    expect(asked).toMatchObject([{ id: FETCHES_MAX + 1 }]);
  });

  it("gives up on a peer after CHUNK_TIMEOUT_MS, and ignores its late reply", () => {
    const { asked, outcomes, fetch, reply, pass } = setUp();
    fetch();
    pass(CHUNK_TIMEOUT_MS - 1);
    expect(asked).toHaveLength(1);
    pass(1);
    reply("dropped");
    reply("missing");
    expect(outcomes).toEqual(["unanswered"]);
  });

  it("waits CONNECT_TIMEOUT_MS for a connection to a peer, and then fails further fetches without waiting again", () => {
    const { state, outcomes, fetch, pass } = setUp();
    state.isConnected = false;
    fetch(1);
    pass(CONNECT_TIMEOUT_MS - 1);
    expect(outcomes).toEqual([]);
    pass(1);
    fetch(2);
    expect(outcomes).toEqual(["unanswered", "unanswered"]);
  });

  it("fails a repeated fetch of a segment with the previous error for FETCH_RETRY_MS, and then asks the peers again", () => {
    const { asked, outcomes, fetch, reply, pass } = setUp();
    fetch();
    reply("dropped");
    reply("missing");
    pass(FETCH_RETRY_MS - 1);
    fetch();
    expect([outcomes, asked]).toEqual([["dropped", "dropped"], []]);
    pass(1);
    fetch();
    expect(asked).toHaveLength(1);
  });
});
