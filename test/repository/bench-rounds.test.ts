import { expect, it, vi } from "vitest";
import { MOMENT_MS, REST_MOMENTS } from "../../packages/node/src/platform/os/idle-gc.ts";
import { measureRow } from "../bench/measure-row.ts";
import { PeerSet, type PeerName } from "../bench/peers/peer-set.ts";
import { wakeupRows } from "../bench/rows/wakeup-rows.ts";
import type { Side } from "../bench/rows/row.ts";
import { fullSettings } from "../bench/settings.ts";

/** Records what the benchmark does, in order: the name of each measured server, and the length of each pause in ms. */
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

it("the benchmark waits for one server to become idle before it measures the other, in either order", async () => {
  const row = { ...wakeupRows[0], ours: side("ferrite"), theirs: side("etcd") };
  const settings = { ...fullSettings, rounds: 2, uncountedRounds: 0, settleMs: 40, warmupMs: 10 };
  await measureRow(row, new PeerSet("unused"), settings, () => undefined);
  expect(steps).toEqual(["ferrite", 30, "etcd", "etcd", 30, "ferrite"]);
});

it("the benchmark pauses between measurements long enough for an idle node to start garbage collection", () => {
  // Add one sampling interval (MOMENT_MS), because the node does not count the interval in which the load stops as idle.
  expect(fullSettings.settleMs).toBeGreaterThan((REST_MOMENTS + 1) * MOMENT_MS);
});
