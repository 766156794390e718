/**
 * Records a node's search indexes in its snapshot and in its log: `1e3d5e2.tar.gz` as release 0.2.0 writes them, and the other files
 * after each later release has continued on that data. It needs GNU tar.
 *
 *     node --conditions=@ferrite/source test/promises/stored-search/record.ts
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { RELEASE_LEVELS, releasedProgram } from "../releases/released-program.ts";
import { pack } from "../stored-data/pack.ts";
import { reachLevel, SCHEMA, withNode } from "./sample.ts";

const folder = mkdtempSync(join(tmpdir(), "ferrite-record-"));

async function record(commit: string, linesOf: (index: string) => string[]): Promise<void> {
  await withNode(releasedProgram(commit), folder, async (ask, client) => {
    await reachLevel(ask, RELEASE_LEVELS[commit]);
    await client.hset("doc:1", {
      t: "red shoes for running in the rain",
      u: "apple",
      at: "13.4,52.5",
    });
    await client.hset("doc:2", { t: "shoes" });
    for (const line of [...linesOf("saved"), "SAVE", ...linesOf("logged")]) await ask(line);
  });
  pack(folder, join(import.meta.dirname, `${commit}.tar.gz`), ["output.txt"]);
}

try {
  await record("1e3d5e2", (index) => [`FT.CREATE ${index} ${SCHEMA}`]);
  await record("efd6799", (index) => [
    `FT.ALTER ${index} SCHEMA ADD at GEO`,
    `FT.CREATE new-${index} ${SCHEMA} at GEO`,
    `FT.ALIASADD alias-${index} new-${index}`,
  ]);
  await record("fcab50c", (index) => [
    `FT.CREATE newer-${index} ${SCHEMA}`,
    `FT.ALTER newer-${index} SCHEMA ADD at GEO`,
    `FT.ALIASUPDATE alias-${index} newer-${index}`,
  ]);
} finally {
  rmSync(folder, { recursive: true, force: true });
}
