/**
 * Tests that the current version opens data directories that earlier releases left in an unusual state. Each `record-*.ts` in this
 * folder describes and records one such directory.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { atDepth } from "../../depth.ts";
import { FERRITE, type TestClusterOptions } from "../../e2e/harness/cluster.ts";
import { runProgram } from "../../e2e/harness/program.ts";
import { RELEASE_LEVELS } from "../releases/released-program.ts";
import { contentsAt, type StoredContents } from "../stored-data/contents.ts";
import { FAR_MS } from "../stored-data/moments.ts";
import { unpack } from "../stored-data/unpack.ts";
import { pathOf, readRecording, RecordedNodes, UNCOMMITTED_KEY } from "./recording.ts";

/** The tests poll, because some work happens only shortly after the start, such as the removal of expired hash fields. */
const SETTLED = { timeout: 100_000, interval: 200 };

async function prepared(
  count: number,
  archive?: string,
  options?: TestClusterOptions,
): Promise<RecordedNodes> {
  const nodes = await RecordedNodes.prepare(count, options);
  onTestFinished(() => nodes.close());
  if (archive !== undefined) unpack(pathOf(`${archive}.tar.gz`), nodes.folder);
  return nodes;
}

/**
 * Runs `check` on a single node three times: after the first start, after a restart that replays the Raft log including the upgrade
 * to the current feature level, and after a restart from a snapshot of the current version.
 */
async function checkAcrossRestarts(
  nodes: RecordedNodes,
  check: () => Promise<void>,
): Promise<void> {
  await nodes.start();
  await nodes.cluster.newestLevel();
  await check();
  for (const isSaved of [false, true]) {
    if (isSaved) await nodes.run("SAVE");
    await nodes.cluster.endAll();
    await nodes.start();
    await check();
  }
}

it.each(atDepth(["efd6799"], ["3a89860", "1e3d5e2", "efd6799"]))(
  "the Raft log of a killed cluster of commit %s, which contains aborted scripts, replays to the state that the clients saw",
  async (commit) => {
    const { contents, leader = 0 } = readRecording(`stopped-scripts-${commit}`);
    const nodes = await prepared(3, `stopped-scripts-${commit}`);
    const { cluster } = nodes;
    // Start the old leader with only one follower. The old leader has the longer log, so it wins the election and commits its last,
    // uncommitted script.
    await nodes.start([leader, (leader + 1) % 3]);
    await nodes.start([(leader + 2) % 3]);
    await cluster.newestLevel();
    await cluster.caughtUp();
    const steps = await cluster.call(leader, "GET", UNCOMMITTED_KEY);
    expect(Number(steps)).toBeGreaterThan(0);
    const uncommitted = { type: "string", value: steps, expiresAtMs: -1 };
    for (const { index } of cluster.nodes) {
      expect(await nodes.contents(index)).toEqual({
        ...contents,
        keys: { ...contentsAt(contents, Date.now()).keys, [UNCOMMITTED_KEY]: uncommitted },
      });
    }
    await expect
      .poll(() => cluster.call(leader, "FERRITE.STATE", "CHECK"), SETTLED)
      .toContain("equal");
  },
);

it("a killed cluster of release 0.4.0 with cold pages, rolled-back scripts and a running import opens with its contents, from the log and from snapshots", async () => {
  const { contents } = readRecording("killed-cluster-fcab50c");
  expect(Object.keys(contents.keys)).not.toContain("never stored");
  expect(contents.keys).toMatchObject({
    summary: { value: ["1", "100", "100", "100", "1", "2", "200", "200", "200", "1"] },
    imported: { value: "2" },
    revived: { value: "value", expiresAtMs: -1 },
  });
  const nodes = await prepared(3, "killed-cluster-fcab50c");
  const { cluster } = nodes;
  // This setting counts as an edit only if the node has read its `applied-config.json`.
  await nodes.start([0, 1, 2], { "set-max-intset-entries": "77" });
  await cluster.newestLevel();
  await cluster.caughtUp();
  for (const { index } of cluster.nodes) {
    expect(await nodes.contents(index)).toEqual(contents);
    const coldBytes = Number((await cluster.info(index, "tiering")).get("tiering_cold_bytes"));
    expect(coldBytes).toBeGreaterThan(40_000);
  }
  expect(await nodes.run("CONFIG", "GET", "set-max-intset-entries")).toContain("77");
  expect(await cluster.stateOutcome(0)).toBe("equal");
});

