import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { FERRITE } from "../../e2e/harness/cluster.ts";
import { unpack } from "../stored-data/unpack.ts";
import { withNode } from "../stored-search/sample.ts";
import { isDeleted, KEY_COUNT, pagedSampleOf, sampleOf } from "./sample.ts";

it.each([
  ["values that release 0.3.0 moved to disk", "efd6799", sampleOf],
  ["values that release 0.4.0 moved to disk", "fcab50c", sampleOf],
  ["collections that release 0.4.0 moved to disk in pages", "fcab50c-pages", pagedSampleOf],
])("the current version reads %s, also after a restart", async (_title, name, sample) => {
  const folder = mkdtempSync(join(tmpdir(), "ferrite-stored-tiering-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  unpack(join(import.meta.dirname, `${name}.tar.gz`), folder);
  const kept = Array.from({ length: KEY_COUNT }, (_, key) => key).filter((key) => !isDeleted(key));
  for (let start = 0; start < 2; start++) {
    await withNode(FERRITE, folder, async (ask) => {
      expect(await ask("DBSIZE")).toBe(kept.length);
      for (const [, read, reply] of kept.map(sample)) expect(await ask(read)).toEqual(reply);
      expect(Number(/cold_keys:(\d+)/.exec(String(await ask("INFO tiering")))![1])).toBeGreaterThan(
        500,
      );
      await ask("SAVE");
    });
  }
});
