import { expect, it, vi } from "vitest";
import { MOMENT_MS, REST_MOMENTS } from "../../packages/node/src/platform/os/idle-gc.ts";
import { measureRow } from "../bench/measure-row.ts";
import { PeerSet, type PeerName } from "../bench/peers/peer-set.ts";
import { wakeupRows } from "../bench/rows/wakeup-rows.ts";
import type { Side } from "../bench/rows/row.ts";
import { fullSettings } from "../bench/settings.ts";

/** Who was measured, and the pauses between in ms. */
const steps = vi.hoisted((): (string | number)[] => []);
vi.mock("node:timers/promises", () => ({
  setTimeout: (pauseMs: number) => Promise.resolve(steps.push(pauseMs)),
}));

function side(peer: PeerName): Side {
  return {
    label: peer,
    peer,
    measure: () => Promise.resolve({ value: steps.push(peer), details: {} }),
  };
}

it("a peer is measured when the other has come to rest, whichever goes first", async () => {
  const row = { ...wakeupRows[0], ours: side("ferrite"), theirs: side("etcd") };
  const settings = { ...fullSettings, rounds: 2, uncountedRounds: 0, settleMs: 40, warmupMs: 10 };
  await measureRow(row, new PeerSet("unused"), settings, () => undefined);
  expect(steps).toEqual(["ferrite", 30, "etcd", "etcd", 30, "ferrite"]);
});

it("a node has begun to collect its garbage before it is taken to be at rest", () => {
  // The moment in which its load ends is none of rest.
  expect(fullSettings.settleMs).toBeGreaterThan((REST_MOMENTS + 1) * MOMENT_MS);
});