it("a standby that release 0.4.0 promoted keeps its data and stops a former voter, and a superseded voter refuses to start", async () => {
  const nodes = await prepared(4, "promoted-standby-fcab50c", { founders: 2 });
  const { cluster } = nodes;
  const [superseded, unaware, ...promoted] = cluster.nodes;
  cluster.spawn(superseded.index, { region: "east" });
  await cluster.says(superseded.index, "has been promoted in place of");
  expect(await cluster.ended(superseded.index)).not.toBe(0);

  // The former voters have other ports than in the recording.
  for (const { dataDir } of promoted) {
    const path = join(dataDir, "promoted.json");
    const stored = JSON.parse(readFileSync(path, "utf8"));
    for (const member of stored.members) {
      const { host, peerPort } = cluster.nodes.find(({ name }) => name === member.name)!;
      member.peerAddress = `${host}:${peerPort}`;
    }
    writeFileSync(path, JSON.stringify(stored));
  }
  const peers = promoted.map(({ name, host, peerPort }) => `${name}=${host}:${peerPort}`).join();
  await nodes.start([2, 3], { region: "west", peers });
  for (const { index } of promoted) {
    expect(await cluster.call(index, "MGET", "before", "after")).toEqual([
      "the promotion",
      "the promotion",
    ]);
  }
  cluster.spawn(unaware.index, { region: "east" });
  await cluster.says(unaware.index, "has been promoted in place of");
});

it("a data directory that every release has used in turn opens with all its contents", async () => {
  const { contents } = readRecording("every-release");
  expect(contents.keys["levels"].value).toBe(`${Object.values(RELEASE_LEVELS).join()},`);
  const nodes = await prepared(1, "every-release");
  await checkAcrossRestarts(nodes, async () => {
    expect(await nodes.contents()).toEqual(contentsAt(contents, Date.now()));
    // Indexes use stemming from release 0.3.0 on ("alias"). The older "index10" must still match only the exact word.
    const matches = async (index: string, query: string): Promise<unknown> =>
      ((await nodes.run("FT.SEARCH", index, query, "NOCONTENT")) as unknown[])[0];
    expect(await matches("index10", "running")).toBe(3);
    expect(await matches("index10", "run")).toBe(0);
    expect(await matches("alias", "run")).toBe(3);
  });
});

describe("Hashes that a bug in release 0.3.0 dropped from the index of field expiry times", () => {
  const expected: StoredContents = contentsAt(
    readRecording("unlisted-hashes").contents,
    Date.now(),
  );

  async function expectIntact(nodes: RecordedNodes): Promise<void> {
    const [[, , deadlineMs]] = expected.keys["h"].value as [string, string, number][];
    expect(Math.abs(deadlineMs - FAR_MS)).toBeLessThan(60_000);
    await checkAcrossRestarts(nodes, async () => {
      expect(await nodes.run("HPEXPIRETIME", "h", "FIELDS", "1", "b")).toEqual([deadlineMs]);
      // Check that the hashes are back in the expiry index. No client has touched the expired ones, so the node can find and remove
      // them only through that index.
      const keyCount = async (): Promise<number> =>
        [...(await nodes.cluster.info(0, "keyspace")).values()]
          .map((line) => Number(/keys=(\d+)/.exec(line)![1]))
          .reduce((sum, count) => sum + count, 0);
      await expect.poll(keyCount, SETTLED).toBe(Object.keys(expected.keys).length);
      expect(await nodes.contents()).toEqual(expected);
    });
  }

  it.each(["snapshot", "log"])(
    "are loaded from the %s with their field expiry times",
    async (source) => {
      await expectIntact(await prepared(1, `unlisted-hashes-in-${source}`));
    },
  );

  it("pass `ferrite backup verify`, and are restored from the backup with their field expiry times", async () => {
    const nodes = await prepared(1);
    const backup = pathOf("unlisted-hashes.backup");
    const { dataDir, name } = nodes.cluster.nodes[0];
    for (const words of [
      ["backup", "verify", backup],
      ["restore", backup, "--dir", dataDir, "--node-name", name],
    ]) {
      const { exitCode, errorOutput } = await runProgram(process.execPath, [FERRITE, ...words]);
      expect(exitCode, errorOutput).toBe(0);
    }
    await expectIntact(nodes);
  });
});
