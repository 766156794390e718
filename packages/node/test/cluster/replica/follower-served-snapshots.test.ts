/** Tests how a lagging follower gets its snapshot from another follower, so that the leader does not have to send a snapshot itself. */
import type { SnapshotMeta } from "@ferrite/raft";
import { beforeEach, describe, expect, it } from "vitest";
import {
  OFFERS_MAX,
  READ_BYTES_MAX,
  READS_MAX,
  SnapshotServer,
} from "../../../src/cluster/replica/snapshots/snapshot-server.ts";
import {
  SnapshotFetcher,
  WANTED_MAX,
} from "../../../src/cluster/replica/snapshots/snapshot-fetcher.ts";
import type { DelegatedChunk, PeerPayload } from "../../../src/cluster/replica/transport.ts";
import { TestCluster, type TestNode } from "./cluster.ts";

const LIMITS = {
  /** This threshold is so high that no node takes a snapshot on its own because of the size of its log. */
  snapshotLogBytes: 1_000_000,
  logCacheBytesMax: 8000,
  snapshotChunkBytes: 2000,
};

interface Scene {
  readonly cluster: TestCluster;
  readonly leader: TestNode;
  readonly lagging: TestNode;
  readonly other: TestNode;
  /** The number of peer messages sent, by kind. */
  readonly sent: Map<string, number>;
}

/**
 * Returns a cluster of three in which one node is still partitioned, and so far behind that it needs a snapshot. The nodes in
 * `takers` have taken a snapshot.
 */
function lagBehind(takers: "both" | "the leader" | "nobody" = "both"): Scene {
  const cluster = new TestCluster(3, LIMITS);
  cluster.settle();
  const leader = cluster.leader();
  const [lagging, other] = cluster.followers();
  cluster.isolate(lagging);
  for (let number = 0; number < 40; number++) {
    const pending = leader.write(0, "SET", `key:${number}`, `${number}`.repeat(500));
    cluster.runUntil("a write", () => pending.outcome !== null);
    expect(pending.outcome).toBe("+OK\r\n");
  }
  cluster.run(2000);
  if (takers !== "nobody") leader.replica.snapshots.takeNow();
  if (takers === "both") other.replica.snapshots.takeNow();
  cluster.run(2000);
  const sent = new Map<string, number>();
  cluster.drops = (_from, _to, payload) => {
    const kind = kindOf(payload);
    sent.set(kind, (sent.get(kind) ?? 0) + 1);
    return false;
  };
  return { cluster, leader, lagging, other, sent };
}

function kindOf(payload: PeerPayload): string {
  return payload.kind === "raft" ? payload.message.kind : payload.kind;
}

/** Drops the peer messages that `drops` selects. Dropped messages are still counted in `sent`. */
function dropping({ cluster }: Scene, drops: TestCluster["drops"]): void {
  const count = cluster.drops;
  cluster.drops = (from, to, payload) => {
    const isDropped = drops(from, to, payload);
    return count(from, to, payload) || isDropped;
  };
}

/** Waits until the lagging follower has caught up, and expects it to have a snapshot and the same state as the leader. */
function caughtUp({ cluster, leader, lagging }: Scene): void {
  cluster.runUntil(
    "catching up",
    () => lagging.isUp && lagging.appliedIndex >= leader.replica.core.lastIndex(),
  );
  expect(lagging.replica.machine.stateHash()).toBe(leader.replica.machine.stateHash());
  expect(lagging.replica.snapshots.latestIndex).toBeGreaterThan(0);
}

