import { existsSync, mkdtempSync, readdirSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { FolderStore } from "../../src/backup/folder-store.ts";
import type { RespValue } from "../../src/connection/resp-value.ts";
import { run } from "../../src/program.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";
import { OneNode } from "../user/one-node.ts";
import { askNode } from "./ask-node.ts";

/** On a machine that has much else to do. */
const SOON = { timeout: 120_000, interval: 50 };
const SECRET = { FERRITE_BACKUP_KEY: "one key" };
let folder = "";
let target = "";
let node: OneNode;
/** When "a" was 2. */
let moment = "";
let momentIndex = 0;

/** `ferrite backup --archive` in this process. */
function archive(...more: readonly string[]): { world: FakeWorld; stop(): Promise<number> } {
  const world = new FakeWorld();
  world.environment = SECRET;
  const ended = run(
    ["backup", `${target}/`, "--archive", "1s", "--port", node.port, ...more],
    world,
  );
  return {
    world,
    stop: () => {
      world.fakeProcess.emit("SIGTERM");
      return ended;
    },
  };
}

async function restored(name: string, ...words: readonly string[]): Promise<FakeWorld> {
  const world = new FakeWorld();
  world.workingDirectory = folder;
  world.environment = SECRET;
  await run(["restore", `${target}/`, "--dir", name, "--node-name", "n1", ...words], world);
  return world;
}

/** What a node says that runs on a restored directory. */
async function valueIn(name: string): Promise<RespValue> {
  const fresh = await OneNode.start(() =>
    Promise.resolve({ dir: join(folder, name), "node-name": "n1" }),
  );
  try {
    return (await askNode(fresh.port, ["GET", "a"]))[0] ?? null;
  } finally {
    await fresh.stop();
  }
}

async function appliedIndex(): Promise<number> {
  const [info] = await askNode(node.port, ["INFO", "raft"]);
  return Number(/raft_applied_index:(\d+)/.exec(JSON.stringify(info))?.[1]);
}

function backups(): readonly string[] {
  return readdirSync(target).filter((name) => name.endsWith(".backup"));
}

function parts(): readonly string[] {
  return existsSync(target) ? readdirSync(target).filter((name) => name.endsWith(".part")) : [];
}

function lastIndexOf(part: string): number {
  return Number(/(\d+)\.part$/.exec(part)?.[1]);
}

/** Until the archive holds what was written before. */
async function archived(): Promise<void> {
  const index = await appliedIndex();
  const ends = (): number[] => parts().map(lastIndexOf);
  await vi.waitFor(() => expect(Math.max(0, ...ends())).toBeGreaterThanOrEqual(index), SOON);
}

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), "ferrite-cli-archive-"));
  target = join(folder, "kept");
  node = await OneNode.start(() => Promise.resolve({ "log-cache-bytes": "1mb" }));
  await askNode(node.port, ["SET", "a", "1"]);
  const first = archive();
  await vi.waitFor(() => expect(first.world.output).toContain("keys and 1 users"), SOON);
  await askNode(node.port, ["SET", "a", "2"]);
  momentIndex = await appliedIndex();
  await pause(5);
  moment = new Date().toISOString();
  await pause(5);
  await askNode(node.port, ["SET", "a", "3"]);
  await archived();
  expect(await first.stop()).toBe(0);
  // It goes on where it was, without a new backup.
  const second = archive();
  await askNode(node.port, ["SET", "a", "4"]);
  await archived();
  expect(await second.stop()).toBe(0);
  expect(second.world.output).toBe("");
});

afterAll(async () => {
  await node.stop();
  rmSync(folder, { recursive: true, force: true });
});

it("restores the newest state, a moment and an index", async () => {
  expect((await restored("newest")).errors).toBe("");
  expect(await valueIn("newest")).toBe("4");
  expect((await restored("then", "--to-time", moment)).errors).toBe("");
  expect(await valueIn("then")).toBe("2");
  expect((await restored("there", "--to-index", String(momentIndex))).output).toContain(
    `index ${momentIndex}`,
  );
  expect(await valueIn("there")).toBe("2");
});

