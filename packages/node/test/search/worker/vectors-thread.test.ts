import { expect, test } from "vitest";
import { silentLogger } from "../../../src/platform/logging/server-logger.ts";
import { GATHERED_MS, LINKING } from "../../../src/search/worker/limits.ts";
import { LinkingThrottle, OthersLoad } from "../../../src/search/worker/linking-throttle.ts";
import { VectorsThread } from "../../../src/search/worker/vectors-thread.ts";
import { LocalVectors } from "./local-vectors.ts";

const VECTOR = Float32Array.of(1, 0);

test("VectorsThread batches individual changes for the worker, and flushes the batch before a search", async () => {
  let nowMs = 0;
  const planned: (() => void)[] = [];
  const vectors = new LocalVectors();
  const thread = new VectorsThread({
    owners: "tests",
    logger: silentLogger,
    limits: {
      nearNumbersMax: 0,
      sentBytesMax: 1_000_000,
      restartDelayMs: 1,
      restartDelayMsMax: 1,
    },
    loop: {
      nowMs: () => nowMs,
      soon: (run) => void setImmediate(run),
      after(delayMs, run) {
        expect(delayMs).toBe(GATHERED_MS - 1);
        planned.push(run);
        return { refresh: () => undefined, close: () => undefined };
      },
    },
    startWorker: () => vectors.worker,
    lost: () => undefined,
    roomMade: () => undefined,
  });
  const add = (number: number): void => {
    thread.add(1, number, VECTOR);
    thread.send();
  };
  add(1);
  expect(vectors.requests).toBe(1);
  nowMs += 1;
  for (const number of [2, 3, 4]) add(number);
  expect([vectors.requests, planned.length]).toEqual([1, 1]);
  planned.pop()!();
  expect(vectors.requests).toBe(2);
  nowMs += 1;
  add(5);
  const found = await thread.find({ kind: "nearest", space: 1, query: VECTOR, count: 9 });
  expect(found?.toSorted()).toEqual(Uint32Array.of(1, 2, 3, 4, 5));
  add(6);
  expect([vectors.requests, planned.length]).toEqual([4, 1]);
  planned.pop()!();
  expect(vectors.requests).toBe(5);
  await thread.close();
});

test("graph building is throttled while vectors arrive, until the backlog is large or a search runs", () => {
  const busy = { tookMs: 1, sinceChangeMs: 0, waitingBytes: 0, othersAreBusy: false };
  const throttle = new LinkingThrottle();
  expect(throttle.pauseMs(busy)).toBe(LINKING.busyPauses);
  expect(throttle.pauseMs({ ...busy, sinceChangeMs: LINKING.busyMs })).toBe(0);
  expect(throttle.pauseMs({ ...busy, waitingBytes: LINKING.waitingBytesMax - 1 })).toBeGreaterThan(
    0,
  );
  expect(throttle.pauseMs({ ...busy, waitingBytes: LINKING.waitingBytesMax })).toBe(0);
  throttle.searched(0.5);
  const pauses = Array.from({ length: LINKING.searchShare }, () => throttle.pauseMs(busy));
  expect(pauses.filter((ms) => ms === 0)).toHaveLength(LINKING.searchShare / 2);
  throttle.searched(1e9);
  expect(throttle.pauseMs({ ...busy, tookMs: LINKING.paidMsMax + 1 })).toBeGreaterThan(0);
});

test("graph building is throttled on a busy node that receives no vectors, even with a large backlog, until a search runs", () => {
  const waitingBytes = LINKING.waitingBytesMax;
  const step = { tookMs: 1, sinceChangeMs: LINKING.busyMs, waitingBytes, othersAreBusy: true };
  const throttle = new LinkingThrottle();
  expect(throttle.pauseMs(step)).toBe(LINKING.pauseMsMax);
  throttle.searched(1);
  expect(throttle.pauseMs(step)).toBe(0);
});

test("graph building takes its longest pauses on a busy node that receives vectors, until the backlog is large or a search runs", () => {
  const step = { tookMs: 1, sinceChangeMs: 0, waitingBytes: 0, othersAreBusy: true };
  const throttle = new LinkingThrottle();
  expect(throttle.pauseMs(step)).toBe(LINKING.pauseMsMax);
  expect(throttle.pauseMs({ ...step, waitingBytes: LINKING.waitingBytesMax })).toBe(0);
  throttle.searched(1);
  expect(throttle.pauseMs(step)).toBe(0);
});

test("graph building pauses for at most `pauseMsMax`, even after the process stalled during a step", () => {
  for (const sinceChangeMs of [0, LINKING.busyMs]) {
    const othersAreBusy = sinceChangeMs > 0;
    const step = { tookMs: 60_000, sinceChangeMs, waitingBytes: 0, othersAreBusy };
    expect(new LinkingThrottle().pauseMs(step)).toBe(LINKING.pauseMsMax);
  }
});

test.each([
  { cores: LINKING.spareCoresFrom - 1, busy: [false, false, true, true, false] },
  { cores: LINKING.spareCoresFrom, busy: [false, false, false, false, false] },
])(
  "other threads count as busy by their CPU time only if the machine has no spare cores: $cores cores",
  ({ cores, busy }) => {
    const windowMs = LINKING.loadWindowMs;
    const busyMs = windowMs * LINKING.othersBusyShare;
    let takenMs = 1000;
    const load = new OthersLoad({ cores, othersMs: () => takenMs });
    const samples = [
      [0, 0],
      [windowMs, busyMs - 1],
      [2 * windowMs, busyMs],
      [3 * windowMs - 1, 0],
      [3 * windowMs, 0],
    ];
    const seen = samples.map(([nowMs, moreMs]) => {
      takenMs += moreMs;
      return load.isBusy(nowMs);
    });
    expect(seen).toEqual(busy);
  },
);
