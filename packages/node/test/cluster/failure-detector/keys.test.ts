/**
 * Tests the creation, distribution and expiry of the shared key that encrypts and authenticates (seals) the failure detector's UDP
 * datagrams.
 */
import { randomBytes } from "node:crypto";
import { beforeEach, describe, expect, it } from "vitest";
import type { ProbeKey } from "../../../src/engine/membership/membership-ports.ts";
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
  /** The session ID that each member has announced. A session is one run of the member's process, so the ID changes at a restart. */
  let sessions: Map<string, string>;
  let ring: KeyRing;
  let rotation: KeyRotation;

  beforeEach(() => {
    sent = [];
    sessions = new Map([
      ["a", "1"],
      ["b", "1"],
    ]);
    ring = new KeyRing();
    rotation = new KeyRotation(ring, {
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

  it("creates a key for its term and sends that key to every member once", () => {
    rotation.lead(4, ["a", "b"], 0);
    rotation.lead(4, ["a", "b"], 200);
    expect(reported()).toEqual(["a 4.1", "b 4.1"]);
    expect(ring.newest).toMatchObject({ term: 4, serial: 1 });
  });

  it("sends no key to a member that has not announced a UDP address for pings", () => {
    sessions.delete("b");
    rotation.lead(4, ["a", "b"], 0);
    expect(reported()).toEqual(["a 4.1"]);
  });

  it("resends the key to a restarted member, and periodically to all other members", () => {
    rotation.lead(4, ["a", "b"], 0);
    reported();
    sessions.set("b", "2");
    rotation.lead(4, ["a", "b"], 200);
    expect(reported()).toEqual(["b 4.1"]);
    rotation.lead(4, ["a", "b"], KEY_REPEAT_MS);
    expect(reported()).toEqual(["a 4.1"]);
  });

  it("rotates the key every KEY_INTERVAL_MS, and also as soon as a member has left the cluster", () => {
    rotation.lead(4, ["a", "b"], 0);
    const first = sent[0].key.secret;
    rotation.lead(4, ["a", "b"], KEY_INTERVAL_MS);
    rotation.lead(4, ["a"], KEY_INTERVAL_MS + 200);
    expect(sent.at(-1)!.key.secret.equals(first)).toBe(false);
    expect(reported()).toEqual(["a 4.1", "b 4.1", "a 4.2", "b 4.2", "a 4.3"]);
  });

  it("numbers its keys from 1 again when it leads in a later term", () => {
    rotation.lead(4, ["a"], 0);
    rotation.leave();
    rotation.lead(6, ["a"], 200);
    expect(reported()).toEqual(["a 4.1", "a 6.1"]);
  });
});

describe("a member", () => {
  it("accepts a key only from the leader of the key's term", () => {
    const ring = new KeyRing();
    ring.offer("liar", key(3));
    ring.offer("leader", key(2));
    expect(ring.follow("leader", 3, 0)).toBe(false);
    ring.offer("leader", key(3));
    expect(ring.follow(null, 3, 0)).toBe(false);
    expect(ring.follow("leader", 3, 0)).toBe(true);
    expect(ring.newest).toMatchObject({ term: 3 });
  });

  it("ignores a key that is not newer than its newest key", () => {
    const ring = new KeyRing();
    expect(ring.add(key(3, 2), 0)).toBe(true);
    expect(ring.add(key(3, 2), 0)).toBe(false);
    expect(ring.add(key(3, 1), 0)).toBe(false);
    expect(ring.add(key(2, 9), 0)).toBe(false);
  });

  it("encrypts datagrams with a new key only after the other members have had time to receive that key", () => {
    const ring = new KeyRing();
    ring.add(key(1), 0);
    ring.add(key(2), 10_000);
    expect(ring.sealing(10_000 + KEY_SETTLE_MS - 1)).toMatchObject({ term: 1 });
    expect(ring.sealing(10_000 + KEY_SETTLE_MS)).toMatchObject({ term: 2 });
  });

  it("decrypts with a replaced key only for KEY_KEPT_MS, and keeps at most KEYS_MAX keys", () => {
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
