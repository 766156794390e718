/** Copies a running Redis with SCAN, for managed services that accept no replicas. Concurrent writes may be missed. */
import { ProgressLine } from "../../terminal/progress-line.ts";
import type { World } from "../../world.ts";
import type { Sides } from "../compare/comparison.ts";
import { keyCount } from "../database-sessions.ts";
import type { ImportReport } from "../import-report.ts";
import type { OnConflict } from "../key-request.ts";
import { DATABASES } from "../limits.ts";
import { readLibraries, writeLibraries } from "../library-writer.ts";
import { KeyCopier } from "./key-copier.ts";

/** @throws CliError */
export async function scanRedis(
  world: World,
  { source, cluster, hasExpireTime }: Sides,
  report: ImportReport,
  onConflict: OnConflict,
): Promise<void> {
  const line = new ProgressLine(world.screens.notices);
  const sizes = await source.sizes();
  for (const database of sizes.keys()) cluster.requireDatabase(database);
  const total = keyCount(sizes);
  let copiedBytes = 0;
  try {
    for (const [database, count] of sizes) {
      if (database >= DATABASES) {
        report.leaveOutUnnamed("database", count, String(database));
        continue;
      }
      const sides = { source: await source.of(database), cluster: await cluster.of(database) };
      const copier = new KeyCopier({ ...sides, report, hasExpireTime });
      for await (const keys of source.scan(database)) {
        await copier.copy(keys);
        line.show(() => ({
          doneBytes: copiedBytes + copier.copiedBytes,
          totalBytes: null,
          note: `${report.written} of ${total} keys written`,
        }));
      }
      copiedBytes += copier.copiedBytes;
    }
  } finally {
    line.clear();
  }
  const libraries = await readLibraries(await source.of(0), report);
  await writeLibraries(cluster.first, libraries, { report, onConflict });
}
