import { describe, expect, it } from "vitest";
import { StorageError } from "../../src/disk/errors.ts";
import { VoteFile, readVotes, type VoteFileOptions } from "../../src/disk/log/vote-file.ts";
import type { Vote } from "../../src/disk/ports.ts";
import { FaultFileSystem } from "./fault-file-system.ts";
import { clusterId, entries, keysOf, modes, open, storageErrorOf } from "./log-fixtures.ts";
import { SeededRandom } from "./seeded-random.ts";

const path = "/data/votes";

describe.each(modes)("the $mode vote file", ({ encryption }) => {
  const random = new SeededRandom(1);
  const options: VoteFileOptions = {
    path,
    clusterId,
    groupId: 0,
    encryption,
    randomBytes: (length) => random.bytes(length),
  };

  function withVotes(votes: readonly Vote[]): FaultFileSystem {
    const disk = new FaultFileSystem();
    VoteFile.settle(disk, options, { term: 0, vote: null });
    const file = VoteFile.resume(disk, options);
    for (const vote of votes) {
      file.note({ ...vote });
    }
    file.close();
    return disk;
  }

  it("returns the newest vote, and writes nothing when the same vote is stored again", () => {
    const disk = withVotes([
      { term: 1, vote: "a" },
      { term: 2, vote: null },
      { term: 2, vote: "b" },
    ]);
    expect(readVotes(disk, options).vote).toEqual({ term: 2, vote: "b" });
    const before = disk.fileSyncs;
    const file = VoteFile.resume(disk, options);
    file.note({ term: 2, vote: "b" });
    expect(disk.fileSyncs).toBe(before);
  });

  it("R58: keeps the vote if any one byte is changed", () => {
    const disk = withVotes([
      { term: 1, vote: "a" },
      { term: 5, vote: "c" },
    ]);
    for (let at = 0; at < 1024; at += 1) {
      const copy = disk.copy();
      copy.contents(path)[at] ^= 0x10;
      expect(readVotes(copy, options).vote, `byte ${at}`).toEqual({ term: 5, vote: "c" });
      VoteFile.settle(copy, options, { term: 5, vote: "c" });
      expect(readVotes(copy, options).slots.every((slot) => slot !== null)).toBe(true);
    }
  });

  it("R16: holds the old vote or the new one after a crash during a write", () => {
    for (let seed = 1; seed <= 200; seed += 1) {
      const crash = new SeededRandom(seed);
      const disk = withVotes([{ term: 3, vote: "a" }]);
      const file = VoteFile.resume(disk, options);
      disk.stepsLeft = crash.between(0, 1);
      expect(() => file.note({ term: 4, vote: "b" })).toThrow("STOPPED");
      disk.crash(crash);
      const { vote } = readVotes(disk, options);
      expect([3, 4]).toContain(vote?.term);
      expect(vote?.vote).toBe(vote?.term === 3 ? "a" : "b");
    }
  });

  it("R16: keeps the vote if a crash interrupts the repair of a corrupt slot", () => {
    for (let seed = 1; seed <= 200; seed += 1) {
      const crash = new SeededRandom(seed);
      const disk = withVotes([{ term: 3, vote: "a" }]);
      disk.contents(path)[crash.between(0, 1023)] ^= 1;
      disk.stepsLeft = crash.between(0, 4);
      try {
        VoteFile.settle(disk, options, { term: 3, vote: "a" });
      } catch (error) {
        expect((error as { code?: string }).code).toBe("STOPPED");
      }
      disk.crash(crash);
      expect(readVotes(disk, options).vote).toEqual({ term: 3, vote: "a" });
    }
  });

  it("uses the newer vote if one of its two slots is reverted to older contents", () => {
    const disk = withVotes([{ term: 3, vote: "a" }]);
    const old = disk.contents(path).slice(0, 512);
    const file = VoteFile.resume(disk, options);
    file.note({ term: 9, vote: "b" });
    disk.contents(path).set(old, 512);
    expect(readVotes(disk, options).vote).toEqual({ term: 9, vote: "b" });
  });

  it("is refused if it belongs to another cluster or Raft group", () => {
    const disk = withVotes([{ term: 3, vote: "a" }]);
    const codeOf = (other: Partial<VoteFileOptions>): string =>
      storageErrorOf(() => readVotes(disk, { ...options, ...other })).code;
    expect(codeOf({ clusterId: "another" })).toBe("foreignCluster");
    expect(codeOf({ groupId: 4 })).toBe("foreignGroup");
  });

  it("keeps a vote whose log record was lost in a crash, and the reopened log adopts that vote", () => {
    const disk = new FaultFileSystem();
    const { log } = open(disk, { encryption, voteFile: path });
    log.append({ entries: entries(1, 2), hardState: { term: 1, vote: "a", commit: 0 } });
    log.sync();
    log.append({ entries: [], hardState: { term: 2, vote: "b", commit: 1 } });
    // The vote file is written and synced; the record is not.
    disk.stepsLeft = 2;
    expect(storageErrorOf(() => log.sync()).code).toBe("deviceFailed");
    disk.stepsLeft = null;
    const again = open(disk, { encryption, voteFile: path });
    expect(again.recovered.hardState).toEqual({ term: 2, vote: "b", commit: 0 });
    expect(again.recovered.entries).toHaveLength(2);
  });

  it("is created from the log's vote in an older data directory that has no vote file", () => {
    const disk = new FaultFileSystem();
    const before = open(disk, { encryption });
    before.log.append({ entries: [], hardState: { term: 6, vote: "c", commit: 0 } });
    before.log.sync();
    before.log.close();
    open(disk, { encryption, voteFile: path }).log.close();
    expect(readVotes(disk, options).vote).toEqual({ term: 6, vote: "c" });
  });

  it("prevents a start if it holds a vote and there is no log", () => {
    const disk = withVotes([{ term: 3, vote: "a" }]);
    const error = storageErrorOf(() => open(disk, { encryption, voteFile: path }));
    expect(error.code).toBe("segmentMissing");
    expect(error.message).toContain("term 3");
  });
});

