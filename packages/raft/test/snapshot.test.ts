/** Tests snapshot transfer (Raft paper, section 7), including the rules for chunks that types.ts and ready.ts state. */
import { describe, expect, test } from "vitest";
import { snapshotChunksInFlightMax, type SnapshotMeta } from "../src/index.ts";
import { append, appendResponse, Bench, chunk, heartbeatResponse } from "./harness/bench.ts";
import { bytesOf, ELECTION_TICKS, entriesOf, simpleConfiguration } from "./harness/options.ts";

const CONFIGURATION = simpleConfiguration(["a", "b", "c"]);

function metaAt(index: number, sizeBytes = 100): SnapshotMeta {
  return { index, term: 1, configuration: CONFIGURATION, sizeBytes };
}

/** Returns a leader that has compacted its log up to index 5 and has just learned that "c" needs earlier entries. */
function leaderThatNeedsSnapshot(): Bench {
  const leader = new Bench({ id: "a", entries: entriesOf([1, 1, 1, 1, 1, 1]) }).makeLeader();
  leader.acknowledge("b");
  leader.core.compact(5);
  leader.forget();
  leader.step(rejection(leader));
  return leader;
}

function rejection(leader: Bench) {
  const rejectedIndex = (leader.core.status().progress.get("c")?.nextIndex ?? 0) - 1;
  return appendResponse({ from: "c", to: "a", term: 2, success: false, rejectedIndex });
}

function respond(leader: Bench, nextOffsetBytes: number, installed = false, index = 5): void {
  leader.step({
    kind: "snapshotResponse",
    from: "c",
    to: "a",
    term: 2,
    index,
    nextOffsetBytes,
    installed,
  });
}

/** Ticks while the followers respond to heartbeats but send nothing else. */
function tickWithHeartbeats(leader: Bench, ticks: number): void {
  for (let tick = 0; tick < ticks; tick += 1) {
    leader.step(heartbeatResponse({ from: "b", to: "a", term: 2 }));
    leader.step(heartbeatResponse({ from: "c", to: "a", term: 2 })).tick();
  }
}

