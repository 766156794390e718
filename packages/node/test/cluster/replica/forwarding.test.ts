import { beforeEach, describe, expect, it } from "vitest";
import {
  BatchBuilder,
  BatchKind,
  BatchReader,
  uuidBytes,
} from "../../../src/engine/state-machine/batch.ts";
import { ForwardedWrites } from "../../../src/cluster/replica/writes/forwarding.ts";

const PEER = "00112233-4455-4677-8899-aabbccddeeff";
const PEER_KEY = uuidBytes(PEER).toString("latin1");

let appended: string[];
let expedited: string[];
let applied: number;
let leads: boolean;
let hasSpace: boolean;
let accepts: boolean;
let forwarded: ForwardedWrites;

function batch(sequence: number, incarnation = 100): Buffer {
  const builder = new BatchBuilder(BatchKind.Commands);
  builder.add(Buffer.from("*1\r\n$4\r\nPING\r\n"), 0, 14, 0);
  return builder.seal({ nodeBytes: uuidBytes(PEER), incarnation, sequence, aclRevision: 0 });
}

/** Delivers a batch and returns the outcome: the reason for its refusal, "appended", or "known" if it was ignored as a duplicate. */
function receive(sequence: number, incarnation?: number): string {
  const before = appended.length;
  const refusal = forwarded.receive(PEER, PEER_KEY, batch(sequence, incarnation));
  if (refusal !== null) return refusal.reason;
  return appended.length > before ? "appended" : "known";
}

beforeEach(() => {
  appended = [];
  expedited = [];
  applied = 0;
  leads = true;
  hasSpace = true;
  accepts = true;
  forwarded = new ForwardedWrites({
    isLeader: () => leads,
    hasSpace: () => hasSpace,
    appliedSequence: (_originKey, incarnation) => (incarnation === 100 ? applied : 0),
    propose: (bytes) => {
      if (!accepts) return { accepted: false, reason: "overloaded", leader: PEER };
      const reader = new BatchReader();
      reader.open(bytes);
      appended.push(`${reader.incarnation}.${reader.sequence}`);
      return { accepted: true, index: appended.length, term: 1 };
    },
    timeMs: () => 1,
    seed: () => 2,
    expedite: (node) => expedited.push(node),
  });
});

describe("the leader's commit index", () => {
  it("is sent at once to a node that has forwarded write batches, until all of these batches are committed", () => {
    receive(1);
    receive(2);
    expedited = [];
    for (const commitIndex of [1, 2, 3]) forwarded.sendCommitToWaiting(commitIndex);
    expect(expedited).toEqual([PEER, PEER]);
  });
});

describe("a leader that receives write batches forwarded by another node", () => {
  it("appends a node's batches in order, starting at any sequence number", () => {
    expect([receive(7), receive(8), receive(9)]).toEqual(["appended", "appended", "appended"]);
    expect(appended).toEqual(["100.7", "100.8", "100.9"]);
  });

  it("replicates a newly appended batch at once to the node that forwarded it", () => {
    receive(7);
    expect(expedited).toEqual([PEER]);
    receive(7);
    receive(9);
    expect(expedited).toEqual([PEER]);
  });

  it("refuses a batch whose predecessor is missing, and accepts it once the predecessor has arrived", () => {
    receive(7);
    expect(receive(9)).toBe("gap");
    expect([receive(8), receive(9)]).toEqual(["appended", "appended"]);
  });

  it("does not append a resent batch twice", () => {
    for (const sequence of [7, 8, 9]) receive(sequence);
    expect([receive(7), receive(8), receive(9), receive(10)]).toEqual([
      "known",
      "known",
      "known",
      "appended",
    ]);
  });

  it("expects the successor of the newest batch next, even if an older batch was resent meanwhile", () => {
    for (const sequence of [7, 8, 9]) receive(sequence);
    receive(7);
    expect(receive(10)).toBe("appended");
  });

  it("skips batches that were already applied under another leader, and continues with the next sequence number", () => {
    receive(7);
    applied = 9;
    expect(receive(8)).toBe("known");
    expect(receive(10)).toBe("appended");
  });

  it("appends batches again if the node resends them from a sequence number before the first batch that this leader received", () => {
    receive(7);
    receive(8);
    expect([receive(6), receive(7), receive(8)]).toEqual(["appended", "appended", "appended"]);
  });

  it("accepts sequence numbers from 1 again after the forwarding node has restarted", () => {
    receive(7);
    receive(8);
    applied = 8;
    expect([receive(1, 101), receive(2, 101)]).toEqual(["appended", "appended"]);
  });

  it("appends a resent batch again after a leader change, because the first copy may have been lost", () => {
    receive(7);
    forwarded.forget();
    expect(receive(7)).toBe("appended");
  });

  it("gives the reason for a refusal: not the leader, no space, or busy", () => {
    leads = false;
    expect(receive(1)).toBe("notLeader");
    leads = true;
    hasSpace = false;
    expect(receive(1)).toBe("noSpace");
    hasSpace = true;
    accepts = false;
    expect(receive(1)).toBe("busy");
  });

  it("drops a batch that is malformed or names a node other than its sender as its origin", () => {
    expect(forwarded.receive(PEER, PEER_KEY, Buffer.from("nonsense"))).toBeNull();
    expect(forwarded.receive(PEER, "somebody else....", batch(1))).toBeNull();
    expect(appended).toEqual([]);
  });
});
