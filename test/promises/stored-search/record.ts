/**
 * Records a node's search indexes in its snapshot and in its log: `level-10.tar.gz` as release 0.2.0 writes them, and `level-11.tar.gz`
 * after this checkout has continued on that data. It needs GNU tar.
 *
 *     node --conditions=@ferrite/source test/promises/stored-search/record.ts
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  DOCUMENTS_LEVEL,
  RANKED_SEARCH_LEVEL,
} from "../../../packages/node/src/engine/feature-level.ts";
import { FERRITE } from "../../e2e/harness/cluster.ts";
import { releasedProgram } from "../releases/released-program.ts";
import { pack } from "../stored-data/pack.ts";
import { reachLevel, SCHEMA, withNode } from "./sample.ts";

const folder = mkdtempSync(join(tmpdir(), "ferrite-record-"));

async function record(
  program: string,
  level: number,
  linesOf: (index: string) => string[],
): Promise<void> {
  await withNode(program, folder, async (ask, client) => {
    await reachLevel(ask, level);
    await client.hset("doc:1", {
      t: "red shoes for running in the rain",
      u: "apple",
      at: "13.4,52.5",
    });
    await client.hset("doc:2", { t: "shoes" });
    for (const line of [...linesOf("saved"), "SAVE", ...linesOf("logged")]) await ask(line);
  });
  pack(folder, join(import.meta.dirname, `level-${level}.tar.gz`), ["output.txt"]);
}

try {
  await record(releasedProgram("1e3d5e2"), DOCUMENTS_LEVEL, (index) => [
    `FT.CREATE ${index} ${SCHEMA}`,
  ]);
  await record(FERRITE, RANKED_SEARCH_LEVEL, (index) => [
    `FT.ALTER ${index} SCHEMA ADD at GEO`,
    `FT.CREATE new-${index} ${SCHEMA} at GEO`,
    `FT.ALIASADD alias-${index} new-${index}`,
  ]);
} finally {
  rmSync(folder, { recursive: true, force: true });
}
