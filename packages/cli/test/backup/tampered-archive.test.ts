/** Tests how verify, restore and export handle an archive (backups plus Raft log files) that is corrupt or has been tampered with. */
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
} from "node:fs";
import { writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { openBackup, writeBackup } from "@ferrite/node/backup";
import { afterAll, beforeAll, beforeEach, expect, it, vi } from "vitest";
import { run } from "../../src/program.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";
import { OneNode } from "../user/one-node.ts";
import { askNode } from "./ask-node.ts";

const SOON = { timeout: 120_000, interval: 50 };
const KEY = "one key";
const VERIFY = ["backup", "verify", "kept/"];
const RESTORE = ["restore", "kept/", "--dir", "made", "--node-name", "n1"];
const root = mkdtempSync(join(tmpdir(), "ferrite-cli-changed-"));
let folder = root;

function worldWith(key: string): FakeWorld {
  const world = new FakeWorld();
  world.workingDirectory = folder;
  world.environment = { FERRITE_BACKUP_KEY: key };
  return world;
}

async function ferrite(
  words: readonly string[],
  world = worldWith(KEY),
): Promise<{ status: number; output: string; errors: string }> {
  const status = await run(words, world);
  return { status, output: world.output, errors: world.errors };
}

/** Returns the archive's files with this suffix, oldest first. */
function files(ending: string): string[] {
  const names = readdirSync(join(folder, "kept")).filter((name) => name.endsWith(ending));
  return names.toSorted().map((name) => join(folder, "kept", name));
}

function lastIndex(): number {
  return Number(/(\d+)\.part$/.exec(files(".part").at(-1) ?? "0.part")?.[1]);
}

async function makePlain(path: string): Promise<void> {
  const file = await openBackup(path, Readable.from([readFileSync(path)]));
  await writeFile(path, writeBackup(file.header, { pieces: file.body(KEY), secret: null }));
}

function refusalOf(path: string): { status: number; output: string; errors: unknown } {
  return { status: 1, output: "", errors: expect.stringContaining(`${path} is not encrypted`) };
}

beforeAll(async () => {
  const node = await OneNode.start(() => Promise.resolve({}));
  const world = worldWith(KEY);
  const ended = run(["backup", "kept/", "--archive", "1s", "--port", node.port], world);
  try {
    await vi.waitFor(() => expect(world.output).toContain("keys and 1 users"), SOON);
    for (const key of ["a", "b"]) {
      await askNode(node.port, ["SET", key, "1"]);
      const info = JSON.stringify(await askNode(node.port, ["INFO", "raft"]));
      const index = Number(/raft_applied_index:(\d+)/.exec(info)?.[1]);
      await vi.waitFor(() => expect(lastIndex()).toBeGreaterThanOrEqual(index), SOON);
    }
  } finally {
    world.fakeProcess.emit("SIGTERM");
    await ended;
    await node.stop();
  }
});

beforeEach(() => {
  folder = mkdtempSync(join(root, "copy-"));
  cpSync(join(root, "kept"), join(folder, "kept"), { recursive: true });
});

afterAll(() => rmSync(root, { recursive: true, force: true }));

it("backup verify checks an archive up to its last archived log index, and reports that index", async () => {
  const { output, ...rest } = await ferrite([...VERIFY, "--require-encryption"]);
  expect(rest).toEqual({ status: 0, errors: "" });
  expect(output).toContain(`reaches index ${lastIndex()}, 2`);
  const json = await ferrite([...VERIFY, "--json"]);
  expect(JSON.parse(json.output)).toMatchObject({ keys: 0, last_index: lastIndex() });
});

it.each([
  ["the archive lacks entries", (path: string) => rmSync(path)],
  ["is truncated at byte", (path: string) => truncateSync(path, readFileSync(path).length - 1)],
])(
  "backup verify fails with '%s' if an archived log file is missing or truncated",
  async (text, corrupt) => {
    corrupt(files(".part").at(-2)!);
    expect(await ferrite(VERIFY)).toEqual({
      status: 1,
      output: "",
      errors: expect.stringContaining(text),
    });
  },
);

it.each([
  [".backup", "restore"],
  [".part", "restore"],
  [".part", "verify"],
  [".backup", "export"],
] as const)(
  "a plaintext %s file in an encrypted archive is refused by %s without --allow-plaintext",
  async (ending, command) => {
    const path = files(ending).at(-1)!;
    await makePlain(path);
    const words = {
      restore: RESTORE,
      verify: VERIFY,
      export: ["export", "made", "--backup", path],
    }[command];
    expect(await ferrite(words)).toEqual(refusalOf(path));
    expect(existsSync(join(folder, "made"))).toBe(false);
    expect(await ferrite([...words, "--allow-plaintext"])).toMatchObject({ status: 0, errors: "" });
  },
);

it.each([".backup", ".part"])(
  "backup verify refuses a plaintext %s file in an encrypted archive, even when the key is typed at the prompt",
  async (ending) => {
    const path = files(ending).at(-1)!;
    await makePlain(path);
    const world = worldWith("");
    world.typed = [KEY];
    expect(await ferrite(VERIFY, world)).toEqual(refusalOf(path));
  },
);

it("backup verify accepts an entirely plaintext archive without a key, unless --require-encryption is given", async () => {
  for (const path of files("")) await makePlain(path);
  expect(await ferrite(VERIFY, worldWith(""))).toMatchObject({ status: 0, errors: "" });
  expect(await ferrite([...VERIFY, "--require-encryption"], worldWith(""))).toEqual(
    refusalOf(files(".backup")[0]),
  );
});

it("--require-encryption is refused together with verify --header-only, and in an export without --backup", async () => {
  const header = await ferrite([...VERIFY, "--header-only", "--require-encryption"]);
  expect(header.errors).toContain("cannot be used with");
  expect((await ferrite(["export", "--require-encryption"])).errors).toContain("needs --backup");
});