describe("a follower that lags behind", () => {
  it("gets a snapshot from another follower, and no snapshot data from the leader", () => {
    const scene = lagBehind();
    scene.cluster.heal();
    caughtUp(scene);
    expect(scene.leader.replica.snapshots.sentBytes).toBe(0);
    expect(scene.sent.get("snapshotChunk")).toBeUndefined();
    expect(scene.other.replica.snapshots.sentBytes).toBe(scene.other.disk.snapshot?.bytes.length);
  });

  it("gets a newly taken snapshot from the other follower if no node has a recent snapshot", () => {
    const scene = lagBehind("nobody");
    const { latestIndex } = scene.leader.replica.snapshots;
    expect(latestIndex).toBeLessThan(scene.leader.replica.core.status().firstIndex - 1);
    scene.cluster.heal();
    caughtUp(scene);
    expect(scene.leader.replica.snapshots.sentBytes).toBe(0);
    expect(scene.leader.replica.snapshots.latestIndex).toBe(latestIndex);
    expect(scene.sent.get("snapshotOffer")).toBeGreaterThan(1);
  });

  it("gets the leader's snapshot if only the leader has a recent snapshot", () => {
    const scene = lagBehind("the leader");
    const { latestIndex } = scene.other.replica.snapshots;
    scene.cluster.heal();
    caughtUp(scene);
    expect(scene.leader.replica.snapshots.sentBytes).toBeGreaterThan(0);
    expect(scene.other.replica.snapshots.latestIndex).toBe(latestIndex);
  });

  it("gets the leader's snapshot if the other follower never finishes taking a snapshot", () => {
    const scene = lagBehind("nobody");
    scene.other.disk.keepsSnapshots = false;
    scene.cluster.heal();
    caughtUp(scene);
    expect(scene.leader.replica.snapshots.sentBytes).toBeGreaterThan(0);
  });

  it("gets the leader's snapshot if the other follower cannot reach the lagging follower", () => {
    const scene = lagBehind();
    scene.cluster.heal();
    scene.cluster.cut(scene.other, scene.lagging);
    caughtUp(scene);
    expect(scene.sent.get("snapshotOffer")).toBe(1);
    expect(scene.leader.replica.snapshots.sentBytes).toBeGreaterThan(0);
  });

  it("gets the leader's snapshot if the other follower does not respond", () => {
    const scene = lagBehind();
    dropping(scene, (_from, _to, { kind }) => kind === "snapshotOffer");
    scene.cluster.heal();
    caughtUp(scene);
    expect(scene.sent.get("chunkNotice")).toBeUndefined();
    expect(scene.leader.replica.snapshots.sentBytes).toBeGreaterThan(0);
  });

  it("starts over with the leader's snapshot if the other follower dies during the transfer", () => {
    const scene = lagBehind();
    dropping(scene, (_from, _to, { kind }) => {
      if (kind === "chunkBytes" && scene.sent.get("chunkBytes") === 3) {
        scene.cluster.after(0, () => scene.other.kill());
      }
      return false;
    });
    scene.cluster.heal();
    const startedAtMs = scene.cluster.nowMs;
    caughtUp(scene);
    expect(scene.leader.replica.snapshots.sentBytes).toBeGreaterThan(0);
    expect(scene.cluster.nowMs - startedAtMs).toBeLessThan(3000);
  });

  it("still gets the whole snapshot from the other follower when some chunks are lost", () => {
    const scene = lagBehind();
    let seen = 0;
    dropping(
      scene,
      (_from, _to, { kind }) =>
        kind.startsWith("chunk") && seen++ > 0 && scene.cluster.random() < 0.1,
    );
    scene.cluster.heal();
    caughtUp(scene);
    expect(seen).toBeGreaterThan(20);
    expect(scene.leader.replica.snapshots.sentBytes).toBe(0);
  });

  it("gets the leader's snapshot if the file that the other follower offered has been deleted", () => {
    const scene = lagBehind();
    dropping(scene, (_from, _to, { kind }) => {
      if (kind === "snapshotOffer") scene.other.disk.snapshot = null;
      return false;
    });
    // The other follower reports the failed read as a failure, because the missing file is its newest snapshot. Collect these
    // reports here, so that they do not fail the test.
    const failures: string[] = [];
    scene.cluster.failures.push = (...reported) => failures.push(...reported);
    scene.cluster.heal();
    caughtUp(scene);
    expect(new Set(failures)).toEqual(new Set(["pruned"]));
    expect(scene.leader.replica.snapshots.sentBytes).toBeGreaterThan(0);
  });

  it("gets the leader's snapshot if the other follower's chunks never arrive", () => {
    const scene = lagBehind();
    dropping(scene, (_from, _to, { kind }) => kind === "chunkBytes");
    scene.cluster.heal();
    caughtUp(scene);
    expect(scene.leader.replica.snapshots.sentBytes).toBeGreaterThan(0);
  });

  it("resumes the transfer from the same source after a partition", () => {
    const scene = lagBehind();
    const { cluster, lagging, sent } = scene;
    dropping(scene, (_from, _to, { kind }) => kind === "chunkBytes" && sent.get(kind)! > 3);
    cluster.heal();
    cluster.runUntil("the first parts", () => (sent.get("chunkBytes") ?? 0) > 3);
    const asked = sent.get("snapshotAsk");
    cluster.isolate(lagging);
    cluster.run(10_000);
    cluster.drops = (_from, _to, payload) => {
      sent.set(kindOf(payload), (sent.get(kindOf(payload)) ?? 0) + 1);
      return false;
    };
    if (cluster.leader() !== scene.leader) throw new Error("another leader");
    cluster.heal();
    caughtUp(scene);
    expect(sent.get("snapshotAsk")).toBe(asked);
    expect(scene.leader.replica.snapshots.sentBytes).toBe(0);
  });

  it("gets a snapshot despite a leader change during the transfer", () => {
    const scene = lagBehind();
    dropping(scene, (_from, _to, { kind }) => {
      if (kind === "chunkBytes" && scene.sent.get("chunkBytes") === 3) {
        scene.cluster.after(0, () => scene.leader.replica.handOver());
      }
      return false;
    });
    scene.cluster.heal();
    scene.cluster.runUntil("another leader", () => scene.other.replica.role() === "leader");
    caughtUp({ ...scene, leader: scene.other });
  });
});

