/** Backups and exports of a node with cold values, which are values stored on disk in segment files instead of in memory. */
import { randomBytes } from "node:crypto";
import {
  copyFileSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { basename, join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { run } from "../../src/program.ts";
import { OneNode } from "../user/one-node.ts";
import { askNode } from "./ask-node.ts";
import { LOCATION, startS3 } from "./s3-fixture.ts";
import { errorXml } from "./mock-s3.ts";
import { contentsAt, filesBelow, filesWithPlaintext, TieredNode, writesOf } from "./tiered-node.ts";

const SECRET = { FERRITE_BACKUP_KEY: "one key" };
const tiered = new TieredNode();
let restoredCount = 0;

interface Report {
  readonly path: string;
  readonly segments: number;
  readonly new_segment_files: number;
  readonly removed_segments?: number;
}

beforeAll(async () => {
  await tiered.start();
  await tiered.write(writesOf("a"));
});
afterAll(() => tiered.close());

async function backUp(words: readonly string[], world = tiered.newWorld()): Promise<Report> {
  const output = await tiered.ferrite(["backup", ...words, "--port", tiered.port, "--json"], world);
  return JSON.parse(output) as Report;
}

async function restored(source: string, world = tiered.newWorld()): ReturnType<typeof contentsAt> {
  const name = `restored-${++restoredCount}`;
  await tiered.ferrite(["restore", source, "--dir", name, "--node-name", "n1"], world);
  return await tiered.contentsOf(name);
}

function filesIn(name: string, ending: string): readonly string[] {
  return filesBelow(join(tiered.folder, name)).filter((path) => path.endsWith(ending));
}

function flipByte(path: string, fromEnd: number): void {
  const bytes = readFileSync(path);
  bytes[bytes.length - fromEnd] ^= 1;
  writeFileSync(path, bytes);
}

it("a node with cold values refuses a backup request from an older CLI, which would not fetch the segment files", async () => {
  const [plain, stale] = await askNode(
    tiered.port,
    ["FERRITE.BACKUP", "BEGIN"],
    ["FERRITE.BACKUP", "BEGIN", "STALE"],
  );
  expect(JSON.stringify(plain)).toContain("use the ferrite command of version 0.3.0 or later");
  expect(stale).toEqual(plain);
});

describe("a backup to a single file", () => {
  it("contains all data, and restores exactly the segment files that its snapshot refers to", async () => {
    const { segments } = await backUp(["one.backup"]);
    expect(segments).toBeGreaterThan(2);
    expect(await tiered.ferrite(["backup", "verify", "one.backup"])).toContain("in this file");
    await tiered.ferrite(["restore", "one.backup", "--dir", "one", "--node-name", "n1"]);
    expect(filesIn("one/cold", "")).toHaveLength(segments);
    expect(filesIn("one", "").join()).not.toContain("ferrite-segments");
    expect(await tiered.contentsOf("one")).toEqual(await tiered.expected());
  });

  it("can be written to standard output and read from standard input, with encryption", async () => {
    const writing = tiered.newWorld(SECRET);
    expect(await run(["backup", "-", "--port", tiered.port], writing)).toBe(0);
    const reading = tiered.newWorld(SECRET);
    reading.piped = Buffer.concat(writing.bytes);
    expect(await restored("-", reading)).toEqual(await tiered.expected());
  });

  it.each([
    ["is corrupt", (path: string) => flipByte(path, statSync(path).size - 1000)],
    ["is truncated", (path: string) => truncateSync(path, 1000)],
    ["data after its end", (path: string) => writeFileSync(path, "x", { flag: "a" })],
  ])(
    "is refused with the error '%s' if it is corrupted outside the embedded segment files, and the failed restore leaves no file behind",
    async (text, change) => {
      change((await backUp(["bad.backup"])).path);
      expect(await tiered.failure(["backup", "verify", "bad.backup"])).toContain(text);
      expect(await tiered.failure(["restore", "bad.backup", "--dir", "bad"])).toContain(text);
      expect(filesIn("bad", "")).toEqual([]);
    },
  );
});

describe("a backup folder", () => {
  it("stores each segment file once across backups, and --keep deletes the segment files that no remaining backup needs", async () => {
    const first = await backUp(["kept/", "--keep", "2"]);
    expect(first.new_segment_files).toBe(first.segments);
    await tiered.write(writesOf("b"));
    const second = await backUp(["kept/", "--keep", "2"]);
    const atSecond = await tiered.expected();
    expect(second.new_segment_files).toBeGreaterThan(0);
    expect(second.new_segment_files).toBeLessThan(second.segments);
    expect(filesIn("kept", ".segment")).toHaveLength(first.segments + second.new_segment_files);

    await tiered.write(writesOf("b", 1));
    await backUp(["kept/", "--keep", "2"]);
    expect(await restored(second.path)).toEqual(atSecond);
    const last = await backUp(["kept/", "--keep", "1"]);
    expect(last.removed_segments).toBeGreaterThan(0);
    expect(filesIn("kept", ".segment")).toHaveLength(last.segments);
    expect(await restored("kept/")).toEqual(await tiered.expected());
  });

  it("fails verification with the name of a corrupt, replaced or missing segment file, and the next backup uploads the missing file again", async () => {
    await backUp(["harmed/"]);
    const [other, path] = filesIn("harmed", ".segment");
    const subject = `segment ${Number.parseInt(basename(path), 10)} of `;
    for (const [change, text] of [
      [() => flipByte(path, 1), `${path} is corrupt`],
      [() => copyFileSync(other, path), `${path} has other contents`],
      [() => rmSync(path), `${path} does not exist`],
    ] as const) {
      change();
      const errors = await tiered.failure(["backup", "verify", "harmed/"]);
      expect(errors).toContain(subject);
      expect(errors).toContain(text);
    }
    expect((await backUp(["harmed/"])).new_segment_files).toBe(1);
    expect(await tiered.ferrite(["backup", "verify", "harmed/"])).toContain("intact");
  });

  it("keeps segments in separate files, so one of its backup files cannot be verified on its own from standard input", async () => {
    const world = tiered.newWorld();
    world.piped = readFileSync((await backUp(["piped/"])).path);
    expect(await tiered.failure(["backup", "verify", "-"], world)).toContain("in separate files");
  });

  it("does not reuse unencrypted segment files for an encrypted backup, and fails verification if one is swapped in", async () => {
    const plain = await backUp(["keys/"]);
    const plainFiles = filesIn("keys", ".segment");
    await tiered.write([["SET", "later", "1"]]);
    const sealed = await backUp(["keys/", "--keep", "1"], tiered.newWorld(SECRET));
    expect(sealed).toMatchObject({
      new_segment_files: sealed.segments,
      removed_segments: plain.segments,
    });
    expect(await restored("keys/", tiered.newWorld(SECRET))).toEqual(await tiered.expected());

    await backUp(["forged/"]);
    const [sealedFile] = filesIn("keys", ".segment");
    expect(plainFiles).not.toContain(sealedFile);
    copyFileSync(filesIn("forged", ".segment")[0], sealedFile);
    const errors = await tiered.failure(["backup", "verify", "keys/"], tiered.newWorld(SECRET));
    expect(errors).toContain("has other contents");
  });

  it("can be restored into a node with encryption at rest without leaving plaintext on disk", async () => {
    await backUp(["sealed/"], tiered.newWorld(SECRET));
    const settings = {
      "at-rest-encryption": "yes",
      "at-rest-key": randomBytes(32).toString("base64"),
    };
    const flags = Object.entries(settings).flatMap((pair) => ["--set", pair.join("=")]);
    const words = ["restore", "sealed/", "--dir", "at-rest", "--node-name", "n1", ...flags];
    await tiered.ferrite(words, tiered.newWorld(SECRET));
    expect(filesWithPlaintext(join(tiered.folder, "at-rest"))).toEqual([]);
    expect(await tiered.contentsOf("at-rest", settings)).toEqual(await tiered.expected());
  });

  it("keeps an older backup restorable under --keep, and warns, if the file that lists that backup's segments is missing", async () => {
    const old = await backUp(["unlisted/"]);
    const atOld = await tiered.expected();
    rmSync(filesIn("unlisted", ".list")[0]);
    await tiered.write(writesOf("a", 1));
    const world = tiered.newWorld();
    expect(await run(["backup", "unlisted/", "--keep", "2", "--port", tiered.port], world)).toBe(0);
    expect(world.errors).toContain(`${old.path} has no readable list of its segments`);
    expect(await restored(old.path)).toEqual(atOld);
  });

  it("receives a self-contained backup file, which shares no segment files, if it already holds a backup with a higher log index", async () => {
    await backUp(["overtaken/"]);
    writeFileSync(filesIn("overtaken", ".list")[0], JSON.stringify({ index: 2 ** 40, files: [] }));
    await tiered.write([["SET", "later", "2"]]);
    const { path } = await backUp(["overtaken/"]);
    mkdirSync(join(tiered.folder, "alone"));
    copyFileSync(path, join(tiered.folder, "alone/one.backup"));
    expect(await restored("alone/one.backup")).toEqual(await tiered.expected());
  });
});

it("after a backup to S3 fails midway, the next backup reuses the uploaded segment files and uploads only the rest", async () => {
  const { s3 } = await startS3();
  const world = (): ReturnType<TieredNode["newWorld"]> =>
    tiered.newWorld(process.env as Record<string, string>);
  const stored = (ending: string): string[] =>
    [...s3.objects.keys()].filter((key) => key.endsWith(ending));
  await backUp(["names/"]);
  const request = new RegExp(`^PUT .*${basename(filesIn("names", ".segment")[2])}`);
  s3.fault = { request, count: 1, status: 403, body: errorXml("AccessDenied") };
  const errors = await tiered.failure(["backup", LOCATION, "--port", tiered.port], world());
  expect(errors).toContain("AccessDenied");
  expect(stored("")).toEqual(stored(".segment"));
  expect(stored(".segment")).toHaveLength(2);

  const first = await backUp([LOCATION], world());
  expect(first.new_segment_files).toBe(first.segments - 2);
  await tiered.write(writesOf("a", 2));
  const putsBefore = s3.puts.length;
  const second = await backUp([LOCATION, "--keep", "1"], world());
  // Besides the new segment files, two objects are uploaded: the list of segments and the backup file.
  expect(s3.puts.length - putsBefore).toBe(second.new_segment_files + 2);
  expect(second.new_segment_files).toBeLessThan(second.segments);
  expect(stored(".segment")).toHaveLength(second.segments);
  expect(await restored(LOCATION, world())).toEqual(await tiered.expected());
});

describe("ferrite export", () => {
  async function imported(file: string): ReturnType<typeof contentsAt> {
    const node = await OneNode.start();
    onTestFinished(() => node.stop());
    await tiered.ferrite(["import", join(tiered.folder, file), "--port", node.port]);
    return await contentsAt(node.port);
  }

  it.each(["node", "export.backup", "export/"])(
    "includes every value, in memory or on disk, when its source is '%s'",
    async (source) => {
      if (source !== "node") await backUp([source]);
      const from = source === "node" ? ["--port", tiered.port] : ["--backup", source];
      await tiered.ferrite(["export", "all.rdb", ...from]);
      expect(await imported("all.rdb")).toEqual(await tiered.expected());
    },
  );
});
