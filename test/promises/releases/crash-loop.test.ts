/**
 * Release 0.1.0 does not limit the work of a request, so its Raft log can hold a command that hangs a node after every restart.
 * Safe mode pauses before that command, so that an operator can skip it.
 */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, it } from "vitest";
import { REPLY_AGE_MS_MAX } from "../../../packages/node/src/cluster/replica/safe-mode/safe-mode.ts";
import { FERRITE, pause, TestCluster, until } from "../../e2e/harness/cluster.ts";
import { runProgram, type ProgramResult } from "../../e2e/harness/program.ts";
import { releasedProgram } from "./released-program.ts";

const MEMBERS = 300_000;
const MEMBERS_PER_COMMAND = 1000;
/** A command that has run for this long is taken to be the command that hangs. */
const HANG_MS = 2000;
const TIMEOUT_MS = 600_000;

let cluster: TestCluster;
afterEach(() => cluster?.close());

function ferrite(...words: string[]): Promise<ProgramResult> {
  return runProgram(process.execPath, [FERRITE, ...words], { directory: cluster.directory });
}

function operate(index: number, action: string, position: string): Promise<ProgramResult> {
  return ferrite("safe-mode", action, position, "--dir", cluster.nodes[index].dataDir);
}

async function readyz(index: number): Promise<string> {
  const url = `http://127.0.0.1:${cluster.nodes[index].httpPort}/readyz`;
  return await fetch(url, { signal: AbortSignal.timeout(HANG_MS) }).then(
    (response) => response.text(),
    (error: Error) => error.name,
  );
}

/**
 * Starts a cluster of release 0.1.0, sends it a command that hangs, and kills the nodes. From their next start on, the nodes run
 * the current version.
 */
async function hangOldRelease(nodes: number): Promise<void> {
  let program = releasedProgram("3a89860");
  cluster = await TestCluster.start({ nodes, programOf: () => program });
  await until("level 9", async () => (await cluster.status(0)).get("feature_level") === 9);
  const leader = await cluster.leader();
  const client = await cluster.client(leader);
  expect(await client.call("ACL", "SETUSER", "reports", "on", ">secret", "~*", "+@all")).toBe("OK");
  expect(await client.call("AUTH", "reports", "secret")).toBe("OK");
  for (let first = 0; first < MEMBERS; first += MEMBERS_PER_COMMAND) {
    const pairs = Array.from({ length: MEMBERS_PER_COMMAND }, (_, at) => [
      `${first + at}`,
      `player:${first + at}`,
    ]);
    expect(await client.call("ZADD", "scores", ...pairs.flat())).toBe(MEMBERS_PER_COMMAND);
  }
  const replies = client.pipeline([
    ...Array.from({ length: 200 }, () => ["INCR", "counter"]),
    ["ZUNIONSTORE", "total", "2000", ...Array.from({ length: 2000 }, () => "scores")],
  ]);
  const settled = Promise.allSettled(replies);
  await until("the leader hangs", async () => (await readyz(leader)) === "TimeoutError");
  await cluster.endAll();
  await settled;
  program = FERRITE;
}

/** Restarts the node if it hangs in a command, as a liveness probe would. Returns whether it did. */
async function restartIfHung(index: number): Promise<boolean> {
  if ((await readyz(index)) !== "TimeoutError") return false;
  const file = join(cluster.nodes[index].dataDir, "apply-progress.json");
  const before = readFileSync(file, "utf8");
  await pause(HANG_MS);
  if (before.includes('"running":null') || readFileSync(file, "utf8") !== before) return false;
  await cluster.end(index, "SIGKILL");
  cluster.spawn(index);
  return true;
}

/**
 * Restarts hung nodes until all nodes respond and a quorum is in safe mode. Returns one node in safe mode, its number of restarts,
 * and the log position of the hanging command.
 */
async function reachSafeMode(): Promise<{ held: number; position: string; kills: number }> {
  const kills = cluster.nodes.map(() => 0);
  let texts: string[] = [];
  await until("safe mode", async () => {
    texts = await Promise.all(
      cluster.nodes.map(async ({ index }) => {
        if (await restartIfHung(index)) kills[index]++;
        return await readyz(index);
      }),
    );
    const held = texts.filter((text) => text.includes("safe mode"));
    return held.length > texts.length / 2 && texts.every((text) => !text.endsWith("Error"));
  });
  const held = texts.findIndex((text) => text.includes("safe mode"));
  expect(texts[held]).toMatch(/ZUNIONSTORE of user reports, log index \d+/);
  return { held, position: /\d+\.\d+/.exec(texts[held])![0], kills: kills[held] };
}