// ---- Limits -----------------------------------------------------------------------------------------------------

const META: SnapshotMeta = {
  index: 9,
  term: 1,
  configuration: { voters: [], votersOutgoing: [], learners: [], learnersNext: [] },
  sizeBytes: READ_BYTES_MAX * 2,
};

describe("a follower that serves snapshots", () => {
  let newest = META;
  beforeEach(() => {
    newest = META;
  });

  function snapshotServer(): {
    readonly server: SnapshotServer;
    readonly responses: PeerPayload[];
    readonly reads: ((error: Error | null, bytes: Uint8Array) => void)[];
    readonly read: (fields?: Partial<Extract<PeerPayload, { kind: "chunkRead" }>>) => void;
  } {
    const responses: PeerPayload[] = [];
    const reads: ((error: Error | null, bytes: Uint8Array) => void)[] = [];
    const made = new SnapshotServer({
      incarnation: 5,
      store: { read: (_meta, _range, onRead) => reads.push(onRead) },
      latest: () => newest,
      take: (asker, minimumIndex) => (asker === "a" ? minimumIndex + 1 : null),
      connected: () => true,
      readFailed: () => undefined,
      send: (_to, payload) => responses.push(payload) > 0,
    });
    const range = { incarnation: 5, index: 9, offsetBytes: 0, lengthBytes: 3 };
    const read: ReturnType<typeof snapshotServer>["read"] = (fields) =>
      made.read("c", { kind: "chunkRead", requestId: 1, ...range, ...fields });
    return { server: made, responses, reads, read };
  }

  const ask = {
    kind: "snapshotAsk",
    requestId: 3,
    to: "c",
    minimumIndex: 9,
    mayTake: false,
  } as const;
  const nothing = { kind: "chunkBytes", requestId: 1, data: new Uint8Array(0) };

  it("offers its newest snapshot if that is recent enough, and otherwise takes a new one at the leader's request", () => {
    const { server: made, responses } = snapshotServer();
    made.asked("a", { ...ask, minimumIndex: 10 });
    made.asked("a", { ...ask, minimumIndex: 10, mayTake: true });
    made.asked("b", { ...ask, minimumIndex: 10, mayTake: true });
    made.asked("a", { ...ask, mayTake: true });
    expect(
      responses.map((response) => response.kind === "snapshotOffer" && response.offer),
    ).toEqual([
      { state: "none" },
      { state: "beingTaken", index: 11 },
      { state: "none" },
      { state: "ready", meta: META, incarnation: 5 },
    ]);
  });

  it("serves only snapshots that it has offered since its last restart", () => {
    const { server: made, responses, reads, read } = snapshotServer();
    read();
    made.asked("a", ask);
    read({ incarnation: 4 });
    read({ index: 8 });
    expect(reads).toEqual([]);
    expect(responses.filter(({ kind }) => kind === "chunkBytes")).toEqual([
      nothing,
      nothing,
      nothing,
    ]);
    read();
    reads[0](null, new Uint8Array([1, 2, 3]));
    expect(responses.at(-1)).toEqual({ ...nothing, data: new Uint8Array([1, 2, 3]) });
    expect(made.servedBytes).toBe(3);
  });

  it("reads nothing beyond the end of the offered snapshot", () => {
    const { server: made, responses, reads, read } = snapshotServer();
    made.asked("a", ask);
    read({ offsetBytes: META.sizeBytes - 2 });
    read({ offsetBytes: Number.MAX_SAFE_INTEGER });
    expect(reads).toEqual([]);
    expect(responses.filter(({ kind }) => kind === "chunkBytes")).toEqual([nothing, nothing]);
    read({ offsetBytes: META.sizeBytes - 3 });
    expect(reads).toHaveLength(1);
  });

  it("serves only the OFFERS_MAX snapshots that it offered most recently", () => {
    const { server: made, reads, read } = snapshotServer();
    for (let index = 9; index <= 9 + OFFERS_MAX; index++) {
      newest = { ...META, index };
      made.asked("a", ask);
    }
    read({ index: 9 });
    expect(reads).toEqual([]);
    read({ index: 10 });
    read({ index: 9 + OFFERS_MAX });
    expect(reads).toHaveLength(2);
  });

  it("limits the size of each read and the number of concurrent reads", () => {
    const { server: made, responses, reads, read } = snapshotServer();
    made.asked("a", ask);
    read({ lengthBytes: READ_BYTES_MAX + 1 });
    expect(responses.at(-1)).toEqual(nothing);
    for (let count = 0; count < READS_MAX; count++) read({ lengthBytes: READ_BYTES_MAX });
    expect(reads).toHaveLength(READS_MAX);
    expect(responses).toHaveLength(2);
    read();
    expect(reads).toHaveLength(READS_MAX);
    expect(responses).toHaveLength(3);
    reads[0](new Error("gone"), new Uint8Array(0));
    read();
    expect(reads).toHaveLength(READS_MAX + 1);
  });
});

