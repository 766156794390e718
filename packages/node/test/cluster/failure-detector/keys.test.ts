/** The key that all members seal datagrams under: who makes it, who gets it, and how long it opens anything. */
import { randomBytes } from "node:crypto";
import { beforeEach, describe, expect, it } from "vitest";
import type { ProbeKey } from "../../../src/engine/membership/probe-links.ts";
import { KeyRotation } from "../../../src/cluster/failure-detector/key-rotation.ts";
import { KeyRing } from "../../../src/cluster/failure-detector/key-ring.ts";
import {
  KEY_INTERVAL_MS,
  KEY_KEPT_MS,
  KEY_REPEAT_MS,
  KEY_SETTLE_MS,
  KEYS_MAX,
} from "../../../src/cluster/failure-detector/limits.ts";

const key = (term: number, serial = 1): ProbeKey => ({ term, serial, secret: randomBytes(32) });

describe("the leader", () => {
  let sent: { to: string; key: ProbeKey }[];
  /** By member, what this node has heard of it on a link. */
  let sessions: Map<string, string>;
  let ring: KeyRing;
  let office: KeyRotation;

  beforeEach(() => {
    sent = [];
    sessions = new Map([
      ["a", "1"],
      ["b", "1"],
    ]);
    ring = new KeyRing();
    office = new KeyRotation(ring, {
      randomBytes,
      links: {
        sendProbeKey: (to, handed) => sent.push({ to, key: handed }) > 0,
        probeContactOf: (id) => {
          const session = sessions.get(id);
          return session === undefined ? null : { address: "127.0.0.1:1", session };
        },
      },
    });
  });

  const reported = (): string[] =>
    sent.splice(0).map(({ to, key: { term, serial } }) => {
      return `${to} ${term}.${serial}`;
    });

  it("makes a key for its term and hands it to every member once", () => {
    office.lead(4, ["a", "b"], 0);
    office.lead(4, ["a", "b"], 200);
    expect(reported()).toEqual(["a 4.1", "b 4.1"]);
    expect(ring.newest).toMatchObject({ term: 4, serial: 1 });
  });

  it("sends nothing to a member that does not know what it is", () => {
    sessions.delete("b");
    office.lead(4, ["a", "b"], 0);
    expect(reported()).toEqual(["a 4.1"]);
  });

  it("hands it out again to a member that was started anew, and after a while to all", () => {
    office.lead(4, ["a", "b"], 0);
    reported();
    sessions.set("b", "2");
    office.lead(4, ["a", "b"], 200);
    expect(reported()).toEqual(["b 4.1"]);
    office.lead(4, ["a", "b"], KEY_REPEAT_MS);
    expect(reported()).toEqual(["a 4.1"]);
  });

  it("makes a new one at an interval, and as soon as somebody has left the cluster", () => {
    office.lead(4, ["a", "b"], 0);
    const first = sent[0].key.secret;
    office.lead(4, ["a", "b"], KEY_INTERVAL_MS);
    office.lead(4, ["a"], KEY_INTERVAL_MS + 200);
    expect(sent.at(-1)!.key.secret.equals(first)).toBe(false);
    expect(reported()).toEqual(["a 4.1", "b 4.1", "a 4.2", "b 4.2", "a 4.3"]);
  });

  it("begins anew in its next term", () => {
    office.lead(4, ["a"], 0);
    office.leave();
    office.lead(6, ["a"], 200);
    expect(reported()).toEqual(["a 4.1", "a 6.1"]);
  });
});

describe("a member", () => {
  it("takes a key from the leader of that term alone", () => {
    const ring = new KeyRing();
    ring.offer("liar", key(3));
    ring.offer("leader", key(2));
    expect(ring.follow("leader", 3, 0)).toBe(false);
    ring.offer("leader", key(3));
    expect(ring.follow(null, 3, 0)).toBe(false);
    expect(ring.follow("leader", 3, 0)).toBe(true);
    expect(ring.newest).toMatchObject({ term: 3 });
  });

  it("does not go back to an older key", () => {
    const ring = new KeyRing();
    expect(ring.add(key(3, 2), 0)).toBe(true);
    expect(ring.add(key(3, 2), 0)).toBe(false);
    expect(ring.add(key(3, 1), 0)).toBe(false);
    expect(ring.add(key(2, 9), 0)).toBe(false);
  });

  it("seals with a new key once the others have had the time to get it", () => {
    const ring = new KeyRing();
    ring.add(key(1), 0);
    ring.add(key(2), 10_000);
    expect(ring.sealing(10_000 + KEY_SETTLE_MS - 1)).toMatchObject({ term: 1 });
    expect(ring.sealing(10_000 + KEY_SETTLE_MS)).toMatchObject({ term: 2 });
  });

  it("opens what is sealed under the last keys for a while, and keeps few", () => {
    const ring = new KeyRing();
    ring.add(key(1), 0);
    const { id } = ring.newest!;
    ring.add(key(2), 5000);
    expect(ring.opening(id, 5000 + KEY_KEPT_MS - 1)).not.toBeNull();
    expect(ring.opening(id, 5000 + KEY_KEPT_MS)).toBeNull();
    for (let term = 3; term < 3 + KEYS_MAX; term++) ring.add(key(term), 5000);
    expect(ring.opening(id, 5001)).toBeNull();
  });
});
