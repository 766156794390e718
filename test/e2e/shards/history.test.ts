/** The archive, history and undo of an encrypted cluster with cold values, which gets shards and moves slots while it is archived. */
import { spawn, type ChildProcess } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { tmpdir } from "node:os";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { CHILD_ENVIRONMENT } from "../../child-environment.ts";
import { FERRITE, pause, until } from "../harness/cluster.ts";
import { runProgram } from "../harness/program.ts";
import { ShardedCluster } from "../harness/sharded-cluster.ts";

const KEYS = Array.from({ length: 90 }, (_, at) => `key:${at}`);
const valueOf = (key: string): string => key.padEnd(2000, ".");

let cluster: ShardedCluster;
let archiver: ChildProcess;
let archiverOutput = "";
let directory: string;
let folder: string;
const times: Record<string, string> = {};

const key = (): string[] => ["--key-file", join(directory, "backup.key")];
const node = (): string[] => ["--port", String(cluster.shards[0].nodes[0].port)];
const run = (...words: readonly string[]) =>
  runProgram(process.execPath, [FERRITE, ...words], { directory });
const past = (...words: readonly string[]) =>
  run(...words, "--archive", folder, ...key(), ...node());
const valuesIn = (of: ShardedCluster) =>
  Array.fromAsync(KEYS.values().map((name) => of.call("GET", name)));

async function mark(name: string): Promise<void> {
  await pause(20);
  times[name] = new Date().toISOString();
  await pause(20);
}

function startArchiver(...more: readonly string[]): void {
  const words = [FERRITE, "backup", folder, "--archive", "1s", ...key(), ...node(), ...more];
  archiver = spawn(process.execPath, words, { env: CHILD_ENVIRONMENT });
  archiverOutput = "";
  for (const stream of [archiver.stdout!, archiver.stderr!])
    stream.on("data", (bytes: Buffer) => (archiverOutput += bytes.toString()));
}

async function stopArchiver(): Promise<void> {
  archiver.kill("SIGTERM");
  expect((await once(archiver, "exit"))[0], archiverOutput).toBe(0);
}

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "ferrite-history-"));
  writeFileSync(join(directory, "at-rest.key"), randomBytes(32).toString("base64"), {
    mode: 0o600,
  });
  const settings = {
    maxdisk: "1gb",
    maxmemory: "256mb",
    "debug-spill-bytes": "1000",
    "at-rest-encryption": "yes",
    "at-rest-key-file": join(directory, "at-rest.key"),
  };
  cluster = await ShardedCluster.start({ settings });
  folder = join(directory, "archive/");
  writeFileSync(join(directory, "backup.key"), "the key of the archive", { mode: 0o600 });
  for (const name of KEYS) await cluster.call("SET", name, valueOf(name));
  startArchiver();
  await until("the first backup is taken", () => archiverOutput.includes("shard-1.backup"));
  await mark("intact");
  for (const name of KEYS.slice(0, 60)) await cluster.call("APPEND", name, "damage");
  await mark("damaged");
  await cluster.addShard();
  await cluster.rebalance();
  await cluster.call("SET", KEYS[0], "later");
  await mark("moved");
  await pause(1000);
  await stopArchiver();
  expect(archiverOutput).not.toContain("ferrite:");
});
afterAll(async () => {
  archiver?.kill("SIGKILL");
  await cluster?.close();
  rmSync(directory, { recursive: true });
});

it("a restore to one time gives every shard its keys of that time, also a shard that no backup has", async () => {
  expect(readdirSync(folder).filter((name) => name.endsWith(".backup"))).toHaveLength(2);
  const copy = new ShardedCluster({}, cluster.certificateDirectory);
  try {
    for (let id = 0; id < 3; id++) {
      const flags = (await copy.prepareShard()).flags(0);
      const restored = await run(
        "restore",
        folder,
        "--to-time",
        times["moved"],
        "--allow-plaintext",
        ...key(),
        ...flags,
      );
      expect(restored).toMatchObject({ exitCode: 0, errorOutput: "" });
    }
    await Promise.all([0, 1, 2].map((id) => copy.startShard(id)));
    await copy.settled();
    expect(await valuesIn(copy)).toEqual(await valuesIn(cluster));
  } finally {
    await Promise.all(copy.shards.map((shard) => shard.close()));
  }
  expect((await run("backup", "verify", folder, ...key())).output).toContain("intact");
});

