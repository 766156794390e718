import { existsSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { FolderStore } from "../../src/backup/backup-store.ts";
import type { RespValue } from "../../src/connection/resp-value.ts";
import { run } from "../../src/program.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";
import { OneNode } from "../user/one-node.ts";
import { askNode } from "./ask-node.ts";

/** Options for vi.waitFor(). The timeout is long so that the tests also pass on a busy machine. */
const SOON = { timeout: 120_000, interval: 50 };
const SECRET = { FERRITE_BACKUP_KEY: "one key" };
let folder = "";
let target = "";
let node: OneNode;
/** The target of point-in-time restores: a time at which the key "a" had the value 2. */
let moment = "";
let momentIndex = 0;

/** Runs `ferrite backup --archive` in this process. */
function archive(...more: readonly string[]): { world: FakeWorld; stop(): Promise<number> } {
  const world = new FakeWorld();
  world.environment = SECRET;
  const exited = run(
    ["backup", `${target}/`, "--archive", "1s", "--port", node.port, ...more],
    world,
  );
  return {
    world,
    stop: () => {
      world.fakeProcess.emit("SIGTERM");
      return exited;
    },
  };
}

function restored(name: string, ...words: readonly string[]): Promise<FakeWorld> {
  return restoredFrom(`${target}/`, name, ...words);
}

async function restoredFrom(
  path: string,
  name: string,
  ...words: readonly string[]
): Promise<FakeWorld> {
  const world = new FakeWorld();
  world.workingDirectory = folder;
  world.environment = SECRET;
  await run(["restore", path, "--dir", name, "--node-name", "n1", ...words], world);
  return world;
}

/** Starts a node on a restored directory and returns its value of "a". */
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

function logFiles(): number {
  return readdirSync(join(node.directory, "data")).filter((name) => name.endsWith(".log")).length;
}

function parts(): readonly string[] {
  return existsSync(target) ? readdirSync(target).filter((name) => name.endsWith(".part")) : [];
}

function lastIndexOf(part: string): number {
  return Number(/(\d+)\.part$/.exec(part)?.[1]);
}

/** Waits until the archived Raft log contains every entry that the node has applied so far. */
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
  // A second archiver run must resume where the first stopped. It takes no new backup, so it prints nothing.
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

it("restore recovers the latest state from an archive, or the state at --to-time or --to-index", async () => {
  expect((await restored("newest")).errors).toBe("");
  expect(await valueIn("newest")).toBe("4");
  expect((await restored("then", "--to-time", moment)).errors).toBe("");
  expect(await valueIn("then")).toBe("2");
  expect((await restored("there", "--to-index", String(momentIndex))).output).toContain(
    `index ${momentIndex}`,
  );
  expect(await valueIn("there")).toBe("2");
});

it("restore reports a --to-time outside the archived period, and a gap in the archived Raft log", async () => {
  const late = await restored("late", "--to-time", "2999-01-01T00:00:00Z");
  expect(late.errors).toContain("the archive ends before that point, at index");
  const early = await restored("early", "--to-time", "2001-01-01T00:00:00Z");
  expect(early.errors).toContain("contains no backup from before that point");
  // Creates the gap by removing the log file that holds momentIndex. Removing the first log file may not create one, because a slow
  // backup may already cover all of its entries.
  const name = parts().find((part) => lastIndexOf(part) >= momentIndex) ?? "";
  renameSync(join(target, name), join(folder, name));
  const gap = await restored("gap");
  expect(gap.errors).toMatch(/the archive lacks entries \d+ to \d+: it reaches index/);
  const [, index = ""] = /which --to-index (\d+) restores/.exec(gap.errors) ?? [];
  expect((await restored("gap", "--to-index", index)).errors).toBe("");
  renameSync(join(folder, name), join(target, name));
});

it("restore replays the archived log on top of a given backup file, and refuses a restore point earlier than that backup", async () => {
  const path = join(target, backups()[0] ?? "");
  for (const words of [
    ["--to-time", "2001-01-01T00:00:00Z"],
    ["--to-index", "1"],
  ]) {
    expect((await restoredFrom(path, "named", ...words)).errors).toContain("was taken after that");
    expect(existsSync(join(folder, "named"))).toBe(false);
  }
  const late = await restoredFrom(path, "named", "--to-time", "2999-01-01T00:00:00Z");
  const [, index = ""] = /use --to-index (\d+) to restore/.exec(late.errors) ?? [];
  expect((await restoredFrom(path, "named", "--to-index", index)).errors).toBe("");
  expect(await valueIn("named")).toBe("4");
});

it("restore requires --from-cluster if the folder holds backups of several clusters, and restores the chosen cluster", async () => {
  const [own = ""] = backups();
  const [, cluster = ""] = own.split("-");
  const older = [
    join(target, "ferrite-00000000-20010101T000000Z-9.backup"),
    join(target, "ferrite-ffffffff-20020101T000000Z-9.backup"),
  ];
  for (const path of older) writeFileSync(path, "");
  expect((await restored("chosen")).errors).toMatch(
    new RegExp(
      `3 clusters: choose one with --from-cluster ${cluster} .* or ffffffff .last backup ` +
        "2002-01-01T.* or 00000000",
    ),
  );
  const from = async (id: string, path = target): Promise<string> =>
    (await restoredFrom(path, "chosen", "--from-cluster", id)).errors;
  expect(await from("0F8FAD5B-D9CB-469F-A165-70867728950E")).toContain(
    "no backup of cluster 0f8fad5b: choose",
  );
  expect(await from("shop")).toContain("must be the id of a cluster");
  expect(await from(cluster, join(target, own))).toContain("needs a folder");
  expect(await from(cluster)).toBe("");
  expect(await valueIn("chosen")).toBe("4");
  for (const path of older) rmSync(path);
});

/** Writes more than the node's log cache and several of its log files hold, and takes a snapshot. */
async function outgrowLogCache(): Promise<void> {
  const value = "v".repeat(64 * 1024);
  for (let count = 0; count < 96; count++) await askNode(node.port, ["SET", "large", value]);
  await askNode(node.port, ["SAVE"]);
}

it("a restarted archiver catches up from the node's disk, without a gap or a new backup", async () => {
  await outgrowLogCache();
  const again = archive();
  await archived();
  expect(await again.stop()).toBe(0);
  expect(again.world.output + again.world.errors).toBe("");
});

it("the archiver takes a new backup when the node has discarded Raft log entries that are not archived yet", async () => {
  await outgrowLogCache();
  // The node keeps the log only for the archiver that has reported last.
  const own = target;
  target = join(folder, "other");
  const other = archive();
  await vi.waitFor(() => expect(other.world.output).toContain("keys and 1 users"), SOON);
  expect(await other.stop()).toBe(0);
  target = own;
  await vi.waitFor(() => expect(logFiles()).toBeLessThan(4), SOON);
  await askNode(node.port, ["SET", "a", "5"]);
  const third = archive();
  await vi.waitFor(() => expect(third.world.output).toContain("keys and 1 users"), SOON);
  expect(third.world.errors).toContain("the node no longer has the log after index");
  expect(await third.stop()).toBe(0);
  expect((await restored("after")).errors).toBe("");
  expect(await valueIn("after")).toBe("5");
  expect((await restored("before", "--to-time", moment)).errors).toBe("");
  expect(await valueIn("before")).toBe("2");
});

it("when --keep deletes an old backup, the archiver also deletes the archived log files that belong to that backup", async () => {
  const before = parts();
  const fourth = archive("--every", "1h", "--keep", "1");
  await vi.waitFor(() => expect(fourth.world.output).toContain("removed ferrite-"), SOON);
  expect(await fourth.stop()).toBe(0);
  expect(parts().filter((name) => before.includes(name))).toEqual([]);
  expect((await restored("last")).errors).toBe("");
});

it("a restarted archiver archives the writes that it missed, even if it begins by taking a backup", async () => {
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
  ["a scheduled", ["--every", "1h"], 1],
])(
  "the archiver keeps copying the Raft log while it stores %s backup, so a slow backup leaves no gap in the log",
  async (name, words, existingBackups) => {
    if (existingBackups === 0) target = join(folder, "slow");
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
    expect(backups()).toHaveLength(existingBackups + 1);
    expect((await restored(name, "--to-index", String(index))).errors).toBe("");
    expect(await valueIn(name)).toBe(name);
  },
);

describe("an archive whose encryption key changes", () => {
  const keyFile = (name: string): string[] => ["--key-file", join(folder, `${name}.key`)];
  /** For each key, the index of a write made while the archiver was stopped to switch to that key. */
  const indexes = new Map<string, string>();
  const warnings: string[] = [];

  async function archiveWith(key: string): Promise<void> {
    writeFileSync(join(folder, `${key}.key`), `the ${key} key`, { mode: 0o600 });
    await askNode(node.port, ["SET", "a", `before ${key}`]);
    indexes.set(key, String(await appliedIndex()));
    await askNode(node.port, ["SET", "a", key]);
    const running = archive(...keyFile(key));
    await archived();
    expect(await running.stop()).toBe(0);
    warnings.push(running.world.errors);
  }

  beforeAll(async () => {
    vi.restoreAllMocks();
    target = join(folder, "keys");
    expect(await run(["backup", `${target}/`, "--port", node.port], new FakeWorld())).toBe(0);
    await archiveWith("old");
    await archiveWith("new");
  });

  it("can be restored with only the newest key", async () => {
    expect((await restored("new", ...keyFile("new"))).errors).toBe("");
    expect(await valueIn("new")).toBe("new");
    for (const text of warnings) expect(text).toContain("is not encrypted with this key");
  });

  it("restores from an unencrypted backup and a later encrypted log only with --allow-plaintext", async () => {
    const words = ["--to-index", indexes.get("old") ?? "", ...keyFile("old")];
    expect((await restored("plain", ...words)).errors).toContain(".backup is not encrypted");
    expect((await restored("plain", ...words, "--allow-plaintext")).errors).toBe("");
    expect(await valueIn("plain")).toBe("before old");
  });

  it("needs both keys to restore a point after the last backup with the old key and before the first with the new key", async () => {
    const words = ["--to-index", indexes.get("new") ?? "", ...keyFile("old")];
    expect((await restored("both", ...words)).errors).toContain(
      ".part was encrypted with another key",
    );
    expect((await restored("both", ...words, ...keyFile("new"))).errors).toBe("");
    expect(await valueIn("both")).toBe("before new");
  });

  it("makes restore prompt for each of the two keys on a terminal", async () => {
    const world = new FakeWorld();
    world.typed = ["the old key", "the new key"];
    const nodeFlags = ["--dir", join(folder, "typed"), "--node-name", "n1"];
    await run(["restore", target, ...nodeFlags, "--to-index", indexes.get("new") ?? ""], world);
    expect(world.prompts).toHaveLength(2);
    expect(await valueIn("typed")).toBe("before new");
  });

  it("gets a new backup when the archiver cannot read the last backup", async () => {
    writeFileSync(join(target, backups().toSorted().at(-1) ?? ""), "");
    await archiveWith("new");
    expect(warnings.at(-1)).toContain("is not a Ferrite backup: taking a new backup");
    expect((await restored("unread", ...keyFile("new"))).errors).toBe("");
  });
});
