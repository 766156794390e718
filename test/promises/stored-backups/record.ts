/**
 * Records backups in a given version's format.
 *
 *     node --conditions=@ferrite/source test/promises/stored-backups/record.ts FOLDER [PROGRAM]
 *
 * FOLDER is named after the commit. PROGRAM is that commit's compiled `packages/cli/dist/bin.js` (default: this
 * checkout's).
 */
import { execFileSync, spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Redis } from "ioredis";
import { CHILD_ENVIRONMENT } from "../../child-environment.ts";
import { FERRITE, until } from "../../e2e/harness/cluster.ts";
import { runProgram } from "../../e2e/harness/program.ts";
import { freeClusterPorts, LaunchedFerrite } from "../launch.ts";
import { readContents, SETTINGS_OF_CLUSTER } from "../stored-data/contents.ts";
import { liveOn, liveUntilSnapshot } from "../stored-data/life.ts";
import { RESTORED_NAME, TEST_KEY } from "./test-key.ts";

/** Parts are written every second if there is new data, so the archive is complete after this long without one. */
const STEADY_MS = 4000;

const [name = "", given = FERRITE] = process.argv.slice(2);
if (!/^[\w.-]+$/.test(name)) throw new Error("name the commit: record.ts FOLDER [PROGRAM]");
const program = resolve(given);
const target = join(import.meta.dirname, name);
mkdirSync(target, { recursive: true });
const folder = mkdtempSync(join(tmpdir(), "ferrite-record-"));
const ports = await freeClusterPorts(1);
const settings = ["port", "http-port"].map((setting, at) => [
  `--${setting}`,
  String([ports.clients[0], ports.http[0]][at]),
]);
const words = ["start", "--data-dir", "data", "--snapshot-log-bytes", "64kb", ...settings.flat()];
const ferrite = await LaunchedFerrite.start({ program, folder, words, httpPorts: ports.http });
const client = new Redis({ port: ports.clients[0] });
const environment = { FERRITE_BACKUP_KEY: TEST_KEY };
const to = ["--port", String(ports.clients[0])];
try {
  await liveUntilSnapshot(client, { port: ports.http[0] });
  await save("contents");
  await backUp("plain.backup", {});
  await backUp("sealed.backup", environment);
  await restore();
  const help = await runProgram(process.execPath, [program, "backup", "--help"]);
  if (help.output.includes("--archive")) {
    await archive();
    await save("archive");
  }
  if ((await client.config("GET", "maxdisk")).length > 0) await withColdValues();
} finally {
  client.disconnect();
  await ferrite.end("SIGTERM");
  rmSync(folder, { recursive: true, force: true });
}

async function save(file: string): Promise<void> {
  const contents = await readContents(client, SETTINGS_OF_CLUSTER);
  writeFileSync(join(target, `${file}.json`), `${JSON.stringify(contents, null, 2)}\n`);
}

async function backUp(file: string, variables: Readonly<Record<string, string>>): Promise<void> {
  const { exitCode, errorOutput } = await runProgram(
    process.execPath,
    [program, "backup", join(target, file), ...to],
    { environment: variables },
  );
  if (exitCode !== 0) throw new Error(errorOutput);
}

/** Records a restored data directory that no node has opened yet. */
async function restore(): Promise<void> {
  const { exitCode, errorOutput } = await runProgram(process.execPath, [
    program,
    "restore",
    join(target, "plain.backup"),
    "--dir",
    join(folder, "restored"),
    "--node-name",
    RESTORED_NAME,
  ]);
  if (exitCode !== 0) throw new Error(errorOutput);
  const tar = ["--owner=0", "--group=0", "--numeric-owner", "--exclude=lock", "-C", folder];
  execFileSync("tar", [...tar, "-czf", join(target, "restored.tar.gz"), "restored"]);
}

/** Records a single file with segments, and a folder in which they are separate files. */
async function withColdValues(): Promise<void> {
  await client.flushall();
  await client.call(
    "CONFIG",
    "SET",
    "maxmemory",
    "1mb",
    "maxdisk",
    "1gb",
    "debug-spill-bytes",
    "256",
  );
  const parts = Array.from({ length: 10 }, (_, at) => String(at).repeat(40));
  await client.hset("hash", ...parts);
  await client.rpush("list", ...parts);
  for (let at = 0; at < 2; at++) await client.set(`cold:${at}`, `${at} `.repeat(200));
  await save("cold");
  await backUp("cold.backup", environment);
  await backUp("cold/", environment);
}

function countParts(folderPath: string): number {
  return readdirSync(folderPath).filter((file) => file.endsWith(".part")).length;
}

/** Records a backup and the archived log that follows it. */
async function archive(): Promise<void> {
  const folderPath = join(target, "archive/");
  const child = spawn(process.execPath, [program, "backup", folderPath, "--archive", "1s", ...to], {
    env: { ...CHILD_ENVIRONMENT, ...environment },
    stdio: "inherit",
  });
  const exited = new Promise((done) => child.once("exit", done));
  const has = (ending: string) => (): boolean =>
    readdirSync(target).includes("archive") &&
    readdirSync(folderPath).some((file) => file.endsWith(ending));
  try {
    await until("there is a backup", has(".backup"));
    for (let count = 0; count < 20; count++) await client.incr("counted");
    await liveOn(client, { port: ports.http[0] });
    // Wait until no more parts appear, so that the last one has all writes.
    let parts = -1;
    while (parts !== countParts(folderPath)) {
      parts = countParts(folderPath);
      await delay(STEADY_MS);
    }
    await until("there is a part of the log", has(".part"));
  } finally {
    child.kill("SIGTERM");
    await exited;
  }
}