describe("the vote file under encryption at rest", () => {
  const options = (keys: VoteFileOptions["encryption"]): VoteFileOptions => ({
    path,
    clusterId,
    groupId: 0,
    encryption: keys,
    randomBytes: (length) => new Uint8Array(length).fill(length),
  });

  it("needs only the new key after a key change", () => {
    const disk = new FaultFileSystem();
    const { log } = open(disk, { encryption: keysOf(1), voteFile: path });
    log.append({ entries: [], hardState: { term: 2, vote: "a", commit: 0 } });
    log.sync();
    log.useKeys(keysOf(2));
    log.sync();
    const only = { ...keysOf(2), older: [] };
    expect(readVotes(disk, options(only)).vote).toEqual({ term: 2, vote: "a" });
    expect(storageErrorOf(() => readVotes(disk, options(keysOf(1)))).code).toBe("missingKey");
  });

  it("is encrypted at the next open once encryption is enabled, and a plaintext copy is then refused", () => {
    const disk = new FaultFileSystem();
    const { log } = open(disk, { voteFile: path });
    log.append({ entries: [], hardState: { term: 2, vote: "a", commit: 0 } });
    log.sync();
    log.close();
    const plainFile = disk.contents(path).slice();
    open(disk, { encryption: keysOf(1, { acceptsPlainFiles: true }), voteFile: path }).log.close();
    expect(Buffer.from(disk.contents(path)).includes("\u0001\u0000a")).toBe(false);
    expect(readVotes(disk, options(keysOf(1))).vote).toEqual({ term: 2, vote: "a" });
    disk.put(path, plainFile);
    expect(storageErrorOf(() => readVotes(disk, options(keysOf(1)))).code).toBe("notEncrypted");
    expect(() => readVotes(disk, options(null))).not.toThrow(StorageError);
  });
});