describe("a follower that fetches snapshot chunks from another follower", () => {
  function snapshotFetcher(): {
    readonly fetcher: SnapshotFetcher;
    readonly asked: Extract<PeerPayload, { kind: "chunkRead" }>[];
    readonly received: Uint8Array[];
    readonly clock: { nowMs: number };
  } {
    const asked: Extract<PeerPayload, { kind: "chunkRead" }>[] = [];
    const received: Uint8Array[] = [];
    const clock = { nowMs: 0 };
    const made = new SnapshotFetcher(
      {
        electionTimeoutMs: 100,
        monotonicMs: () => clock.nowMs,
        send: (_to, payload) => {
          if (payload.kind === "chunkRead") asked.push(payload);
          return true;
        },
        received: ({ data }) => received.push(data),
      },
      1000,
    );
    return { fetcher: made, asked, received, clock };
  }

  function notice(offsetBytes: number): DelegatedChunk {
    return {
      kind: "snapshotChunk",
      from: "a",
      to: "c",
      term: 1,
      meta: META,
      source: { node: "b", incarnation: 5 },
      offsetBytes,
      lengthBytes: 2,
      done: false,
      data: new Uint8Array(0),
    };
  }

  it("accepts a chunk once, and only from the source and with the length that the leader announced", () => {
    const { fetcher: made, asked, received } = snapshotFetcher();
    made.announced(notice(0));
    const [{ requestId }] = asked;
    const bytes = { kind: "chunkBytes", requestId, data: new Uint8Array([1, 2]) } as const;
    made.answered("d", bytes);
    made.answered("b", { ...bytes, requestId: requestId + 1 });
    expect(received).toEqual([]);
    made.answered("b", bytes);
    made.answered("b", bytes);
    expect(received).toEqual([bytes.data]);
    made.announced(notice(2));
    made.answered("b", { ...bytes, requestId: asked[1].requestId, data: new Uint8Array(1) });
    expect(received).toHaveLength(1);
  });

  it("requests a chunk that the leader announces again only if the source has disconnected or the first request has timed out", () => {
    const { fetcher: made, asked, clock } = snapshotFetcher();
    made.announced(notice(0));
    made.announced(notice(0));
    expect(asked).toHaveLength(1);
    made.disconnected("d");
    made.announced(notice(0));
    expect(asked).toHaveLength(1);
    made.disconnected("b");
    made.announced(notice(0));
    expect(asked).toHaveLength(2);
    clock.nowMs = 50;
    made.announced(notice(0));
    expect(asked).toHaveLength(3);
  });

  it("remembers at most WANTED_MAX announced chunks, and ignores the data of a chunk that it has forgotten", () => {
    const { fetcher: made, asked, received } = snapshotFetcher();
    for (let place = 0; place <= WANTED_MAX; place++) made.announced(notice(2 * place));
    const data = new Uint8Array(2);
    for (const { requestId } of asked) made.answered("b", { kind: "chunkBytes", requestId, data });
    expect(asked).toHaveLength(WANTED_MAX + 1);
    expect(received).toHaveLength(WANTED_MAX);
  });
});
