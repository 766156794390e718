/**
 * Records a node with cold values as `COMMIT.tar.gz`. Its snapshot has stubs, sealed segments and an open one, and its log has
 * entries that move and compact values. It needs GNU tar.
 *
 *     node --conditions=@ferrite/source test/promises/stored-tiering/record.ts COMMIT [pages]
 *
 * With `pages`, the values are collections with pages, and the file is `COMMIT-pages.tar.gz`.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../e2e/harness/cluster.ts";
import { RELEASE_LEVELS, releasedProgram } from "../releases/released-program.ts";
import { pack } from "../stored-data/pack.ts";
import { reachLevel, withNode } from "../stored-search/sample.ts";
import { isDeleted, KEY_COUNT, pagedSampleOf, sampleOf } from "./sample.ts";

const [commit = "", kind] = process.argv.slice(2);
if (!(commit in RELEASE_LEVELS)) throw new Error("name a release: record.ts COMMIT [pages]");
const hasPages = kind === "pages";
const name = hasPages ? `${commit}-pages` : commit;
const folder = mkdtempSync(join(tmpdir(), "ferrite-record-"));
try {
  await withNode(releasedProgram(commit), folder, async (ask) => {
    await reachLevel(ask, RELEASE_LEVELS[commit]);
    await ask(`CONFIG SET maxmemory ${hasPages ? "600kb" : "256kb"} maxdisk 1gb`);
    for (let key = 0; key < KEY_COUNT; key++) {
      await ask((hasPages ? pagedSampleOf : sampleOf)(key)[0]);
      if (key === KEY_COUNT / 2) await ask("SAVE");
    }
    const written = async (): Promise<string> =>
      /written_bytes:\d+/.exec(String(await ask("INFO tiering")))![0];
    const before = await written();
    for (let key = 0; key < KEY_COUNT; key++) if (isDeleted(key)) await ask(`DEL k${key}`);
    // Near the quota, compaction starts earlier.
    if (hasPages) await ask("CONFIG SET maxdisk 2mb");
    await until("a segment is compacted", async () => (await written()) !== before);
  });
  pack(folder, join(import.meta.dirname, `${name}.tar.gz`), ["output.txt"]);
} finally {
  rmSync(folder, { recursive: true, force: true });
}
