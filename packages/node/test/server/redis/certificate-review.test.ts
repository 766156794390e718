import { setImmediate as nextTurn } from "node:timers/promises";
import { describe, expect, it } from "vitest";
import type { ClientTls } from "../../../src/platform/tls/client-tls.ts";
import { CertificateReview } from "../../../src/server/redis/listeners/tls-service.ts";

const SLICE_MS = 5;

/** Prepares a recheck of connections whose certificates have these fingerprints. Its clock advances only by the given costs. */
function reviewOf(fingerprints: readonly string[], costs: { lookMs: number; clockMs?: number }) {
  const connections = fingerprints.map((fingerprint) => ({
    fingerprint,
    tls: { certificate: { fingerprint } } as ClientTls,
  }));
  const revoked = new Set<string>();
  const examined: string[] = [];
  const refused: string[] = [];
  let nowMs = 0;
  const review = new CertificateReview({
    connections: () => connections,
    examine: ({ certificate }) => {
      const fingerprint = certificate?.fingerprint ?? "";
      nowMs += costs.lookMs;
      examined.push(fingerprint);
      return revoked.has(fingerprint) ? { reason: "revoked", text: "it is revoked" } : null;
    },
    refuse: ({ fingerprint }) => refused.push(fingerprint),
    sliceMs: SLICE_MS,
    monotonicNowMs: () => (nowMs += costs.clockMs ?? 0),
  });
  return { review, revoked, examined, refused };
}

describe("rechecking the certificates of open connections", () => {
  it("closes all connections of a revoked certificate at once, and checks each certificate once (S35)", () => {
    const { review, revoked, examined, refused } = reviewOf(["a", "b", "a"], { lookMs: 1 });
    revoked.add("a");
    review.start();
    expect(refused).toEqual(["a", "a"]);
    expect(examined).toEqual(["a", "b"]);
  });

  it("yields when its time slice is over, and resumes in the next tick", async () => {
    const { review, examined } = reviewOf(["a", "b", "c", "d", "e"], { lookMs: 2 });
    review.start();
    expect(examined).toHaveLength(3);
    await nextTurn();
    expect(examined).toHaveLength(5);
  });

  it("makes progress in each tick, even if the process stalls for longer than a slice", async () => {
    const stalls = { lookMs: 0, clockMs: 10 * SLICE_MS };
    const { review, revoked, refused } = reviewOf(["a", "b"], stalls);
    revoked.add("a").add("b");
    review.start();
    expect(refused).toEqual(["b"]);
    await nextTurn();
    expect(refused).toEqual(["b", "a"]);
  });

  it("starts over with the current state if it is triggered again, and abandons the previous run", async () => {
    const { review, revoked, examined, refused } = reviewOf(["a", "b"], { lookMs: SLICE_MS });
    review.start();
    revoked.add("b");
    review.start();
    await nextTurn();
    expect(refused).toEqual(["b"]);
    expect(examined).toEqual(["b", "b", "a"]);
  });

  it("checks nothing after it is stopped", async () => {
    const { review, examined } = reviewOf(["a", "b"], { lookMs: SLICE_MS });
    review.start();
    review.stop();
    await nextTurn();
    expect(examined).toEqual(["b"]);
  });
});
