import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { expect, it, onTestFinished } from "vitest";
import { BareLog } from "../bench/bare/log.ts";

it("the benchmark's minimal reference node syncs its log once per batch, and not when there is no new batch", async () => {
  const folder = mkdtempSync(join(tmpdir(), "ferrite-bare-"));
  const path = join(folder, "log");
  const durableCounts: number[] = [];
  const log = new BareLog(path, (count) => durableCounts.push(count));
  onTestFinished(async () => {
    await log.close();
    rmSync(folder, { recursive: true });
  });

  for (const count of [1, 2, 3]) {
    log.append(Buffer.from(`batch ${count};`));
    log.flush();
    await expect.poll(() => durableCounts.at(-1), { timeout: 20_000 }).toBe(count);
    log.flush();
    await delay(20);
  }

  expect(durableCounts).toEqual([1, 2, 3]);
  expect(readFileSync(path).toString("latin1", 0, 25)).toBe("batch 1;batch 2;batch 3;\0");
});