it("an export has each matching key once, at any time during the moves", async () => {
  const [from, to] = [times["damaged"], times["moved"]].map(Date.parse);
  for (const share of [0, 0.93, 0.97]) {
    const time = new Date(from + share * (to - from)).toISOString();
    const exported = await run(
      "export",
      "past.rdb",
      "--backup",
      folder,
      "--to-time",
      time,
      "--match",
      "key:1*",
      ...key(),
    );
    expect(exported.output, exported.errorOutput).toContain(": 11 keys");
  }
  const late = await run(
    "export",
    "past.rdb",
    "--backup",
    folder,
    "--to-time",
    "2999-01-01",
    ...key(),
  );
  expect(late.errorOutput).toContain("the archive ends before that point");
});

it("the history and an undo follow keys to the shards that they have moved to", async () => {
  const rows = JSON.parse(
    (await past("history", "--json", "--since", times["intact"])).output,
  ).requests;
  expect(rows.map(({ command }: { command: string }) => command)).toEqual([
    ...Array(60).fill("APPEND"),
    "SET",
  ]);
  expect((await past("show", KEYS[1], "--at", times["intact"], "--offline")).output).toContain(
    `"${valueOf(KEYS[1])}"`,
  );
  const owners = await Array.fromAsync(
    KEYS.slice(0, 60)
      .values()
      .map((name) => cluster.ownerOf(name)),
  );
  const moved = owners.lastIndexOf(2);
  expect((await past("undo", rows[moved].request)).output).toContain("changed 1 key: 1 restored");
  const { exitCode, output } = await past(
    "undo",
    "--since",
    times["intact"],
    "--until",
    times["damaged"],
    "--by",
    "default",
  );
  expect([exitCode, output]).toEqual([
    2,
    expect.stringContaining("58 restored, 1 already as before, 1 left alone"),
  ]);
  expect(await valuesIn(cluster)).toEqual(["later", ...KEYS.slice(1).map(valueOf)]);
});

it("without an archive, the history begins at the snapshots of restarted nodes, and says so", async () => {
  for (const shard of cluster.shards) {
    await shard.call(0, "SAVE");
    await shard.end(0, "SIGKILL");
  }
  await Promise.all([0, 1, 2].map((id) => cluster.startShard(id)));
  await cluster.settled();
  await cluster.call("DEL", KEYS[5]);
  const { exitCode, output, errorOutput } = await run(
    "history",
    "--since",
    times["intact"],
    ...node(),
  );
  expect([exitCode, errorOutput]).toEqual([
    2,
    expect.stringContaining("the nodes' logs reach no further back"),
  ]);
  const [, request] = /^(\S+) .* DEL /m.exec(output)!;
  expect((await run("undo", request, ...node())).exitCode).toBe(0);
  expect(await cluster.call("GET", KEYS[5])).toBe(valueOf(KEYS[5]));
});

it("a gap is reported, and makes an undo leave the keys of an earlier request alone", async () => {
  const { exitCode, errorOutput, output } = await past("history", "--json", "--until", "0s");
  expect([exitCode, errorOutput]).toEqual([
    2,
    expect.stringMatching(/the log of shard \d has a gap from/),
  ]);
  const set = JSON.parse(output).requests.findLast(
    ({ command }: { command: string }) => command === "SET",
  );
  const undone = await past("undo", set.request);
  expect([undone.exitCode, undone.output]).toEqual([
    2,
    expect.stringContaining("may have changed again: the log of shard"),
  ]);
});

it("--keep deletes the archived logs of all shards with the backups that they follow", async () => {
  const before = readdirSync(folder).filter((name) => name.endsWith(".part"));
  startArchiver("--every", "1h", "--keep", "1");
  await until("old files are removed", () => archiverOutput.includes("removed "));
  await stopArchiver();
  expect(readdirSync(folder).filter((name) => before.includes(name))).toEqual([]);
  expect((await run("backup", "verify", folder, ...key())).output).toContain("intact");
});
