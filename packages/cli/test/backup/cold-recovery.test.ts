/** Point-in-time recovery and disaster recovery of a node with cold values (values stored on disk in segment files). */
import { randomBytes } from "node:crypto";
import { cpSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { run } from "../../src/program.ts";
import { askNode } from "./ask-node.ts";
import {
  filesBelow,
  filesWithPlaintext,
  SOON,
  TieredNode,
  valueOf,
  writesOf,
} from "./tiered-node.ts";

/** Writes whose replay must read cold values. They also delete most keys, which leaves the segment files almost empty. */
const CHANGES = [
  ["APPEND", "a:1", "more"],
  ["HSET", "a:hash", "another", "field"],
  ["COPY", "a:large", "copy"],
  ...["0", "3"].flatMap((database) => [
    ["SELECT", database],
    ...Array.from({ length: 28 }, (_, at) => ["DEL", `a:${at + 4}`]),
  ]),
];

async function infoField({ port }: TieredNode, name: string): Promise<number> {
  const [info] = await askNode(port, ["INFO", "everything"]);
  return Number(new RegExp(`^${name}:(\\d+)`, "m").exec(info as string)?.[1]);
}

/**
 * Archives the Raft log while the steps run, then restores to the index after each step. Returns the restored and the expected
 * contents.
 */
async function restoredPoints(tiered: TieredNode, steps: readonly (() => Promise<void>)[]) {
  const world = tiered.newWorld();
  const archiving = run(["backup", "kept/", "--archive", "1s", "--port", tiered.port], world);
  await vi.waitFor(() => expect(world.output).toContain("keys and 1 users"), SOON);
  const indexes: number[] = [];
  const expected = [];
  for (const step of steps) {
    await step();
    indexes.push(await infoField(tiered, "raft_applied_index"));
    expected.push(await tiered.expected());
  }
  const lastArchived = (): number => {
    const parts = filesBelow(join(tiered.folder, "kept")).filter((path) => path.endsWith(".part"));
    return Number(/(\d+)\.part$/.exec(parts.at(-1) ?? "")?.[1]);
  };
  await vi.waitFor(() => expect(lastArchived()).toBeGreaterThanOrEqual(indexes.at(-1)!), SOON);
  world.fakeProcess.emit("SIGTERM");
  // A gap in the archived log would have printed a warning, so empty error output shows that there was none.
  expect([await archiving, world.errors]).toEqual([0, ""]);

  expect(await tiered.ferrite(["backup", "verify", "kept/"])).toContain("intact");
  const restored = [];
  for (const index of indexes) {
    const nodeFlags = ["--dir", `at-${index}`, "--node-name", "n1"];
    await tiered.ferrite(["restore", "kept/", "--to-index", String(index), ...nodeFlags]);
    restored.push(await tiered.contentsOf(`at-${index}`));
  }
  return { restored, expected };
}

it("point-in-time recovery replays commands that read cold values from the backup's segment files", async () => {
  const tiered = await new TieredNode().start();
  onTestFinished(() => tiered.close());
  await tiered.write(writesOf("a"));
  const steps = [CHANGES, writesOf("a", 1)].map((writes) => () => tiered.write(writes));
  const { restored, expected } = await restoredPoints(tiered, steps);
  expect(restored).toEqual(expected);
});

it("point-in-time recovery from a backup without cold values replays a log in which values move to disk and segment files are compacted", async () => {
  const tiered = await new TieredNode().start();
  onTestFinished(() => tiered.close());
  await tiered.write([["CONFIG", "SET", "debug-spill-bytes", "0"]]);
  // The values total three times `maxmemory`, which forces most of them to disk.
  const keys = Array.from({ length: 3000 }, (_, at) => `key:${at}`);
  const fill = (): Promise<void> =>
    tiered.write(keys.map((key) => ["SET", key, valueOf(key, 4096)]));
  const compact = async (): Promise<void> => {
    const writtenBytes = (): Promise<number> => infoField(tiered, "tiering_written_bytes");
    const before = await writtenBytes();
    await tiered.write([["DEL", ...keys.filter((_, at) => at % 4 !== 0)]]);
    // After the deletion no more values need to move to disk, so another 1 MiB of disk writes shows that compaction has run.
    await vi.waitFor(
      async () => expect(await writtenBytes()).toBeGreaterThan(before + 2 ** 20),
      SOON,
    );
  };
  const { restored, expected } = await restoredPoints(tiered, [fill, compact]);
  expect(restored).toEqual(expected);
});

it("ferrite recover skips a script that reads a lost cold value through an undeclared key, and keeps the writes before and after the script", async () => {
  const tiered = await new TieredNode().start();
  onTestFinished(() => tiered.close());
  await tiered.write([["SET", "lost", valueOf("lost", 4096)]]);
  await askNode(tiered.port, ["SAVE"]);
  const script = "redis.call('INCRBY', 'n', 10) return #redis.call('GET', 'lost')";
  await tiered.write([
    ["INCR", "n"],
    ["EVAL", script, "0"],
    ["INCR", "n"],
  ]);
  await tiered.stopNode();
  for (const path of filesBelow(join(tiered.folder, "data/cold"))) rmSync(path);
  const genesis = readFileSync(join(tiered.folder, "data/genesis.json"), "utf8");
  const { clusterId } = JSON.parse(genesis) as { clusterId: string };
  const words = ["recover", "--from-survivor", "--dir", "data", "--node-name", "n1"];
  const world = tiered.newWorld();
  expect(
    await tiered.failure([...words, "--yes-i-give-up-the-other-members", clusterId], world),
  ).toContain("recovered, but");
  expect(world.output).toMatch(/^omitted +the command at \d+\.\d+/m);
  const node = await tiered.open("data", {});
  onTestFinished(() => node.stop());
  expect(await askNode(node.port, ["GET", "n"])).toEqual(["2"]);
});

describe("ferrite recover", () => {
  const settings = {
    "at-rest-encryption": "yes",
    "at-rest-key": randomBytes(32).toString("base64"),
  };
  const tiered = new TieredNode();
  const pathOf = (name: string): string => join(tiered.folder, name);
  let confirmation: readonly string[] = [];
  /** The segment files that hold the keys `old:*`. No log entry after the last snapshot reads these keys. */
  let oldFiles: readonly string[] = [];

  function words(name: string, ...more: readonly string[]): readonly string[] {
    const flags = Object.entries(settings).flatMap((pair) => ["--set", pair.join("=")]);
    return ["recover", "--from-survivor", "--dir", name, "--node-name", "n1", ...flags, ...more];
  }

  function copy(name: string): void {
    cpSync(pathOf("data"), pathOf(name), { recursive: true });
  }

  function inCopy(name: string, path: string): string {
    return path.replace(pathOf("data"), pathOf(name));
  }

  let snapshotFiles: readonly string[] = [];

  beforeAll(async () => {
    await tiered.start(settings);
    await tiered.write(writesOf("old"));
    await askNode(tiered.port, ["SAVE"]);
    oldFiles = filesBelow(pathOf("data/cold"));
    await tiered.write(writesOf("a"));
    await askNode(tiered.port, ["SAVE"]);
    snapshotFiles = filesBelow(pathOf("data/cold"));
    await tiered.write([...writesOf("b"), ["SELECT", "0"], ...CHANGES]);
    await tiered.stopNode();
    const genesis = readFileSync(pathOf("data/genesis.json"), "utf8");
    const { clusterId } = JSON.parse(genesis) as { clusterId: string };
    confirmation = ["--yes-i-give-up-the-other-members", clusterId];
  });
  afterAll(() => tiered.close());

  it("recovers all data and keeps it encrypted, recreating from the Raft log the missing or corrupt segment files written after the snapshot", async () => {
    copy("whole");
    const later = filesBelow(pathOf("data/cold")).filter((path) => !snapshotFiles.includes(path));
    expect(later.length).toBeGreaterThan(1);
    rmSync(inCopy("whole", later[0]));
    writeFileSync(inCopy("whole", later[1]), "corrupt");
    writeFileSync(`${inCopy("whole", later[1])}.1.tmp`, "unfinished");
    const state = (): unknown =>
      filesBelow(pathOf("whole/cold")).map((path) => [path, readFileSync(path, "base64")]);
    const before = state();
    expect(await tiered.failure(words("whole"))).toContain("nothing was changed");
    await tiered.ferrite(words("whole", "--find-slower-than-ms", "60000"));
    expect(state()).toEqual(before);

    expect(await tiered.ferrite(words("whole", ...confirmation))).not.toContain("corrupt");
    expect(filesBelow(pathOf("whole/before-recovery-1/cold"))).toHaveLength((before as []).length);
    expect(filesWithPlaintext(pathOf("whole"))).toEqual([]);
    expect(await tiered.contentsOf("whole", settings)).toEqual(await tiered.expected());
  });

  it("reports the unreadable keys of a corrupt segment file as lost, and recovers all other keys", async () => {
    copy("harmed");
    // Picks a segment file with more than 15 values (over 32,000 bytes), so that losing the whole file would exceed the bound
    // below.
    const path = inCopy(
      "harmed",
      oldFiles.findLast((file) => statSync(file).size > 32_000)!,
    );
    const bytes = readFileSync(path);
    bytes[bytes.length >> 1] ^= 1;
    writeFileSync(path, bytes);
    const world = tiered.newWorld();
    expect(await tiered.failure(words("harmed", ...confirmation), world)).toContain(
      "recovered, but",
    );
    const { output } = world;
    const lost = Number(/^lost +(\d+) keys/m.exec(output)?.[1]);
    // The flipped bit destroys one encrypted 16 KiB block, which holds parts of at most ten values.
    expect(lost).toBeGreaterThan(0);
    expect(lost).toBeLessThanOrEqual(10);
    const [contents, expected] = [
      await tiered.contentsOf("harmed", settings),
      await tiered.expected(),
    ];
    expect(expected).toMatchObject(contents);
    expect(Object.keys(contents)).toHaveLength(Object.keys(expected).length - lost);
    expect(/^lost keys +(.*)/m.exec(output)?.[1].split(", ")).toHaveLength(lost);
  });

  it("with --values-from replaces corrupt and missing values with copies from another surviving node's data directory", async () => {
    copy("merged");
    copy("other");
    const large = oldFiles.findLast((file) => statSync(file).size > 32_000)!;
    for (const [name, position] of [
      ["merged", 600],
      ["other", statSync(large).size - 20],
    ] as const) {
      const bytes = readFileSync(inCopy(name, large));
      bytes[position] ^= 1;
      writeFileSync(inCopy(name, large), bytes);
    }
    for (const path of snapshotFiles)
      if (path !== large) rmSync(inCopy("merged", path), { force: true });
    const from = (name: string) => words("merged", ...confirmation, "--values-from", pathOf(name));
    expect(await tiered.failure(from("absent"))).toContain("holds no node of the cluster");
    expect(await tiered.ferrite(from("other"))).not.toMatch(/^(lost|omitted)/m);
    expect(await tiered.contentsOf("merged", settings)).toEqual(await tiered.expected());
  });

  it("skips and reports the commands in the Raft log that read a value whose segment file is missing", async () => {
    copy("lacking");
    for (const path of snapshotFiles) rmSync(inCopy("lacking", path), { force: true });
    const world = tiered.newWorld();
    expect(await tiered.failure(words("lacking", ...confirmation), world)).toContain(
      "recovered, but",
    );
    expect(world.output).toMatch(/^omitted +the command at \d+\.\d+/m);
    const contents = await tiered.contentsOf("lacking", settings);
    expect(Object.keys(contents).length).toBeGreaterThan(0);
    const expected = await tiered.expected();
    const parts = world.output.matchAll(/^only a part +.* of key "(.*)" in database (\d+)$/gm);
    expect(new Set(Object.keys(contents).filter((key) => contents[key] !== expected[key]))).toEqual(
      new Set(parts.map(([, name, database]) => `${database} ${name}`)),
    );
  });
});
