/** Copies a running Redis with SCAN, for managed services that accept no replicas. Concurrent writes may be missed. */
import type { Requester } from "../../connection/node-session.ts";
import { ProgressLine } from "../../terminal/progress-line.ts";
import type { World } from "../../world.ts";
import type { CopyOptions } from "../copy-file.ts";
import type { DatabaseSessions } from "../database-sessions.ts";
import { ImportReport } from "../import-report.ts";
import { DATABASES } from "../limits.ts";
import { readLibraries, writeLibraries } from "../library-writer.ts";
import { CommandKeys } from "./changed-keys.ts";
import { KeyCopier } from "./key-copier.ts";

const KEYS_AT_ONCE = 500;

/** @throws CliError */
export async function scanRedis(
  world: World,
  source: DatabaseSessions,
  cluster: DatabaseSessions,
  { names, onConflict }: CopyOptions,
): Promise<ImportReport> {
  const report = new ImportReport(names);
  const commands = await CommandKeys.read(source.first);
  const hasExpireTime = commands.has("pexpiretime");
  const line = new ProgressLine(world.screens.notices);
  const sizes = await source.sizes();
  for (const database of sizes.keys()) cluster.requireDatabase(database);
  const total = [...sizes.values()].reduce((sum, keys) => sum + keys, 0);
  let copiedBytes = 0;
  try {
    for (const [database, count] of sizes) {
      if (database >= DATABASES) {
        report.leaveOutUnnamed("database", count, String(database));
        continue;
      }
      const sides = { source: await source.of(database), cluster: await cluster.of(database) };
      const copier = new KeyCopier({ ...sides, report, pass: "first", hasExpireTime });
      await scanDatabase(sides.source, async (keys) => {
        await copier.copy(keys);
        line.show(() => ({
          doneBytes: copiedBytes + copier.copiedBytes,
          totalBytes: null,
          note: `${report.written} of ${total} keys written`,
        }));
      });
      copiedBytes += copier.copiedBytes;
    }
  } finally {
    line.clear();
  }
  const libraries = await readLibraries(source.first, report);
  await writeLibraries(cluster.first, libraries, { report, onConflict });
  // A source without the search module replies with an error.
  const [indexes = null] = await source.first.ask([["FT._LIST"]]);
  if (Array.isArray(indexes)) report.leftOutSearchIndexes = indexes.length;
  return report;
}

/** Passes the key names as latin1. */
async function scanDatabase(
  source: Requester,
  take: (keys: readonly string[]) => Promise<void>,
): Promise<void> {
  let cursor = "0";
  do {
    const reply = await source.askOne("SCAN", cursor, "COUNT", String(KEYS_AT_ONCE));
    const [next, keys] = reply as readonly [string, readonly string[]];
    await take([...new Set(keys)]);
    cursor = next;
  } while (cursor !== "0");
}
