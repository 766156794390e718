import type { SnapshotMeta } from "@ferrite/raft";
import { beforeEach, expect, it } from "vitest";
import {
  ARCHIVER_ABSENT_MS_MAX,
  BACKUP_IDLE_MS,
  FOLLOWERS_MAX,
  Backups,
  BACKUPS_MAX,
} from "../../../src/cluster/replica/snapshots/backups.ts";

const META: SnapshotMeta = {
  index: 7,
  term: 2,
  sizeBytes: 3,
  configuration: { voters: [], votersOutgoing: [], learners: [], learnersNext: [] },
};

let nowMs = 0;
let heldCount = 0;
let confirmation: string | null = null;
let backups: Backups;
/**
 * The contents of the snapshot's segment files, which hold the values that were moved to disk. Segment IDs start at 1. Null stands
 * for an unreadable segment.
 */
let segmentTexts: readonly (string | null)[] = [];
let coldHolds = 0;
let segmentReads = 0;

beforeEach(() => {
  nowMs = 0;
  heldCount = 0;
  confirmation = null;
  segmentTexts = [];
  coldHolds = segmentReads = 0;
  backups = new Backups({
    store: {
      read: (_meta, _range, onRead) => onRead(null, Buffer.from("abc")),
      hold: () => {
        heldCount++;
        return () => void heldCount--;
      },
    },
    cold: {
      holdSnapshot: () => {
        coldHolds++;
        const segments = segmentTexts.map((text, at) => ({
          id: at + 1,
          sizeBytes: text?.length ?? 1,
          checksum: 0,
        }));
        return { segments, release: () => void coldHolds-- };
      },
      readSegment: ({ id }, done) => {
        segmentReads++;
        const text = segmentTexts[id - 1];
        done(text === null ? new Error("no copy is left") : null, Buffer.from(text ?? ""));
      },
    },
    monotonicMs: () => nowMs,
    confirm: (done) => done(confirmation),
    appliedEntries: (after) => (after < 5 ? null : []),
    logCursor: (nextIndex) => ({ nextIndex, read: (_bytesMax, done) => done(null, []) }),
    admit: (entries) => entries,
    latest: () => META,
    take: (done) => done({ ok: true, snapshot: { meta: META, keys: 0 } }),
  });
});

function readerOf(name: string): { hasGone(): boolean } {
  return { hasGone: () => name.startsWith("gone") };
}

function begin(name: string, isFresh = true, withSegments = false): SnapshotMeta | string {
  let reply: SnapshotMeta | string = "no answer";
  backups.begin(name, { isFresh, withSegments, reader: readerOf(name) }, (given) => {
    reply = given;
  });
  return reply;
}

function log(name: string, after: number): unknown {
  let reply: unknown = "no answer";
  backups.log(name, after, (given) => (reply = given));
  return reply;
}

function read(name: string, offsetBytes = 0): string {
  let reply = "no answer";
  backups.read(name, { offsetBytes, lengthBytes: 3 }, (given) => {
    reply = Buffer.from(given as string).toString();
  });
  return reply;
}

it("retains a snapshot until its backup ends", () => {
  expect(begin("a")).toBe(META);
  expect(read("a")).toBe("abc");
  expect(heldCount).toBe(1);
  backups.end("a");
  expect(heldCount).toBe(0);
  expect(read("a")).toMatch(/^ERR there is no such backup/);
});

it("serves a backup's segment files after its snapshot, reads each file only once, and retains the files until the backup ends", () => {
  segmentTexts = ["defgh", "ij", null];
  expect(begin("a", true, true)).toBe(META);
  expect([0, 3, 6, 8].map((offset) => read("a", offset))).toEqual(["abc", "def", "gh", "ij"]);
  expect([segmentReads, coldHolds]).toEqual([2, 1]);
  expect(read("a", 10)).toBe("ERR segment 3 cannot be read: no copy is left");
  backups.end("a");
  expect(coldHolds).toBe(0);
});

