/**
 * Records a node with cold values as `COMMIT.tar.gz`. Its snapshot has stubs, sealed segments and an open one, and its log has
 * entries that move and compact values. It needs GNU tar.
 *
 *     node --conditions=@ferrite/source test/promises/stored-tiering/record.ts COMMIT [PROGRAM]
 *
 * PROGRAM is the absolute path of that commit's program (default: this checkout's). With the name `cold-pages` in place of a
 * commit, the values are collections with pages.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LEVEL_0_3, LEVEL_0_4 } from "../../../packages/node/src/engine/feature-level.ts";
import { FERRITE, until } from "../../e2e/harness/cluster.ts";
import { pack } from "../stored-data/pack.ts";
import { reachLevel, withNode } from "../stored-search/sample.ts";
import { isDeleted, KEY_COUNT, pagedSampleOf, sampleOf } from "./sample.ts";

const [name = "", program = FERRITE] = process.argv.slice(2);
if (!/^[\w.-]+$/.test(name)) throw new Error("name the commit: record.ts COMMIT [PROGRAM]");
const hasPages = name === "cold-pages";
const folder = mkdtempSync(join(tmpdir(), "ferrite-record-"));
try {
  await withNode(program, folder, async (ask) => {
    await reachLevel(ask, hasPages ? LEVEL_0_4 : LEVEL_0_3);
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
