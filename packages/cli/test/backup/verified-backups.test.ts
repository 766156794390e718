/** Tests that a backup counts as successful only after it has been verified, and that corruption loses only the affected values. */
import { existsSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { openBackup, SnapshotCheck, writeBackup } from "@ferrite/node/backup";
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { FolderStore } from "../../src/backup/backup-store.ts";
import { Losses, NAMED_KEYS_MAX, PROBLEMS_MAX } from "../../src/backup/losses.ts";
import { NodeSession } from "../../src/connection/node-session.ts";
import { run } from "../../src/program.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";
import { OneNode } from "../user/one-node.ts";
import { askNode } from "./ask-node.ts";
import { LOCATION, startS3 } from "./s3-fixture.ts";
import { errorXml } from "./mock-s3.ts";
import { contentsAt, filesBelow, SOON, TieredNode, valueOf, writesOf } from "./tiered-node.ts";

type Contents = Readonly<Record<string, string>>;
type Variables = Readonly<Record<string, string>>;

const SECRET = { FERRITE_BACKUP_KEY: "one key" };
/** The maximum number of test values (2000-byte strings and small collections) that one corrupt 16 KiB block can affect. */
const VALUES_PER_BLOCK = 14;
let tiered: TieredNode;
let counter = 0;

async function startNode(): Promise<void> {
  tiered = await new TieredNode().start();
  await tiered.write(writesOf("a"));
}

afterEach(() => vi.restoreAllMocks());

/** Takes a backup after a write, so that each backup has its own log index and file name. */
async function backUp(words: readonly string[], variables: Variables = {}) {
  await tiered.write([["SET", "counter", String(++counter)]]);
  const world = tiered.newWorld(variables);
  const status = await run(["backup", ...words, "--port", tiered.port, "--json"], world);
  const report = JSON.parse(world.output || "{}") as Readonly<Record<string, unknown>>;
  return { status, errors: world.errors, report };
}

function filesIn(name: string, ending = ""): readonly string[] {
  return filesBelow(join(tiered.folder, name)).filter((path) => path.endsWith(ending));
}

function overwrite(path: string, at: number, change: (bytes: Buffer) => unknown): void {
  const bytes = readFileSync(path);
  change(bytes.subarray(at));
  writeFileSync(path, bytes);
}

const flipBit = (bytes: Buffer): number => (bytes[0] ^= 1);

/** Returns the lost keys named in the error output, each as "<database> <key>", the format that `contentsAt` uses. A lost range follows it. */
function lostKeysIn(errors: string): string[] {
  const matches = errors.matchAll(/lost (?:(.*) of )?key "(.*)" in database (\d+)/g);
  return Array.from(
    matches,
    ([, range, name, database]) => `${database} ${name}${range ? `: ${range}` : ""}`,
  ).toSorted();
}

async function expectedWithout(lost: readonly string[]): Promise<Contents> {
  const entries = Object.entries(await tiered.expected());
  return Object.fromEntries(entries.filter(([key]) => !lost.includes(key)));
}

async function imported(file: string): Promise<Contents> {
  const node = await OneNode.start();
  onTestFinished(() => node.stop());
  await tiered.ferrite(["import", join(tiered.folder, file), "--port", node.port]);
  return await contentsAt(node.port);
}

/**
 * Checks that verify, restore and export report the same lost keys, and that restore and export keep all other keys. Returns the
 * lost keys.
 */
async function salvage(source: string, variables: Variables = {}): Promise<readonly string[]> {
  const name = `restored-${++counter}`;
  const outcomes = [];
  for (const words of [
    ["backup", "verify", source],
    ["restore", source, "--dir", name, "--node-name", "n1"],
    ["export", `${name}.rdb`, "--backup", source],
  ]) {
    const world = tiered.newWorld(variables);
    outcomes.push({ status: await run(words, world), lost: lostKeysIn(world.errors) });
  }
  const [{ lost }] = outcomes;
  const outcome = { status: Math.min(1, lost.length), lost };
  expect(outcomes).toEqual([outcome, outcome, outcome]);
  expect(await tiered.contentsOf(name)).toEqual(await expectedWithout(lost));
  expect(await imported(`${name}.rdb`)).toEqual(await expectedWithout(lost));
  return lost;
}

/** Returns a function that counts the `FERRITE.BACKUP STORED` commands, with which the CLI reports a successful backup to the node. */
function watchReports(): () => number {
  const spy = vi.spyOn(NodeSession.prototype, "askOne");
  return () => spy.mock.calls.filter((words) => words[1] === "STORED").length;
}

describe("when the node's own data is intact", () => {
  beforeAll(startNode);
  afterAll(() => tiered.close());

  it.each([
    ["empty", (path: string) => truncateSync(path, 0)],
    ["truncated", (path: string) => truncateSync(path, statSync(path).size - 1)],
    ["corrupt", (path: string) => overwrite(path, -30, flipBit)],
    ["corrupt in its header", (path: string) => overwrite(path, 20, flipBit)],
  ])("the next backup replaces a stored segment file that is %s", async (name, change) => {
    await backUp([`${name}/`, "--keep", "1"], SECRET);
    change(filesIn(name, ".segment")[0]);
    const { status, report } = await backUp([`${name}/`, "--keep", "1"], SECRET);
    expect([status, report["new_segment_files"]]).toEqual([0, 1]);
    expect(filesIn(name, ".backup")).toEqual([report["path"]]);
    await tiered.ferrite(["backup", "verify", `${name}/`], tiered.newWorld(SECRET));
  });

  it("a segment that an S3 lifecycle rule has moved to archival storage is uploaded again", async () => {
    const { s3 } = await startS3();
    const variables = process.env as Variables;
    await backUp([LOCATION], variables);
    s3.archived.add([...s3.objects.keys()].find((key) => key.endsWith(".segment"))!);
    const restore = ["restore", LOCATION, "--dir", "archived"];
    expect(await tiered.failure(restore, tiered.newWorld(variables))).toContain("has archived");
    expect(filesIn("archived")).toEqual([]);
    const { status, report } = await backUp([LOCATION, "--keep", "1"], variables);
    expect([status, report["new_segment_files"], s3.archived.size]).toEqual([0, 1, 0]);
    expect(await salvage(LOCATION, variables)).toEqual([]);
  });

  it.each([
    ["corrupt", 200, "something else entirely"],
    ["unreadable", 403, errorXml("AccessDenied")],
  ])(
    "a new backup in S3 that turns out to be %s when it is read back is deleted, and the older backup is kept",
    async (_, status, body) => {
      const { s3 } = await startS3();
      const variables = process.env as Variables;
      const backups = (): string[] =>
        [...s3.objects.keys()].filter((key) => key.endsWith(".backup"));
      await backUp([LOCATION], variables);
      const before = backups();
      const reports = watchReports();
      s3.fault = { request: /^GET .*\.backup\?/, count: 1, status, body };
      const failed = await backUp([LOCATION, "--keep", "1"], variables);
      expect(failed.errors).toContain("the new backup cannot be read back");
      expect([failed.status, reports(), backups()]).toEqual([1, 0, before]);
    },
  );

  it.each([
    ["lying/", ".backup."],
    ["lying/", ".segment."],
    ["lying/named.backup", ".backup."],
  ])(
    "a backup to %s fails and leaves the previous backup intact if the disk corrupts the new %s file",
    async (target, kind) => {
      rmSync(join(tiered.folder, "lying"), { recursive: true, force: true });
      const path = (await backUp([target])).report["path"] as string;
      const before = readFileSync(path);
      await tiered.write(writesOf("a", counter));
      const reports = watchReports();
      const spy = vi.spyOn(FolderStore.prototype, "read");
      spy.mockImplementation(function (this: FolderStore, name) {
        if (name.includes(kind) && name.endsWith(".partial"))
          overwrite(this.pathOf(name), -30, flipBit);
        return Readable.from([
          readFileSync(this.pathOf(name)),
        ]).iterator() as AsyncGenerator<Buffer>;
      });
      const failed = await backUp(target.endsWith("/") ? [target, "--keep", "1"] : [target]);
      expect(failed.errors).toContain("is corrupt");
      expect([failed.status, reports()]).toEqual([1, 0]);
      expect([...filesIn("lying", ".backup"), ...filesIn("lying", ".partial")]).toEqual([path]);
      expect(readFileSync(path).equals(before)).toBe(true);
    },
  );

  it("no backup is stored if the snapshot cannot be loaded", async () => {
    const { report } = await backUp(["unloadable/"]);
    const reports = watchReports();
    // oxlint-disable-next-line typescript/unbound-method -- it is called with its object below
    const { write } = SnapshotCheck.prototype;
    vi.spyOn(SnapshotCheck.prototype, "write").mockImplementation(function (
      this: SnapshotCheck,
      piece,
    ) {
      write.call(this, piece.subarray(0, -1));
    });
    const failed = await backUp(["unloadable/", "--keep", "1"]);
    expect(failed.errors).toMatch(/^ferrite: the snapshot of n1 cannot be loaded.*\n?$/);
    expect([failed.status, reports()]).toEqual([1, 0]);
    expect(filesIn("unloadable", ".backup")).toEqual([report["path"]]);
  });

  it("verify, export and restore print a one-line error for a backup whose snapshot cannot be loaded", async () => {
    const path = (await backUp(["invalid/"])).report["path"] as string;
    const backup = await openBackup(path, Readable.from([readFileSync(path)]));
    const pieces = Readable.from([
      (await buffer(backup.body(null))).fill(0, backup.header.sizeBytes - 1),
    ]);
    writeFileSync(path, await buffer(writeBackup(backup.header, { pieces, secret: null })));
    for (const words of [
      ["backup", "verify", path],
      ["export", "invalid.rdb", "--backup", path],
      ["restore", path, "--dir", "invalid-data"],
    ]) {
      expect(await tiered.failure(words)).toMatch(/^ferrite: .*snapshot cannot be read.*\n?$/);
    }
    expect(existsSync(join(tiered.folder, "invalid.rdb"))).toBe(false);
  });

  it("a backup is verified and counts as a success although no memory is free", async () => {
    await backUp(["small/"]);
    const reports = watchReports();
    vi.spyOn(process.memoryUsage, "rss").mockReturnValue(Number.MAX_SAFE_INTEGER);
    const { status } = await backUp(["small/", "--keep", "1"]);
    expect([status, reports(), filesIn("small", ".backup").length]).toEqual([0, 1, 1]);
  });

  it("--keep retains the new backup even if another backup's file name has a timestamp in the future", async () => {
    const path = (await backUp(["clock/"])).report["path"] as string;
    writeFileSync(join(path, "..", basename(path).replace(/-\d{8}T/, "-29990101T")), "");
    const { report } = await backUp(["clock/", "--keep", "1"]);
    expect(filesIn("clock", ".backup")).toContain(report["path"]);
  });

  it.each([
    ["plain/", {}],
    ["sealed/", SECRET],
    ["sealed.backup", SECRET],
  ])(
    "a flipped bit in the backup %s loses no more values than fit in one 16 KiB block",
    async (target, variables) => {
      const { report } = await backUp([target], variables);
      const path = target.endsWith("/")
        ? filesIn(target, ".segment").at(-1)!
        : (report["path"] as string);
      overwrite(path, -20_000, flipBit);
      const lost = await salvage(target, variables);
      expect(lost.length).toBeGreaterThan(0);
      expect(lost.length).toBeLessThanOrEqual(VALUES_PER_BLOCK);
    },
  );

  it("a segment file missing from a backup loses no more keys than one segment holds", async () => {
    await backUp(["lacking/"]);
    rmSync(filesIn("lacking", ".segment").at(-1)!);
    const lost = await salvage("lacking/");
    expect(lost.length).toBeGreaterThan(0);
    expect(lost.length).toBeLessThanOrEqual(33);
  });

  it("a backup taken right after FLUSHDB ASYNC, while the flushed keys may still be in memory, passes verification", async () => {
    const sets = Array.from({ length: 20_000 }, (_, at) => [`flushed:${at}`, "1"]).flat();
    await tiered.write([
      ["SELECT", "5"],
      ["MSET", ...sets],
      ["FLUSHDB", "ASYNC"],
    ]);
    await backUp(["flushed.backup"]);
    await tiered.ferrite(["backup", "verify", "flushed.backup"]);
  });
});

describe("when one value is corrupt on the node's disk", () => {
  const TARGETS = ["fresh/", "one.backup"];

  function loseValue(key: string, value: string): void {
    const path = filesIn("data/cold").find((each) => readFileSync(each).includes(value));
    expect(path, key).toBeDefined();
    overwrite(path!, readFileSync(path!).indexOf(value) + 100, flipBit);
  }

  beforeAll(async () => {
    await startNode();
    await backUp(["older/"]);
    await backUp(["older/"]);
    await askNode(tiered.port, ["SAVE"]);
    await vi.waitFor(() => loseValue("a:3", valueOf("a 0 3 0", 2003)), SOON);
  });
  afterAll(() => tiered.close());

  it("a backup loses nothing if its folder already holds an intact copy of that value's segment file", async () => {
    expect((await backUp(["older/"])).status).toBe(0);
    expect(await salvage("older/")).toEqual([]);
  });

  it("a backup loses nothing if the node's copy and the folder's copy of the segment file are corrupt in different places", async () => {
    const [withValue] = filesIn("data/cold").filter((path) =>
      readFileSync(path).includes(valueOf("a 0 4 0", 2004)),
    );
    const id = basename(withValue).split("-")[1];
    overwrite(
      filesIn("older", ".segment").find((path) => basename(path).startsWith(id))!,
      -30,
      flipBit,
    );
    const { status, report } = await backUp(["older/"]);
    expect([status, report["new_segment_files"]]).toEqual([0, 1]);
    expect(await salvage("older/")).toEqual([]);
  });

  it.each(TARGETS)(
    "a backup to %s reports that value's key as lost, saves all other keys and exits with code 1",
    async (target) => {
      const reports = watchReports();
      const { status, errors, report } = await backUp([target]);
      expect([status, lostKeysIn(errors), report["lost_keys"], reports()]).toEqual([
        1,
        ["0 a:3"],
        1,
        0,
      ]);
      expect(await salvage(target)).toEqual(["0 a:3"]);
    },
  );

  it("a backup with a lost key prunes no older backup", async () => {
    expect((await backUp(["fresh/", "--keep", "1"])).status).toBe(1);
    expect(filesIn("fresh", ".backup")).toHaveLength(2);
  });

  it("a segment in S3 archival storage is not replaced with the node's partly corrupt copy", async () => {
    const { s3 } = await startS3();
    const variables = process.env as Variables;
    await backUp([LOCATION], variables);
    const segments = [...s3.objects.keys()].filter((key) => key.endsWith(".segment"));
    for (const key of segments) s3.archived.add(key);
    expect(lostKeysIn((await backUp([LOCATION], variables)).errors)).toEqual(["0 a:3"]);
    expect(s3.archived.size).toBeGreaterThan(0);
    expect(await salvage(LOCATION, variables)).toEqual(["0 a:3"]);
  });

  it("an export reports that value's key as lost and saves all other keys", async () => {
    const errors = await tiered.failure(["export", "lost.rdb", "--port", tiered.port]);
    expect(lostKeysIn(errors)).toEqual(["0 a:3"]);
    expect(await imported("lost.rdb")).toEqual(await expectedWithout(["0 a:3"]));
  });

  it("backups and exports succeed again once that value's key is deleted", async () => {
    await tiered.write([["DEL", "a:3"]]);
    for (const target of TARGETS) {
      expect(await backUp([target])).toMatchObject({ status: 0, errors: "" });
      expect(await salvage(target)).toEqual([]);
    }
    await tiered.ferrite(["export", "deleted.rdb", "--port", tiered.port]);
    expect(await imported("deleted.rdb")).toEqual(await tiered.expected());
  });

  it("a list that is corrupt in several pages loses only their elements, and counts as one key", async () => {
    for (const at of [0, 11]) loseValue("a:queue", valueOf(valueOf(`a queue ${at}`, 40), 6000));
    const lost = lostKeysIn(await tiered.failure(["export", "pages.rdb", "--port", tiered.port]));
    const ranges = lost.map((text) => /^0 a:queue: elements? (\d+)(?: to (\d+))?$/.exec(text)!);
    const ranks = Array.from({ length: 12 }, (_, at) => at).filter((rank) =>
      ranges.some(([, first, last = first]) => rank >= Number(first) && rank <= Number(last)),
    );
    expect([ranks[0], ranks.at(-1), ranks.length <= 4]).toEqual([0, 11, true]);
    await tiered.writeToReference([
      ...ranks.map((rank) => ["LSET", "a:queue", `${rank}`, "lost"]),
      ["LREM", "a:queue", "0", "lost"],
    ]);
    expect(await imported("pages.rdb")).toEqual(await tiered.expected());
    for (const target of ["pages/", "pages.backup"]) {
      const { errors, report } = await backUp([target]);
      expect([lostKeysIn(errors), report["lost_keys"]]).toEqual([lost, 1]);
      expect(await salvage(target)).toEqual(lost);
    }
  });
});

describe("when a value is corrupt in a backup that is followed by an archived Raft log", () => {
  beforeAll(startNode);
  afterAll(() => tiered.close());

  /**
   * Takes a backup with the key "large" and archives `request` in the log after it. Then corrupts the backup's segment file for
   * "large".
   */
  async function archive(folder: string, request: readonly string[]): Promise<void> {
    await tiered.write([["SET", "large", valueOf(folder, 200_000)]]);
    const world = tiered.newWorld();
    const archiving = run(
      ["backup", `${folder}/`, "--archive", "1s", "--port", tiered.port],
      world,
    );
    await vi.waitFor(() => expect(world.output).toContain("keys and 1 users"), SOON);
    const largest = filesIn(folder, ".segment").find((path) => statSync(path).size > 100_000)!;
    await tiered.write([request]);
    const [info] = await askNode(tiered.port, ["INFO", "everything"]);
    const index = Number(/^raft_applied_index:(\d+)/m.exec(info as string)?.[1]);
    const lastArchived = (): number =>
      Number(/(\d+)\.part$/.exec(filesIn(folder, ".part").at(-1) ?? "")?.[1]);
    await vi.waitFor(() => expect(lastArchived()).toBeGreaterThanOrEqual(index), SOON);
    world.fakeProcess.emit("SIGTERM");
    expect(await archiving).toBe(0);
    overwrite(largest, -30, flipBit);
  }

  it("verify and restore succeed if the archived log deletes that value's key", async () => {
    await archive("deleted", ["DEL", "large"]);
    await tiered.ferrite(["backup", "verify", "deleted/"]);
    await tiered.ferrite(["restore", "deleted/", "--dir", "without", "--node-name", "n1"]);
    expect(await tiered.contentsOf("without")).toEqual(await tiered.expected());
  });

  it("a restore fails at the log entry that reads the value, and the --to-index that it suggests restores all other keys", async () => {
    await archive("appended", ["APPEND", "large", "x"]);
    const words = ["restore", "appended/", "--dir", "before", "--node-name", "n1"];
    const index = /use --to-index (\d+)/.exec(await tiered.failure(words))![1];
    expect(lostKeysIn(await tiered.failure([...words, "--to-index", index]))).toEqual(["0 large"]);
    expect(await tiered.contentsOf("before")).toEqual(await expectedWithout(["0 large"]));
  });
});

it("the report of lost keys lists a limited number of names and reasons, and says how many more keys were lost", () => {
  const losses = new Losses();
  for (let at = 0; at < NAMED_KEYS_MAX + 2; at++) {
    losses.onLost({ database: 0, name: Buffer.from(`key:${at}`) });
    losses.onProblem(`reason ${at}`);
  }
  const world = new FakeWorld();
  expect(losses.report(world, "the rest is saved")).toBe(1);
  expect(lostKeysIn(world.errors)).toHaveLength(NAMED_KEYS_MAX);
  expect(world.errors.match(/reason/g)).toHaveLength(PROBLEMS_MAX);
  expect(world.errors).toContain("2 more losses");
});