it("refuses a backup that omits the segment files if the node has values on disk, and retains no files for that backup", () => {
  segmentTexts = ["defgh"];
  expect(begin("a")).toMatch(/^ERR this node has values on disk/);
  expect([heldCount, coldHolds]).toEqual([0, 0]);
});

it("releases the snapshot of an idle backup, and keeps the snapshot of a backup that is read slowly", () => {
  begin("left");
  begin("slow");
  nowMs = BACKUP_IDLE_MS;
  read("slow");
  backups.tick();
  expect(heldCount).toBe(2);
  nowMs += 1;
  backups.tick();
  expect(heldCount).toBe(1);
  expect(read("slow")).toBe("abc");
});

it("runs at most BACKUPS_MAX backups at a time", () => {
  for (let count = 0; count < BACKUPS_MAX; count++) expect(begin(`b${count}`)).toBe(META);
  expect(begin("another")).toMatch(/^ERR 4 backups are being read/);
  backups.end("b0");
  expect(begin("another")).toBe(META);
});

it("reuses the slots of backups whose clients have disconnected, starting with the backup that was least recently read", () => {
  for (const name of ["there", "gone, and read on", "gone", "there too"]) begin(name);
  nowMs = 1;
  read("gone, and read on");
  expect(begin("next")).toBe(META);
  expect([read("gone").slice(0, 3), read("gone, and read on"), heldCount]).toEqual([
    "ERR",
    "abc",
    BACKUPS_MAX,
  ]);
  expect(begin("last")).toBe(META);
  expect(begin("another")).toMatch(/^ERR 4 backups are being read/);
});

it("reuses the slot of a backup client that disconnected while it was streaming the Raft log", () => {
  backups.follow("gone", readerOf("gone"));
  for (let count = 0; count < FOLLOWERS_MAX; count++) {
    expect(backups.follow(`f${count}`, readerOf(""))).toBe(null);
  }
  expect(backups.follow("another", readerOf(""))).toMatch(/^ERR 16 clients already follow/);
});

it("refuses an up-to-date backup without a quorum, but allows a backup that may be stale", () => {
  confirmation = "CLUSTERDOWN no leader";
  expect(begin("a")).toBe(confirmation);
  expect(heldCount).toBe(0);
  expect(begin("a", false)).toBe(META);
});

it("frees the slot of a backup client that stops streaming the Raft log", () => {
  for (let count = 0; count < 2 * FOLLOWERS_MAX; count++) {
    expect(backups.follow(`f${count}`, readerOf(""))).toBe(null);
    backups.end(`f${count}`);
  }
});

it("serves log entries to a registered backup client until that client has been idle for too long", () => {
  expect(log("f", 7)).toMatch(/^ERR there is no such backup/);
  expect(backups.follow("f", readerOf("f"))).toBe(null);
  expect(log("f", 7)).toEqual(new Uint8Array(0));
  expect(log("f", 4)).toBe(null);
  nowMs = BACKUP_IDLE_MS + 1;
  backups.tick();
  expect(log("f", 7)).toMatch(/^ERR there is no such backup/);
});

it("needs the log that a reader has read until it is stored, and keeps an absent archiver's position for a day", () => {
  backups.follow("f", readerOf("f"));
  expect(backups.neededAfter).toBe(Infinity);
  for (const after of [4, 6, 9]) log("f", after);
  expect(backups.neededAfter).toBe(6);
  backups.markArchived("f", 1);
  backups.end("f");
  nowMs = ARCHIVER_ABSENT_MS_MAX;
  expect(backups.neededAfter).toBe(9);
  nowMs++;
  expect(backups.neededAfter).toBe(Infinity);
});

it("counts a hold of the existing snapshot as a backup", () => {
  for (let count = 0; count < BACKUPS_MAX; count++) {
    expect(backups.holdExisting(`b${count}`, readerOf(""))).toBe(META);
  }
  expect(backups.holdExisting("another", readerOf(""))).toMatch(/^ERR 4 backups are being read/);
  expect(read("b0")).toBe("abc");
});
