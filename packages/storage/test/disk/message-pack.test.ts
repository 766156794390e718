import { describe, expect, it } from "vitest";
import { decodeMessagePack, encodeMessagePack } from "../../src/disk/formats/message-pack.ts";
import { decodeSnapshotMeta, encodeSnapshotMeta } from "../../src/disk/formats/snapshot-meta.ts";

/** Two MessagePack samples from a snapshot, as the first releases wrote them. Their encoder always gave maps a two-byte length. */
const EARLIER_HEADER =
  "3gAGpmZvcm1hdAOoc2Vzc2lvbnORk9kkMDAwMDAwMDAtMDAwMC00MDAwLTgwMDAtMDAwMDAwMDAwMDAxy0HwAAAAAAAAB6Z0aW1lTXPLQnmziyyv" +
  "sACldXNlcnPeAASmZm9ybWF0AahyZXZpc2lvbgKmbmV4dElkAqV1c2Vyc5KSANkidXNlciBkZWZhdWx0IG9uIG5vcGFzcyB+KiAmKiArQGFsbJIB" +
  "2SF1c2VyIGLDtmIgb2ZmIHJlc2V0Y2hhbm5lbHMgLUBhbGynYW5jaG9yc5GT2SQwMDAwMDAwMC0wMDAwLTQwMDAtODAwMC0wMDAwMDAwMDAwMDED" +
  "omFip21lbWJlcnPeAAmlc2VhdHOQp2pvaW5lcnOQp3JlbW92ZWSRkqF4pW5vZGU5pmNoYW5nZcCsbGFzdENoYW5nZUlkzgABEXClbGV2ZWwBrGxl" +
  "dmVsVmVyc2lvbqUwLjEuMKZhbGFybXOQpWxhdGVy1AAA";
const EARLIER_META =
  "3gADpWluZGV4y0HyoF8gAAAApHRlcm3NASytY29uZmlndXJhdGlvbt4ABKZ2b3RlcnOSoWGhYq52b3RlcnNPdXRnb2luZ5CobGVhcm5lcnORoWOs" +
  "bGVhcm5lcnNOZXh0kA==";

describe("the MessagePack codec", () => {
  it("decodes a snapshot header of earlier releases to the same values", () => {
    const id = "00000000-0000-4000-8000-000000000001";
    expect(decodeMessagePack(Buffer.from(EARLIER_HEADER, "base64"))).toStrictEqual({
      format: 3,
      sessions: [[id, 2 ** 32, 7]],
      timeMs: 1766182800123,
      users: {
        format: 1,
        revision: 2,
        nextId: 2,
        users: [
          [0, "user default on nopass ~* &* +@all"],
          [1, "user b\xf6b off resetchannels -@all"],
        ],
      },
      anchors: [[id, 3, "ab"]],
      members: {
        seats: [],
        joiners: [],
        removed: [["x", "node9"]],
        change: null,
        lastChangeId: 70_000,
        level: 1,
        levelVersion: "0.1.0",
        alarms: [],
        later: undefined,
      },
    });
  });

  it("decodes the snapshot metadata of earlier releases", () => {
    const meta = decodeSnapshotMeta(Buffer.from(EARLIER_META, "base64"));
    expect(meta).toEqual({
      index: 5_000_000_000,
      term: 300,
      configuration: {
        voters: ["a", "b"],
        votersOutgoing: [],
        learners: ["c"],
        learnersNext: [],
      },
      sizeBytes: 0,
    });
    expect(decodeSnapshotMeta(encodeSnapshotMeta(meta!))).toEqual(meta);
  });

  it("encodes large integers as floats, because 64-bit integers would be read as bigints", () => {
    const large = encodeMessagePack([2 ** 32 - 1, 2 ** 32, -(2 ** 40)]);
    expect([large[1], large[6], large[15]]).toEqual([0xce, 0xcb, 0xcb]);
    expect(decodeMessagePack(large)).toEqual([2 ** 32 - 1, 2 ** 32, -(2 ** 40)]);
  });

  it("refuses an array whose declared length exceeds the data", () => {
    expect(() => decodeMessagePack(Buffer.from("ddffffffff01", "hex"))).toThrow(
      /end of MessagePack data/,
    );
  });
});
