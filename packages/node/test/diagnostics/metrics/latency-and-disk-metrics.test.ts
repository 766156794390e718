import { Registry } from "prom-client";
import { expect, it } from "vitest";
import { DurationCounts } from "../../../src/platform/os/duration-counts.ts";
import {
  diskMetrics,
  type DiskMetricsSource,
} from "../../../src/diagnostics/metrics/storage-metrics.ts";
import { registerMetrics } from "../../../src/diagnostics/metrics/metric.ts";
import { latencyMetrics } from "../../../src/diagnostics/metrics/server-metrics.ts";

it("the write latency histogram has inclusive upper bounds, and counts each write of a batch", async () => {
  const writes = new DurationCounts();
  writes.add(0.001, 3);
  writes.add(0.001_01);
  writes.add(60);
  const registry = new Registry();
  registerMetrics(registry, latencyMetrics({ writes, commands: new DurationCounts() }));
  const lines = (await registry.metrics()).split("\n");
  expect(lines).toEqual(
    expect.arrayContaining([
      "# TYPE ferrite_write_duration_seconds histogram",
      'ferrite_write_duration_seconds_bucket{le="0.0005"} 0',
      'ferrite_write_duration_seconds_bucket{le="0.001"} 3',
      'ferrite_write_duration_seconds_bucket{le="0.0025"} 4',
      'ferrite_write_duration_seconds_bucket{le="10"} 4',
      'ferrite_write_duration_seconds_bucket{le="+Inf"} 5',
      "ferrite_write_duration_seconds_count 5",
      "ferrite_command_duration_seconds_sum 0",
    ]),
  );
});

async function scrapeDisk(space: DiskMetricsSource["space"], isShort = false): Promise<string> {
  const registry = new Registry();
  registerMetrics(registry, diskMetrics({ space, isShort: () => isShort }));
  return await registry.metrics();
}

it("the disk metrics report the free space, the total size, and whether space is running short", async () => {
  const text = await scrapeDisk(() => Promise.resolve({ freeBytes: 7, sizeBytes: 90 }), true);
  expect(text).toContain("\nferrite_disk_free_bytes 7\n");
  expect(text).toContain("\nferrite_disk_size_bytes 90\n");
  expect(text).toContain("\nferrite_disk_short 1");
});

it.each([
  ["returns an error", () => Promise.reject(new Error("EIO"))],
  ["hangs", () => new Promise<never>(() => undefined)],
])(
  "a scrape omits the disk's size and free space, but still succeeds, when the query for free disk space %s",
  async (_what, space) => {
    const text = await scrapeDisk(space);
    expect(text).toContain("\nferrite_disk_short 0");
    expect(text).not.toMatch(/^ferrite_disk_(free|size)_bytes /m);
  },
);