describe("sending a snapshot", () => {
  test("the leader requests a snapshot from its driver only once for a follower that needs compacted entries", () => {
    const leader = leaderThatNeedsSnapshot();
    expect(leader.wanted).toEqual([{ to: "c", minimumIndex: 5 }]);
    leader.propose();
    tickWithHeartbeats(leader, 3);
    expect(leader.wanted).toHaveLength(1);
    expect(leader.take("append").filter((message) => message.to === "c")).toEqual([]);
    expect(leader.core.status().progress.get("c")?.state).toBe("snapshot");
  });

  test("no snapshot is requested for a follower that does not respond", () => {
    const leader = new Bench({ id: "a", entries: entriesOf([1, 1, 1, 1, 1, 1]) }).makeLeader();
    leader.acknowledge("b");
    leader.core.compact(5);
    for (let tick = 0; tick < 2 * ELECTION_TICKS; tick += 1) {
      leader.step(heartbeatResponse({ from: "b", to: "a", term: 2 })).tick();
    }
    leader.core.peerUnreachable("c");
    leader.drain();
    expect(leader.wanted).toEqual([]);
  });

  test("at most snapshotChunksInFlightMax chunks are in flight, and the last chunk is marked as done", () => {
    const leader = leaderThatNeedsSnapshot();
    leader.core.snapshotAvailable("c", metaAt(5));
    leader.drain();
    const first = leader.take("snapshotChunk");
    expect(first.map((part) => part.offsetBytes)).toEqual([0, 16, 32, 48]);
    expect(first).toHaveLength(snapshotChunksInFlightMax);
    expect(first.every((part) => part.lengthBytes === 16 && !part.done)).toBe(true);
    respond(leader, 64);
    const rest = leader.take("snapshotChunk");
    expect(rest.map((part) => [part.offsetBytes, part.lengthBytes, part.done])).toEqual([
      [64, 16, false],
      [80, 16, false],
      [96, 4, true],
    ]);
  });

  test("an empty snapshot is sent as one empty chunk that is marked as done", () => {
    const leader = leaderThatNeedsSnapshot();
    leader.core.snapshotAvailable("c", metaAt(5, 0));
    leader.drain();
    expect(leader.take("snapshotChunk")).toMatchObject([
      { offsetBytes: 0, lengthBytes: 0, done: true },
    ]);
  });

  test("once the snapshot is installed, replication resumes with the entries that follow it", () => {
    const leader = leaderThatNeedsSnapshot();
    leader.core.snapshotAvailable("c", metaAt(5));
    leader.drain().forget();
    respond(leader, 100, true);
    expect(leader.core.status().progress.get("c")).toMatchObject({ state: "probe", matchIndex: 5 });
    expect(leader.take("append")).toMatchObject([{ to: "c", previousIndex: 5, previousTerm: 1 }]);
    leader.step(appendResponse({ from: "c", to: "a", term: 2, matchIndex: 7 }));
    expect(leader.core.status().progress.get("c")).toMatchObject({
      state: "replicate",
      matchIndex: 7,
    });
  });

  test("late and duplicate responses neither rewind nor repeat the transfer", () => {
    const leader = leaderThatNeedsSnapshot();
    leader.core.snapshotAvailable("c", metaAt(5));
    leader.drain();
    respond(leader, 48);
    leader.forget();
    respond(leader, 16);
    respond(leader, 48);
    respond(leader, 96, false, 4);
    expect(leader.take("snapshotChunk")).toEqual([]);
  });

  test("a stalled transfer resends the unacknowledged chunks", () => {
    const leader = leaderThatNeedsSnapshot();
    leader.core.snapshotAvailable("c", metaAt(5));
    leader.drain();
    respond(leader, 16);
    leader.forget();
    tickWithHeartbeats(leader, ELECTION_TICKS);
    expect(leader.take("snapshotChunk").map((part) => part.offsetBytes)).toEqual([16, 32, 48, 64]);
  });

  test("after a broken link, the transfer resumes at its offset once the follower responds", () => {
    const leader = leaderThatNeedsSnapshot();
    leader.core.snapshotAvailable("c", metaAt(5));
    leader.drain();
    respond(leader, 32);
    leader.core.peerUnreachable("c");
    leader.forget().tick(3);
    expect(leader.take("snapshotChunk")).toEqual([]);
    leader.step(heartbeatResponse({ from: "c", to: "a", term: 2 }));
    expect(leader.take("snapshotChunk").map((part) => part.offsetBytes)).toEqual([32, 48, 64, 80]);
    expect(leader.wanted).toHaveLength(1);
  });

  test("a long transfer never exceeds the limit on chunks in flight, and does not stall commits", () => {
    const leader = leaderThatNeedsSnapshot();
    leader.core.snapshotAvailable("c", metaAt(5, 100_000));
    leader.drain();
    for (let offset = 16; offset <= 1600; offset += 16) {
      const window = leader.take("snapshotChunk");
      expect(window.length).toBeLessThanOrEqual(snapshotChunksInFlightMax);
      const index = leader.core.lastIndex() + 1;
      leader.propose().acknowledge("b");
      expect(leader.core.commitIndex()).toBe(index);
      respond(leader, offset);
    }
  });

  test("a restarted follower gets the snapshot from the offset that it requests", () => {
    const leader = leaderThatNeedsSnapshot();
    leader.core.snapshotAvailable("c", metaAt(5));
    leader.drain();
    respond(leader, 64);
    leader.forget();
    leader.core.peerUnreachable("c");
    respond(leader, 0);
    expect(leader.take("snapshotChunk").map((part) => part.offsetBytes)).toEqual([0, 16, 32, 48]);
  });

  test("the last chunk is resent if the confirmation of the installation is lost", () => {
    const leader = leaderThatNeedsSnapshot();
    leader.core.snapshotAvailable("c", metaAt(5, 20));
    leader.drain();
    respond(leader, 20);
    leader.forget();
    tickWithHeartbeats(leader, ELECTION_TICKS);
    expect(leader.take("snapshotChunk")).toMatchObject([{ done: true }]);
  });

  test("an unavailable snapshot is requested from the driver again, with exponential backoff", () => {
    const leader = leaderThatNeedsSnapshot();
    leader.core.snapshotUnavailable("c");
    leader.core.snapshotUnavailable("c");
    tickWithHeartbeats(leader, ELECTION_TICKS - 1);
    expect(leader.wanted).toHaveLength(1);
    tickWithHeartbeats(leader, 1);
    expect(leader.wanted).toHaveLength(2);
    leader.core.snapshotUnavailable("c");
    tickWithHeartbeats(leader, 2 * ELECTION_TICKS - 1);
    expect(leader.wanted).toHaveLength(2);
    tickWithHeartbeats(leader, 1);
    expect(leader.wanted).toHaveLength(3);
  });

  test("a snapshot that is older than the start of the leader's log is not sent, and another one is requested", () => {
    const leader = leaderThatNeedsSnapshot();
    leader.core.snapshotAvailable("c", metaAt(4));
    leader.drain();
    expect(leader.take("snapshotChunk")).toEqual([]);
    tickWithHeartbeats(leader, ELECTION_TICKS);
    expect(leader.wanted).toHaveLength(2);
  });

  test("if another node supplies the snapshot, every chunk names that node as its source, and the leader sends no older snapshot afterwards", () => {
    const leader = leaderThatNeedsSnapshot();
    const source = { node: "b", incarnation: 7 };
    leader.core.snapshotAvailable("c", metaAt(9), source);
    leader.drain();
    expect(leader.take("snapshotChunk").map((part) => part.source)).toEqual(
      Array.from({ length: snapshotChunksInFlightMax }, () => source),
    );
    leader.core.snapshotUnavailable("c");
    tickWithHeartbeats(leader, ELECTION_TICKS);
    expect(leader.wanted.at(-1)).toEqual({ to: "c", minimumIndex: 9 });
    leader.core.snapshotAvailable("c", metaAt(8));
    leader.drain();
    expect(leader.forget().take("snapshotChunk")).toEqual([]);
    tickWithHeartbeats(leader, 8 * ELECTION_TICKS);
    leader.core.snapshotAvailable("c", metaAt(9));
    leader.drain();
    expect(leader.take("snapshotChunk")[0]).toMatchObject({ offsetBytes: 0, source: null });
  });

  test("the transfer is dropped if the follower catches up by other means", () => {
    const leader = leaderThatNeedsSnapshot();
    leader.step(appendResponse({ from: "c", to: "a", term: 2, matchIndex: 6 }));
    expect(leader.core.status().progress.get("c")?.state).toBe("probe");
  });
});

