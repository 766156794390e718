/** Point-in-time recovery and disaster recovery of a node with cold values. */
import { randomBytes } from "node:crypto";
import { cpSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { run } from "../../src/program.ts";
import { askNode } from "./ask-node.ts";
import { filesBelow, filesWithPlaintext, SOON, TieredNode, writesOf } from "./tiered-node.ts";

/** These read cold values when they are replayed, and leave segments almost empty, which causes compaction. */
const CHANGES = [
  ["APPEND", "a:1", "more"],
  ["HSET", "a:hash", "another", "field"],
  ["COPY", "a:large", "copy"],
  ...["0", "3"].flatMap((database) => [
    ["SELECT", database],
    ...Array.from({ length: 28 }, (_, at) => ["DEL", `a:${at + 4}`]),
  ]),
];

async function appliedIndex({ port }: TieredNode): Promise<number> {
  const [info] = await askNode(port, ["INFO", "raft"]);
  return Number(/raft_applied_index:(\d+)/.exec(JSON.stringify(info))?.[1]);
}

it.each([
  ["with", true],
  ["without", false],
])("restores any point after a backup %s cold values", async (_, hasCold) => {
  const tiered = await new TieredNode().start();
  onTestFinished(() => tiered.close());
  if (hasCold) await tiered.write(writesOf("a"));
  const world = tiered.newWorld();
  const archiving = run(["backup", "kept/", "--archive", "1s", "--port", tiered.port], world);
  await vi.waitFor(() => expect(world.output).toContain("keys and 1 users"), SOON);
  const points = [];
  for (const writes of [writesOf(hasCold ? "b" : "a"), CHANGES, writesOf("b", 1)]) {
    await tiered.write(writes);
    points.push({ index: await appliedIndex(tiered), contents: await tiered.expected() });
  }
  const lastArchived = (): number => {
    const parts = filesBelow(join(tiered.folder, "kept")).filter((path) => path.endsWith(".part"));
    return Number(/(\d+)\.part$/.exec(parts.at(-1) ?? "")?.[1]);
  };
  const end = points.at(-1)!.index;
  await vi.waitFor(() => expect(lastArchived()).toBeGreaterThanOrEqual(end), SOON);
  world.fakeProcess.emit("SIGTERM");
  expect(await archiving).toBe(0);

  expect(await tiered.ferrite(["backup", "verify", "kept/"])).toContain("intact");
  for (const { index, contents } of points) {
    const name = `at-${index}`;
    const place = ["--dir", name, "--node-name", "n1"];
    await tiered.ferrite(["restore", "kept/", "--to-index", String(index), ...place]);
    expect(await tiered.contentsOf(name)).toEqual(contents);
  }
});

describe("ferrite recover", () => {
  const settings = {
    "at-rest-encryption": "yes",
    "at-rest-key": randomBytes(32).toString("base64"),
  };
  const tiered = new TieredNode();
  const pathOf = (name: string): string => join(tiered.folder, name);
  let confirmation: readonly string[] = [];
  /** Those of the keys `old:*`, which the log after the snapshot does not read. */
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

  it("rewrites the segments under the new keys, and recreates those that the log makes", async () => {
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

  it("reports the keys of a corrupt segment as lost, and keeps its readable values", async () => {
    copy("harmed");
    // A file of this size holds more than 15 of the strings.
    const path = inCopy(
      "harmed",
      oldFiles.findLast((file) => statSync(file).size > 32_000)!,
    );
    const bytes = readFileSync(path);
    bytes[bytes.length >> 1] ^= 1;
    writeFileSync(path, bytes);
    const output = await tiered.ferrite(words("harmed", ...confirmation));
    const lost = Number(/^lost +(\d+) keys/m.exec(output)?.[1]);
    // One encrypted block of 16 KiB holds parts of up to ten values.
    expect(lost).toBeGreaterThan(0);
    expect(lost).toBeLessThanOrEqual(10);
    const [contents, expected] = [
      await tiered.contentsOf("harmed", settings),
      await tiered.expected(),
    ];
    expect(expected).toMatchObject(contents);
    expect(Object.keys(contents)).toHaveLength(Object.keys(expected).length - lost);
  });

  it("changes nothing if the log needs a value that is missing", async () => {
    copy("lacking");
    for (const path of snapshotFiles) rmSync(inCopy("lacking", path), { force: true });
    const before = filesBelow(pathOf("lacking/cold"));
    expect(await tiered.failure(words("lacking", ...confirmation))).toMatch(
      /segment \d+ is missing/,
    );
    expect(filesBelow(pathOf("lacking/cold"))).toEqual(before);
  });
});
