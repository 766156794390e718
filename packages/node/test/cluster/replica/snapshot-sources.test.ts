/** Tests which snapshots a leader accepts when followers offer to serve them to a lagging node. */
import type { RaftCoreApi } from "@ferrite/raft";
import { describe, expect, it } from "vitest";
import {
  SnapshotSources,
  type DelegatedSnapshot,
} from "../../../src/cluster/replica/snapshots/snapshot-sources.ts";
import type { PeerPayload, SnapshotOffer } from "../../../src/cluster/replica/transport.ts";

const COMMIT = 532;
const MINIMUM = 430;

/**
 * The leader asks follower `b` to serve a snapshot to node `c`, and `b` responds with `offer`. In the result, `found` is the
 * accepted snapshot, null if the offer was rejected, or undefined while the leader has not decided.
 */
function asked(offer: SnapshotOffer, clock = { nowMs: 0 }) {
  const sent: PeerPayload[] = [];
  const follower = { state: "replicate", active: true, matchIndex: COMMIT };
  const sources = new SnapshotSources(
    {
      core: {
        status: () => ({ progress: new Map([["b", follower]]) }),
        commitIndex: () => COMMIT,
      } as unknown as RaftCoreApi,
      electionTimeoutMs: 100,
      monotonicMs: () => clock.nowMs,
      connected: () => true,
      send: (_to, payload) => sent.push(payload) > 0,
    },
    1,
  );
  let found: DelegatedSnapshot | null | undefined;
  sources.find({ to: "c", minimumIndex: MINIMUM, mayTake: true }, (lent) => {
    found = lent;
  });
  expect(sent).toMatchObject([{ kind: "snapshotAsk", requestId: 1 }]);
  sources.answered("b", { kind: "snapshotOffer", requestId: 1, offer });
  return { sources, found };
}

function offered(offer: SnapshotOffer): DelegatedSnapshot | null | undefined {
  return asked(offer).found;
}

function ready(index: number, sizeBytes = 10): SnapshotOffer {
  const configuration = {
    voters: ["a", "b", "c"],
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
  };
  return { state: "ready", incarnation: 7, meta: { index, term: 3, sizeBytes, configuration } };
}

describe("a leader that looks for a follower to serve a snapshot", () => {
  it("accepts an offered snapshot whose index lies between the required minimum and the leader's commit index", () => {
    expect(offered(ready(MINIMUM))).toMatchObject({ meta: { index: MINIMUM } });
    expect(offered(ready(COMMIT))).toMatchObject({ source: { node: "b", incarnation: 7 } });
    expect(offered(ready(MINIMUM - 1))).toBeNull();
    expect(offered({ state: "beingTaken", index: COMMIT })).toBeUndefined();
  });

  it.each([
    ["after eight election timeouts if chunks remain to be sent", 500, 900],
    ["only after the time needed to load the snapshot if the last chunk was sent", 1e9, 50_900],
  ])("gives up on a transfer that makes no progress %s", (_what, endBytes, givenUpAtMs) => {
    const clock = { nowMs: 0 };
    const { sources, found } = asked(ready(COMMIT, 1e9), clock);
    const range = { offsetBytes: endBytes - 1, lengthBytes: 1, done: endBytes === 1e9 };
    const head = { kind: "snapshotChunk", from: "a", to: "c", term: 3 } as const;
    const chunk = { ...head, ...found!, ...range, data: new Uint8Array(0) };
    while (clock.nowMs < 100_000 && sources.announce(chunk)) clock.nowMs += 100;
    expect(clock.nowMs).toBe(givenUpAtMs);
  });

  it("rejects an offered snapshot beyond the leader's commit index, because no other node could replace that snapshot if its source died", () => {
    expect(offered(ready(COMMIT + 1))).toBeNull();
    expect(offered({ state: "beingTaken", index: COMMIT + 1 })).toBeNull();
  });
});