describe("receiving a snapshot", () => {
  const part = (offset: number, text: string, done = false, meta = metaAt(9, 6)) =>
    chunk({
      from: "b",
      to: "a",
      term: 1,
      meta,
      offsetBytes: offset,
      data: bytesOf(text),
      lengthBytes: text.length,
      done,
    });

  test("chunks reach the driver in order and once, and are acknowledged when they are stored", () => {
    const node = new Bench({ id: "a" }).step(part(0, "abc"), part(0, "abc"));
    expect(node.chunks.map((one) => one.offsetBytes)).toEqual([0]);
    node.forget().core.snapshotChunkStored(metaAt(9, 6), 3);
    node.drain();
    expect(node.take("snapshotResponse")).toMatchObject([
      { index: 9, nextOffsetBytes: 3, installed: false },
    ]);
  });

  test("a chunk that arrives after a gap is dropped, and the response gives the offset that the follower expects", () => {
    const node = new Bench({ id: "a" }).step(part(3, "def", true));
    expect(node.chunks).toEqual([]);
    expect(node.take("snapshotResponse")).toMatchObject([{ nextOffsetBytes: 0 }]);
  });

  test("installing resets the log, commit index, applied index and configuration", () => {
    const node = new Bench({ id: "a", entries: entriesOf([1, 1]) });
    const configuration = simpleConfiguration(["b", "c"], ["a"]);
    const meta = { ...metaAt(9, 6), configuration };
    node.step(part(0, "abc", false, meta), part(3, "def", true, meta));
    node.core.snapshotInstalled(meta);
    node.drain();
    expect(node.core.status()).toMatchObject({
      role: "learner",
      commitIndex: 9,
      appliedIndex: 9,
      firstIndex: 10,
      lastIndex: 9,
      durableIndex: 9,
      configuration,
    });
    expect(node.take("snapshotResponse").at(-1)).toMatchObject({ index: 9, installed: true });
    expect(node.take("appendResponse")).toMatchObject([{ success: true, matchIndex: 9 }]);
  });

  test("between the last chunk and the installation, the node neither appends nor campaigns", () => {
    const node = new Bench({ id: "a" }).step(part(0, "abcdef", true)).forget();
    node.step(append({ from: "b", to: "a", term: 1, entries: entriesOf([1]), commit: 1 }));
    expect(node.core.lastIndex()).toBe(0);
    expect(node.take("appendResponse")).toEqual([]);
    node.tick(4 * ELECTION_TICKS);
    expect(node.core.role()).toBe("follower");
  });

  test("a snapshot at or below the commit index is acknowledged as installed", () => {
    const hardState = { term: 1, vote: null, commit: 9 };
    const node = new Bench({ id: "a", entries: entriesOf(Array<number>(9).fill(1)), hardState });
    node.step(part(0, "abc"));
    expect(node.chunks).toEqual([]);
    expect(node.take("snapshotResponse")).toMatchObject([{ index: 9, installed: true }]);
    expect(node.take("appendResponse")).toMatchObject([{ success: true, matchIndex: 9 }]);
  });

  test("if the log already has the snapshot's last entry, the node commits up to that entry and keeps the later entries", () => {
    const node = new Bench({ id: "a", entries: entriesOf(Array<number>(12).fill(1)) });
    node.step(part(0, "abc"));
    expect(node.core.status()).toMatchObject({ commitIndex: 9, lastIndex: 12 });
    expect(node.take("snapshotResponse")).toMatchObject([{ installed: true }]);
  });

  test("chunks from another leader do not continue the first leader's transfer", () => {
    const node = new Bench({ id: "a" }).step(part(0, "abc"));
    node.step({ ...part(3, "def", true), from: "c", term: 2 });
    expect(node.chunks).toHaveLength(1);
    expect(node.take("snapshotResponse").at(-1)).toMatchObject({ to: "c", nextOffsetBytes: 0 });
  });

  test.each([
    ["another node's file", { node: "d", incarnation: 1 }],
    ["the file of another incarnation", { node: "c", incarnation: 2 }],
    ["the leader's own file", null],
  ])(
    "a chunk of %s at the same log position does not continue a transfer from a different source",
    (_what, source) => {
      const first = { node: "c", incarnation: 1 };
      const node = new Bench({ id: "a" }).step({ ...part(0, "abc"), source: first });
      node.core.snapshotChunkStored(metaAt(9, 6), 3);
      node.drain().forget();
      node.step({ ...part(3, "def", true), source });
      expect(node.chunks).toHaveLength(1);
      expect(node.take("snapshotResponse").at(-1)).toMatchObject({ nextOffsetBytes: 0 });
      node.step({ ...part(0, "xyz"), source }, { ...part(3, "uvw", true), source });
      expect(node.chunks.map((one) => one.offsetBytes)).toEqual([0, 0, 3]);
    },
  );

  test("a driver that finds the complete snapshot corrupt can have it resent", () => {
    const node = new Bench({ id: "a" }).step(part(0, "abcdef", true)).forget();
    node.core.snapshotChunkStored(metaAt(9, 6), 0);
    node.drain();
    expect(node.take("snapshotResponse")).toMatchObject([{ nextOffsetBytes: 0, installed: false }]);
    node.step(part(0, "abcdef", true));
    expect(node.chunks).toHaveLength(2);
  });

  test("installing an incomplete snapshot stops the node", () => {
    const node = new Bench({ id: "a" }).step(part(0, "abc"));
    expect(() => node.core.snapshotInstalled(metaAt(9, 6))).toThrow(/installWithoutSnapshot/);
  });
});
