/** Tests the authentication of the datagrams with which the failure detector probes other members. */
import { randomBytes } from "node:crypto";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { ProbeContact } from "../../../src/engine/membership/membership-ports.ts";
import { KeyRing } from "../../../src/cluster/failure-detector/key-ring.ts";
import { REPLAY_WINDOW } from "../../../src/cluster/failure-detector/limits.ts";
import type { ProbeMessage } from "../../../src/cluster/failure-detector/message.ts";
import {
  DATAGRAM_BYTES,
  Opener,
  Sealer,
} from "../../../src/cluster/failure-detector/sealed-datagram.ts";

const [A, B, C] = ["a", "b", "c"].map((digit) => `${digit.repeat(8)}-0000-4000-8000-000000000001`);
const SESSION = "0f".repeat(16);
const PING: ProbeMessage = { kind: "ping", nonce: 7, target: B };
const NOW_MS = 10_000;

/**
 * Sets up a sender A and a recipient B. Both have the authentication key, and B already knows A's session ID, as it would from
 * their peer connection.
 */
function pair(): {
  seal: (message?: ProbeMessage, to?: string) => Buffer;
  open: (datagram: Buffer, nowMs?: number) => ReturnType<Opener["open"]>;
  contacts: Map<string, ProbeContact>;
  restarted: Sealer;
  ring: KeyRing;
} {
  const ring = new KeyRing();
  ring.add({ term: 1, serial: 1, secret: randomBytes(32) }, 0);
  const contacts = new Map([[A, { address: "127.0.0.1:1", session: SESSION }]]);
  const sealer = new Sealer(A, SESSION);
  const opener = new Opener(B, ring, (id) => contacts.get(id) ?? null);
  return {
    seal: (message = PING, to = B) => sealer.seal(ring.sealing(NOW_MS)!, to, message),
    open: (datagram, nowMs = NOW_MS) => opener.open(datagram, nowMs),
    contacts,
    restarted: new Sealer(A, "1e".repeat(16)),
    ring,
  };
}

describe("a failure detector datagram", () => {
  it("is verified by its recipient and identifies its sender", () => {
    const { seal, open } = pair();
    expect(open(seal())).toEqual({ from: A, message: PING });
  });

  it("has the same length for every kind of message", () => {
    const { seal } = pair();
    const lengths = (["ping", "pong", "ask", "reached", "unreached"] as const).map((kind) => {
      return seal({ ...PING, kind }).length;
    });
    expect(new Set(lengths)).toEqual(new Set([DATAGRAM_BYTES]));
  });

  it("is dropped if any bit is flipped", async () => {
    const { seal, open } = pair();
    await fc.assert(
      fc.property(fc.nat(DATAGRAM_BYTES * 8 - 1), (bit) => {
        const datagram = seal();
        datagram[bit >> 3] ^= 1 << (bit & 7);
        expect(open(datagram)).toHaveProperty("dropped");
      }),
    );
  });

  it("is dropped if it consists of arbitrary bytes", async () => {
    const { open } = pair();
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: DATAGRAM_BYTES * 2 }), (bytes) => {
        expect(open(Buffer.from(bytes))).toHaveProperty("dropped");
      }),
    );
  });

  it("is dropped if it is replayed or older than the replay window", () => {
    const { seal, open } = pair();
    const datagrams = Array.from({ length: REPLAY_WINDOW + 1 }, () => seal());
    const [first, second, ...others] = datagrams;
    expect(open(others.at(-1)!)).toHaveProperty("from");
    expect(open(second)).toHaveProperty("from");
    expect(open(second)).toEqual({ dropped: "replayed" });
    expect(open(first)).toEqual({ dropped: "replayed" });
  });

  it("that is forged does not advance the replay window", () => {
    const { seal, open } = pair();
    const genuine = seal();
    const ahead = Buffer.from(genuine);
    ahead.writeUIntLE(2 ** 47, 21, 6);
    expect(open(ahead)).toEqual({ dropped: "forged" });
    expect(open(genuine)).toHaveProperty("from");
  });

  it("is dropped if it is addressed to another member", () => {
    const { seal, open } = pair();
    expect(open(seal(PING, C))).toEqual({ dropped: "forged" });
  });

  it("is dropped if its sender is not a member", () => {
    const { seal, open, contacts } = pair();
    const datagram = seal();
    contacts.clear();
    expect(open(datagram)).toEqual({ dropped: "unknownSender" });
  });

  it("is dropped if it is from an earlier session of the sender", () => {
    const { seal, open, contacts, restarted, ring } = pair();
    const old = seal();
    contacts.set(A, { address: "127.0.0.1:1", session: "1e".repeat(16) });
    expect(open(old)).toEqual({ dropped: "forged" });
    expect(open(restarted.seal(ring.sealing(NOW_MS)!, B, PING))).toHaveProperty("from");
  });
});