async function expectAllWrites(): Promise<void> {
  await Promise.all(cluster.nodes.map(({ index }) => cluster.ready(index)));
  for (const { index } of cluster.nodes) {
    expect(await cluster.call(index, "ZCARD", "scores")).toBe(MEMBERS);
    expect(await cluster.call(index, "GET", "counter")).toBe("200");
    expect(await cluster.call(index, "EXISTS", "total")).toBe(0);
    expect(await cluster.call(index, "SET", "later", "1")).toBe("OK");
  }
}

function auditLog(index: number): string {
  const directory = join(cluster.nodes[index].dataDir, "audit");
  return readdirSync(directory)
    .map((name) => readFileSync(join(directory, name), "utf8"))
    .join("");
}

function startAll(): void {
  for (const { index } of cluster.nodes) cluster.spawn(index);
}

it(
  "safe mode recovers a single node with every acknowledged write",
  { timeout: TIMEOUT_MS },
  async () => {
    await hangOldRelease(1);
    startAll();
    const { position, kills } = await reachSafeMode();
    expect(kills).toBe(2);
    await cluster.says(0, `"position":"${position}","user":"reports","command":"zunionstore"`);
    const { port, dataDir } = cluster.nodes[0];
    writeFileSync(join(cluster.directory, "node.conf"), `dir ${dataDir}\n`);
    for (const way of [
      ["--port", `${port}`],
      ["--config", "node.conf"],
    ]) {
      const { exitCode, output } = await ferrite("doctor", "--json", ...way);
      expect(output).toContain("ZUNIONSTORE of user reports");
      expect(output).toContain(`ferrite safe-mode skip ${position}`);
      expect(exitCode).toBe(1);
    }
    expect((await operate(0, "skip", "1.1")).errorOutput).toContain(`stopped at ${position}`);

    expect(await operate(0, "retry", position)).toMatchObject({ exitCode: 0 });
    await until("the retry", async () => !(await readyz(0)).includes("safe mode"));
    expect(await reachSafeMode()).toMatchObject({ position, kills: 1 });

    expect(await operate(0, "skip", position)).toMatchObject({ exitCode: 0 });
    await expectAllWrites();
    expect((await operate(0, "skip", position)).errorOutput).toContain(
      "no node is running in safe",
    );
    for (const action of ["entered", "retry-requested", "skip-requested", "skipped"]) {
      expect(auditLog(0)).toContain(`"safe-mode.${action}"`);
    }
    expect(await ferrite("audit", "verify", join(dataDir, "audit"))).toMatchObject({ exitCode: 0 });
    expect(auditLog(0) + cluster.log(0)).not.toContain("scores");

    // The skipped command is still in the Raft log on disk, so check that neither a restart nor `ferrite recover` runs it.
    await cluster.endAll();
    startAll();
    await expectAllWrites();
    await cluster.endAll();
    expect((await ferrite("recover", "--from-survivor", "--dir", dataDir)).output).toContain(
      "3 keys",
    );
  },
);

it(
  "safe mode recovers three nodes, but refuses to skip the hanging command while a node is down",
  { timeout: TIMEOUT_MS },
  async () => {
    await hangOldRelease(3);
    startAll();
    const { held, position } = await reachSafeMode();
    const absent = (held + 1) % 3;
    await cluster.end(absent, "SIGKILL");
    await pause(REPLY_AGE_MS_MAX);
    expect(await operate(held, "skip", position)).toMatchObject({
      exitCode: 1,
      errorOutput: expect.stringContaining(`node${absent + 1}`),
    });
    cluster.spawn(absent);
    await until("the skip is accepted", async () => {
      await reachSafeMode();
      return (await operate(held, "skip", position)).exitCode === 0;
    });
    await expectAllWrites();
    for (const { index } of cluster.nodes) expect(auditLog(index)).toContain('"safe-mode.skipped"');
    await cluster.endAll();
    startAll();
    await expectAllWrites();
    expect(await cluster.stateOutcome(0)).toBe("equal");
  },
);
