/** A misplaced `import` can make every CLI command load the whole server, which takes longer than running most commands. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";

const PROGRAM = join(import.meta.dirname, "../src/bin.ts");
const PRELOAD = join(import.meta.dirname, "fixtures/loaded-modules-preload.ts");
const TIMEOUT_MS = 240_000;
const SLOW_TO_LOAD = [
  "/packages/raft/src/index.ts",
  "/packages/storage/src/index.ts",
  "/packages/node/src/engine/state-machine/",
  "/node_modules/zod/",
  "/node_modules/pino/",
  "/node_modules/@peculiar/",
];

function loadedBy(...words: readonly string[]): readonly string[] {
  const folder = mkdtempSync(join(tmpdir(), "ferrite-loaded-"));
  const file = join(folder, "loaded");
  try {
    const flags = ["--conditions=@ferrite/source", "--import", PRELOAD];
    const { error } = spawnSync(process.execPath, [...flags, PROGRAM, ...words], {
      cwd: folder,
      env: { LOADED_FILE: file, AWS_EC2_METADATA_DISABLED: "true" },
      // Pipes could make the child fail to start: right after a stat of a pipe, Node.js does not resolve a workspace package's
      // symlink, and then refuses to strip the types of that package because its path is under node_modules.
      stdio: "ignore",
      timeout: TIMEOUT_MS,
    });
    if (error !== undefined) throw error;
    return readFileSync(file, "utf8").split("\n");
  } finally {
    rmSync(folder, { recursive: true });
  }
}

function slowAmong(loaded: readonly string[]): readonly string[] {
  return SLOW_TO_LOAD.filter((part) => loaded.some((url) => url.includes(part)));
}

test("a client command does not load the server's slow modules at startup", () => {
  const loaded = loadedBy("status", "--help");
  expect(loaded).toContainEqual(expect.stringContaining("/restore-command.ts"));
  expect(slowAmong(loaded)).toEqual([]);
  expect(loaded).not.toContainEqual(expect.stringContaining("/@aws-sdk/"));
});

test("`ferrite start` loads the server's slow modules, loads program.ts only once, and loads neither `node:http` nor the AWS SDK", () => {
  // The TLS settings point at a file that contains no certificate, so the node loads its modules and then exits before it listens.
  const files = ["cert", "key"].flatMap((kind) => ["--set", `tls-${kind}-file=${PROGRAM}`]);
  const loaded = loadedBy("start", "--data-dir", "data", ...files);
  expect(slowAmong(loaded)).toEqual(SLOW_TO_LOAD);
  expect(loaded.filter((url) => url.endsWith("/cli/src/program.ts"))).toHaveLength(1);
  for (const user of ["/http-post.ts", "/vault-transit.ts"]) {
    expect(loaded).toContainEqual(expect.stringContaining(user));
  }
  expect(loaded).not.toContainEqual(expect.stringContaining("/@aws-sdk/"));
  expect(loaded).toContain("node:https");
  expect(loaded).not.toContain("node:http");
});