it("says where the archive ends, and where something is missing", async () => {
  const late = await restored("late", "--to-time", "2999-01-01T00:00:00Z");
  expect(late.errors).toContain("the archive ends before that, at index");
  const early = await restored("early", "--to-time", "2001-01-01T00:00:00Z");
  expect(early.errors).toContain("holds no backup from before that");
  // Not just the first: that may hold only what a slow backup has too.
  const name = parts().find((part) => lastIndexOf(part) >= momentIndex) ?? "";
  renameSync(join(target, name), join(folder, name));
  const gap = await restored("gap");
  expect(gap.errors).toMatch(/the archive lacks entries \d+ to \d+: it leads up to index/);
  const [, index = ""] = /which --to-index (\d+) restores/.exec(gap.errors) ?? [];
  expect((await restored("gap", "--to-index", index)).errors).toBe("");
  renameSync(join(folder, name), join(target, name));
});

it("takes a new backup where the node has forgotten the log", async () => {
  const value = "v".repeat(64 * 1024);
  for (let count = 0; count < 48; count++) await askNode(node.port, ["SET", "large", value]);
  await askNode(node.port, ["SET", "a", "5"]);
  const third = archive();
  await vi.waitFor(() => expect(third.world.output).toContain("keys and 1 users"), SOON);
  expect(third.world.errors).toContain("the node has no log behind index");
  expect(await third.stop()).toBe(0);
  expect((await restored("after")).errors).toBe("");
  expect(await valueIn("after")).toBe("5");
  expect((await restored("before", "--to-time", moment)).errors).toBe("");
  expect(await valueIn("before")).toBe("2");
});

it("keeps the log as long as a backup on which it stands", async () => {
  const before = parts();
  const fourth = archive("--every", "1h", "--keep", "1");
  await vi.waitFor(() => expect(fourth.world.output).toContain("removed ferrite-"), SOON);
  expect(await fourth.stop()).toBe(0);
  expect(parts().filter((name) => before.includes(name))).toEqual([]);
  expect((await restored("last")).errors).toBe("");
});

it("has the moments while it did not run, also when it begins with a backup", async () => {
  await askNode(node.port, ["SET", "a", "6"]);
  const index = await appliedIndex();
  await askNode(node.port, ["SET", "a", "7"]);
  const fifth = archive("--every", "1h");
  await vi.waitFor(() => expect(fifth.world.output).toContain("keys and 1 users"), SOON);
  expect(await fifth.stop()).toBe(0);
  expect((await restored("meanwhile", "--to-index", String(index))).errors).toBe("");
  expect(await valueIn("meanwhile")).toBe("6");
});

it.each([
  ["the first", [], 0],
  ["one by the clock", ["--every", "1h"], 1],
])(
  "reads on while %s is stored, for longer than the node remembers",
  async (name, words, there) => {
    if (there === 0) target = join(folder, "slow");
    const slow = { begun: Promise.withResolvers<void>(), mayEnd: Promise.withResolvers<void>() };
    const store = new FolderStore(target);
    const write = store.write.bind(store);
    vi.spyOn(FolderStore.prototype, "write").mockImplementation(async (file, pieces) => {
      if (file.endsWith(".backup")) {
        slow.begun.resolve();
        await slow.mayEnd.promise;
      }
      return write(file, pieces);
    });
    const running = archive(...words);
    await slow.begun.promise;
    await askNode(node.port, ["SET", "a", name]);
    const index = await appliedIndex();
    for (let count = 0; count < 5; count++) {
      await askNode(node.port, ["SET", "large", "v".repeat(400 * 1024)]);
      await archived();
    }
    await askNode(node.port, ["SET", "a", "later"]);
    slow.mayEnd.resolve();
    await archived();
    expect(await running.stop()).toBe(0);
    expect(running.world.errors).toBe("");
    expect(backups()).toHaveLength(there + 1);
    expect((await restored(name, "--to-index", String(index))).errors).toBe("");
    expect(await valueIn(name)).toBe(name);
  },
);
