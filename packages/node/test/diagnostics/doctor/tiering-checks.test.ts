/** Tests the doctor's reports about `maxdisk` and the segment files that hold cold values (values moved to disk). */
import { tmpdir } from "node:os";
import { expect, test } from "vitest";
import type { CheckedNode, LiveNode } from "../../../src/diagnostics/doctor/checked-node.ts";
import { diskChecks } from "../../../src/diagnostics/doctor/disk-checks.ts";
import { tieringChecks } from "../../../src/diagnostics/doctor/tiering-checks.ts";
import { TIERING_OFF } from "../../../src/cluster/replica/tiering/tiering-facts.ts";
import { running, stopped } from "./support/checked.ts";

const GIBIBYTE = 1024 ** 3;
const LARGE = { freeBytes: 100 * GIBIBYTE, sizeBytes: 200 * GIBIBYTE };
const SETTINGS = { maxmemory: "1gb", dir: tmpdir() };

function tiered(facts: Partial<LiveNode["tiering"]>, hasEvictable = false): CheckedNode {
  const tiering = { ...TIERING_OFF, hitRate: 0.975, maxDiskBytes: 10 * GIBIBYTE, ...facts };
  return running(SETTINGS, { tiering, hasEvictable });
}

test("no tiering check is reported for a cluster without maxdisk, whatever this node's own configuration says", () => {
  expect(tieringChecks(running({ maxdisk: "1gb" }), LARGE)).toEqual([]);
  expect(tieringChecks(stopped(), LARGE)).toEqual([]);
});

test("the tiering check shows the bytes in memory, the bytes on disk, the reclaimable bytes and the hit rate, even after maxdisk is set to 0", () => {
  const facts = { hotBytes: 2048, coldBytes: GIBIBYTE, coldKeys: 5, reclaimableBytes: 100 };
  const figures = "2.0 KiB are hot, 1.0 GiB cold and 100 bytes reclaimable; the hit rate is 97.5%";
  expect(tieringChecks(tiered(facts), LARGE)).toMatchObject([
    { state: "good", symptom: `maxdisk is 10 GiB; ${figures}` },
    { state: "good", check: "tiering-volume" },
  ]);
  expect(tieringChecks(tiered({ ...facts, maxDiskBytes: 0 }), LARGE)).toMatchObject([
    { state: "good", symptom: `maxdisk is 0; ${figures}` },
  ]);
});

test("the tiering check warns if maxdisk is set without maxmemory", () => {
  expect(tieringChecks(stopped({ maxdisk: "1gb" }), LARGE)[0]).toMatchObject({
    state: "warning",
    symptom: "maxdisk is 1.0 GiB, but maxmemory is not set",
  });
});

test("the tiering check warns if more than 90% of maxdisk is used, unless keys can be evicted", () => {
  const coldBytes = 9 * GIBIBYTE + 1;
  expect(tieringChecks(tiered({ coldBytes }), LARGE)[0]).toMatchObject({
    state: "warning",
    command: "redis-cli config set maxdisk 20480mb",
  });
  expect(tieringChecks(tiered({ coldBytes: coldBytes - 1 }), LARGE)[0].state).toBe("good");
  expect(tieringChecks(tiered({ coldBytes }, true), LARGE)[0].state).toBe("good");
});

test("the tiering check advises raising maxmemory if memory is full of data that cannot be moved to disk", () => {
  expect(tieringChecks(tiered({ isExhausted: true }), LARGE)[0]).toMatchObject({
    state: "warning",
    command: expect.stringContaining("config set maxmemory"),
  });
});

test("the volume check warns unless the volume has space for 1.5 times maxdisk plus twice maxmemory", () => {
  const node = tiered({ diskBytes: 3 * GIBIBYTE });
  const withFree = (freeBytes: number): unknown => tieringChecks(node, { ...LARGE, freeBytes })[1];
  expect(withFree(14 * GIBIBYTE)).toMatchObject({ state: "good" });
  expect(withFree(14 * GIBIBYTE - 1)).toMatchObject({ state: "warning" });
  expect(withFree(2 * GIBIBYTE)).toMatchObject({
    command: "redis-cli config set maxdisk 2048mb",
  });
  const notStarted = stopped({ ...SETTINGS, maxdisk: "150gb" });
  expect(tieringChecks(notStarted, LARGE)[1].state).toBe("warning");
});

test("the disk check reports lost values as an error that names their keys, with control characters escaped and long keys truncated", async () => {
  const lostKeys = [
    { key: Buffer.from('a"\u001B'), database: 0 },
    { key: Buffer.alloc(257, "k"), database: 2 },
  ];
  const results = await diskChecks(tiered({ missingSegments: 1, lostValues: 5, lostKeys }));
  const names = `"a\\x22\\x1b", "${"k".repeat(256)}"... in database 2, 3 more`;
  expect(results.filter(({ check }) => check === "disk-damage")).toMatchObject([
    { state: "error", symptom: expect.stringContaining(names) },
  ]);
});

test("the disk check reports missing segment files as an error, and does not also report the disk as free of corruption", async () => {
  const results = await diskChecks(tiered({ missingSegments: 2 }));
  expect(results.filter(({ check }) => check === "disk-damage")).toMatchObject([
    { state: "error", symptom: expect.stringContaining("2 segments") },
  ]);
});
