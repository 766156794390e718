import * as fc from "fast-check";
import { Packr } from "msgpackr/pack";
import { describe, expect, it } from "vitest";
import { PAYLOAD_BYTES_MAX, SUSPECTED_MAX } from "../../../src/cluster/gossip/limits.ts";
import { GOSSIP_TOPICS } from "../../../src/cluster/gossip/network.ts";
import {
  decodeGossipUpdate,
  encodeGossipUpdate,
} from "../../../src/cluster/gossip/update-codec.ts";
import { isNewer, type GossipUpdate } from "../../../src/cluster/gossip/updates.ts";
import { factsOf } from "./support/simulated-cluster.ts";

const STAMP = { incarnation: 7, sequence: 9 };
const MEMBER = "0a1b2c3d-0000-4000-8000-00000000000b";
const packr = new Packr({ useRecords: false });

function pack(...fields: readonly unknown[]): Uint8Array {
  return packr.pack([STAMP.incarnation, STAMP.sequence, ...fields]);
}

/**
 * Returns the fields of a `facts` message (a member's status), in the order in which they are encoded. `changes` overrides fields
 * by index.
 */
function factFields(changes: Readonly<Record<number, unknown>> = {}): readonly unknown[] {
  const fields = ["n1", "0.1.0", 2, "leader", 5, [1, 2, 3], 30, ["h:1", null, "h:2", null]];
  return fields.map((field, at) => (at in changes ? changes[at] : field));
}

describe("encoded gossip updates", () => {
  it.each<GossipUpdate>([
    { topic: "facts", facts: factsOf("n1") },
    {
      topic: "facts",
      facts: { ...factsOf("n1"), certificateDaysLeft: null, addresses: null, role: "learner" },
    },
    { topic: "suspicions", suspicions: [] },
    { topic: "suspicions", suspicions: [{ id: MEMBER, incarnation: 3 }] },
    { topic: "announcements", announcement: "leaving" },
  ])("survive a round trip: $topic", (update) => {
    expect(decodeGossipUpdate(update.topic, encodeGossipUpdate({ stamp: STAMP, update }))).toEqual({
      stamp: STAMP,
      update,
    });
  });

  it("are trimmed to the maximum payload size", () => {
    const host = `${"a".repeat(250)}:6379`;
    const addresses = { client: host, clientTls: host, peer: host, http: host };
    const facts = { ...factsOf("n1"), addresses };
    const bytes = encodeGossipUpdate({ stamp: STAMP, update: { topic: "facts", facts } });
    expect(bytes.length).toBeLessThanOrEqual(PAYLOAD_BYTES_MAX);
    expect(decodeGossipUpdate("facts", bytes)?.update).toEqual({
      topic: "facts",
      facts: { ...facts, addresses: null },
    });
    const suspicions = Array.from({ length: 200 }, () => {
      return { id: MEMBER, incarnation: Number.MAX_SAFE_INTEGER };
    });
    const many = encodeGossipUpdate({ stamp: STAMP, update: { topic: "suspicions", suspicions } });
    expect(many.length).toBeLessThanOrEqual(PAYLOAD_BYTES_MAX);
    expect(decodeGossipUpdate("suspicions", many)?.update).toEqual({
      topic: "suspicions",
      suspicions: suspicions.slice(0, SUSPECTED_MAX),
    });
  });

  it("are accepted if they have extra fields that this version does not know", () => {
    expect(decodeGossipUpdate("facts", pack(...factFields(), "later", [1]))).not.toBeNull();
    expect(decodeGossipUpdate("announcements", pack("leaving", "later"))).not.toBeNull();
  });

  it.each([
    ["no name", { 0: null }],
    ["a name with a terminal escape sequence", { 0: "n1\u001b[2J" }],
    ["a name that is too long", { 0: "n".repeat(254) }],
    ["a version that is a number", { 1: 1 }],
    ["a feature level below 0", { 2: -1 }],
    ["an unknown role", { 3: "king" }],
    ["a fractional index", { 4: 1.5 }],
    ["an index that is not a number", { 4: Number.NaN }],
    ["incomplete load statistics", { 5: [1] }],
    ["a certificate lifetime out of range", { 6: Number.MAX_SAFE_INTEGER }],
    ["addresses without a port", { 7: ["h", null, "h:2", null] }],
    ["no address for clients", { 7: [null, null, "h:2", null] }],
  ])("are rejected with %s", (_, changes) => {
    expect(decodeGossipUpdate("facts", pack(...factFields()))).not.toBeNull();
    expect(decodeGossipUpdate("facts", pack(...factFields(changes)))).toBeNull();
  });

  it("are rejected if they have a malformed suspicion or too many suspicions", () => {
    const id = Buffer.alloc(16);
    const suspects = (list: unknown): unknown => decodeGossipUpdate("suspicions", pack(list));
    expect(suspects([[id, 1]])).not.toBeNull();
    expect(suspects([[Buffer.alloc(15), 1]])).toBeNull();
    expect(suspects([[MEMBER, 1]])).toBeNull();
    expect(suspects([[id, -1]])).toBeNull();
    expect(suspects({})).toBeNull();
    expect(suspects(Array.from({ length: SUSPECTED_MAX + 1 }, () => [id, 1]))).toBeNull();
  });

  it("are rejected on the wrong topic, and arbitrary bytes never make the decoder throw", async () => {
    expect(decodeGossipUpdate("suspicions", pack("leaving"))).toBeNull();
    expect(decodeGossipUpdate("announcements", pack("staying"))).toBeNull();
    const deep = new Uint8Array(PAYLOAD_BYTES_MAX).fill(0x91);
    for (const topic of GOSSIP_TOPICS) expect(decodeGossipUpdate(topic, deep)).toBeNull();
    await fc.assert(
      fc.property(
        fc.uint8Array({ maxLength: 200 }),
        fc.constantFrom(...GOSSIP_TOPICS),
        (b, topic) => {
          const decoded = decodeGossipUpdate(topic, b);
          expect(decoded === null || decoded.update.topic === topic).toBe(true);
        },
      ),
    );
  });
});

it("updates are ordered by the author's incarnation, then by sequence number", () => {
  const stamp = (incarnation: number, sequence: number) => ({ incarnation, sequence });
  expect(isNewer(stamp(2, 1), stamp(1, 100))).toBe(true);
  expect(isNewer(stamp(1, 100), stamp(2, 1))).toBe(false);
  expect(isNewer(stamp(2, 2), stamp(2, 1))).toBe(true);
  expect(isNewer(stamp(2, 1), stamp(2, 1))).toBe(false);
});
