/**
 * Corrupts a real directory of values that tiering has moved to disk. Every read must either fail with an error that names the
 * file, or return as many bytes as were requested. A read of an encrypted file must never return altered bytes. A read of an
 * unencrypted file may, because the caller verifies checksums.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { ColdFiles, NodeFileSystem, StorageError, type AtRestKeys } from "@ferrite/storage";
import { keysOf, read, sampleOf, write } from "../../packages/storage/test/disk/cold-fixtures.ts";
import { areSame, damageFiles, readFiles, writeFiles } from "./file-damage.ts";
import { announceSeed, roundName, roundRandom, rounds } from "./fuzz-seed.ts";
import { randomBytes } from "./mutate.ts";

const ROUNDS = rounds(1000);
/** The contents of the files. The last one spans three encryption blocks, so that reads across block boundaries are tested. */
const SAMPLES = [1, 700, 700, 40_000].map((length, at) =>
  sampleOf(at + 1, randomBytes(length, roundRandom(-at - 1))),
);

const home = mkdtempSync(join(tmpdir(), "ferrite-fuzz-cold-"));
beforeAll(() => announceSeed("cold files"));
afterAll(() => rmSync(home, { recursive: true, force: true }));

/**
 * Corrupts and reads the files ROUNDS times. Returns the number of failed reads, and a description of each corruption after which a
 * read returned altered bytes.
 */
async function fuzz(
  name: string,
  encryption: AtRestKeys | null,
): Promise<{ failed: number; altered: string[] }> {
  const directory = join(home, name);
  const open = (): ColdFiles =>
    ColdFiles.open(new NodeFileSystem(), { directory, clusterId: "fuzz", groupId: 0, encryption });
  for (const sample of SAMPLES) await write(open(), sample);
  const original = readFiles(directory);
  const outcome = { failed: 0, altered: [] as string[] };
  for (let round = 1; round <= ROUNDS; round++) {
    const damage = damageFiles(original, roundRandom(round));
    const what = `${roundName(round)}: ${damage.what}`;
    writeFiles(directory, damage.files);
    const store = open();
    for (const sample of SAMPLES.filter(({ segment }) => store.has(segment))) {
      const found = await read(store, sample).catch((error: unknown) => {
        if (error instanceof StorageError && error.file?.startsWith(directory)) return null;
        throw new Error(what, { cause: error });
      });
      expect(found?.length ?? sample.bytes.length, what).toBe(sample.bytes.length);
      if (found === null) outcome.failed += 1;
      else if (!found.equals(sample.bytes)) outcome.altered.push(what);
    }
    expect(await store.inventory(), what).toHaveLength(store.list().length);
    store.close();
    expect(areSame(readFiles(directory), damage.files), what).toBe(true);
  }
  return outcome;
}

test("a read of a corrupt encrypted file fails or returns the stored bytes", async () => {
  const { failed, altered } = await fuzz("encrypted", keysOf(1));
  expect(altered).toEqual([]);
  expect(failed).toBeGreaterThan(ROUNDS / 4);
});

test("canary: the same corruption makes some reads of unencrypted files return altered bytes", async () => {
  const { failed, altered } = await fuzz("plain", null);
  expect(altered.length).toBeGreaterThan(0);
  expect(failed).toBeGreaterThan(ROUNDS / 4);
});
