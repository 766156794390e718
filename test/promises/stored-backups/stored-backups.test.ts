/**
 * Tests that the current version restores the backups of earlier releases. Each release has a folder here, named after its commit.
 * `record.ts` records the backups of a new release.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Redis } from "ioredis";
import { describe, expect, it } from "vitest";
import { FERRITE } from "../../e2e/harness/cluster.ts";
import { runProgram } from "../../e2e/harness/program.ts";
import { freeClusterPorts, LaunchedFerrite } from "../launch.ts";
import { RELEASE_LEVELS } from "../releases/released-program.ts";
import { contentsAt, readContents, type StoredContents } from "../stored-data/contents.ts";
import { unpack } from "../stored-data/unpack.ts";
import { RESTORED_NAME, TEST_KEY } from "./test-key.ts";

/** The test polls the restored contents, because the cluster removes an expired user only shortly after the start. */
const SETTLED = { timeout: 100_000, interval: 200 };
const KINDS = [
  { file: "plain.backup", contents: "contents.json" },
  { file: "sealed.backup", contents: "contents.json" },
  { file: "archive/", contents: "archive.json" },
  { file: "restored.tar.gz", contents: "contents.json" },
  { file: "cold.backup", contents: "cold.json" },
  { file: "cold/", contents: "cold.json" },
];

const cases = Object.keys(RELEASE_LEVELS)
  .flatMap((format) => KINDS.map((kind) => ({ ...kind, format })))
  .filter(({ format, file }) => existsSync(join(import.meta.dirname, format, file)));

it("the fixtures include every kind of backup", () => {
  expect(new Set(cases.map(({ file }) => file)).size).toBe(KINDS.length);
});

async function restore(backup: string, directory: string): Promise<void> {
  const restored = await runProgram(
    process.execPath,
    [FERRITE, "restore", backup, "--dir", directory, "--node-name", RESTORED_NAME],
    { environment: { FERRITE_BACKUP_KEY: backup.endsWith("plain.backup") ? "" : TEST_KEY } },
  );
  expect(restored).toMatchObject({ exitCode: 0, errorOutput: "" });
}

describe.each(cases)(
  "The fixture $file, written by commit $format,",
  ({ format, file, contents }) => {
    it("is restored with every key, expiry time, user and cluster-wide setting", async () => {
      const source = join(import.meta.dirname, format);
      const text = readFileSync(join(source, contents), "utf8");
      const stored = JSON.parse(text) as StoredContents;
      const folder = mkdtempSync(join(tmpdir(), "ferrite-promises-"));
      const ports = await freeClusterPorts(1);
      const client = new Redis({ port: ports.clients[0], lazyConnect: true });
      let ferrite: LaunchedFerrite | null = null;
      try {
        if (file.endsWith(".tar.gz")) unpack(join(source, file), folder);
        else await restore(join(source, file), join(folder, "restored"));
        ferrite = await LaunchedFerrite.start({
          program: FERRITE,
          folder,
          words: [
            "start",
            "--data-dir",
            "restored",
            "--node-name",
            RESTORED_NAME,
            "--port",
            `${ports.clients[0]}`,
            "--http-port",
            `${ports.http[0]}`,
          ],
          httpPorts: ports.http,
        });
        const read = (): Promise<StoredContents> =>
          readContents(client, Object.keys(stored.settings));
        await expect.poll(read, SETTLED).toEqual(contentsAt(stored, Date.now()));
      } finally {
        client.disconnect();
        await ferrite?.end("SIGTERM");
        rmSync(folder, { recursive: true, force: true });
      }
    });
  },
);
