/** Real nodes that start from an earlier copy of their data directory. */
import { cpSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { TestCluster, until } from "./harness/cluster.ts";

interface Roles {
  readonly cluster: TestCluster;
  readonly leader: number;
  readonly reverted: number;
  readonly third: number;
}

async function start(): Promise<Roles> {
  const cluster = await TestCluster.start();
  onTestFinished(() => cluster.close());
  await cluster.newestLevel();
  const leader = await cluster.leader();
  return { cluster, leader, reverted: (leader + 1) % 3, third: (leader + 2) % 3 };
}

function readJson(cluster: TestCluster, node: number, name: string): unknown {
  return JSON.parse(readFileSync(join(cluster.nodes[node].dataDir, name), "utf8"));
}

function idOf(cluster: TestCluster, node: number): string {
  return (readJson(cluster, node, "identity.json") as { id: string }).id;
}

/** What the third node has stored of the reverted node's disk. */
function markOf({ cluster, reverted, third }: Roles) {
  const { seen } = readJson(cluster, third, "disk-history.json") as {
    seen: { nodeId: string; token: string; keptIndex: number }[];
  };
  return seen.find(({ nodeId }) => nodeId === idOf(cluster, reverted));
}

/** Returns a function that puts the copy back. */
function copyDisk({ cluster, reverted }: Roles): () => void {
  const { dataDir: dataDirectory } = cluster.nodes[reverted];
  cpSync(dataDirectory, `${dataDirectory}.copy`, { recursive: true });
  return () => {
    rmSync(dataDirectory, { recursive: true });
    renameSync(`${dataDirectory}.copy`, dataDirectory);
  };
}

async function copyBetweenStarts(roles: Roles): Promise<() => void> {
  const { cluster, reverted } = roles;
  await until("the first start is known", () => markOf(roles) !== undefined);
  const { token } = markOf(roles)!;
  await cluster.end(reverted, "SIGKILL");
  const revert = copyDisk(roles);
  cluster.spawn(reverted);
  await cluster.ready(reverted);
  await until("the second start is known", () => markOf(roles)!.token !== token);
  return revert;
}

async function copyWhileRunning(roles: Roles): Promise<() => void> {
  const { cluster, leader, reverted } = roles;
  process.kill(cluster.pid(reverted), "SIGSTOP");
  const revert = copyDisk(roles);
  process.kill(cluster.pid(reverted), "SIGCONT");
  await cluster.call(leader, "SET", "after-the-copy", "1");
  const index = Number((await cluster.info(leader, "raft")).get("raft_applied_index"));
  await until("the later index is known", () => (markOf(roles)?.keptIndex ?? 0) >= index);
  return revert;
}

it.each([
  ["between two starts", copyBetweenStarts],
  ["while it ran", copyWhileRunning],
])(
  "a node whose disk is reverted to a copy taken %s does not vote, and rejoins with every acknowledged write",
  async (_when, copy) => {
    const roles = await start();
    const { cluster, leader, reverted, third } = roles;
    const formerId = idOf(cluster, reverted);
    const revert = await copy(roles);
    await cluster.end(third, "SIGKILL");
    await until(
      "the write",
      async () => (await cluster.call(leader, "SET", "order", "paid")) === "OK",
    );
    await Promise.all([leader, reverted].map((node) => cluster.end(node, "SIGKILL")));
    revert();
    for (const node of [reverted, third]) cluster.spawn(node);
    await cluster.says(reverted, "rejoins its cluster with a new node ID");
    expect(cluster.log(reverted)).toContain("is an older copy");
    cluster.spawn(leader);
    for (const node of [leader, third, reverted]) {
      await cluster.ready(node);
      expect(await cluster.call(node, "GET", "order")).toBe("paid");
    }
    expect(idOf(cluster, reverted)).not.toBe(formerId);
  },
);

it("with repair-damaged-disk off, a node on an older copy exits at every start and keeps its files", async () => {
  const roles = await start();
  const { cluster, reverted } = roles;
  const formerId = idOf(cluster, reverted);
  const revert = await copyBetweenStarts(roles);
  await cluster.end(reverted, "SIGKILL");
  revert();
  for (let attempt = 0; attempt < 2; attempt++) {
    cluster.spawn(reverted, { "repair-damaged-disk": "no" });
    expect(await cluster.ended(reverted)).toBe(1);
  }
  expect(cluster.log(reverted)).toContain("Put the newest copy back");
  expect(idOf(cluster, reverted)).toBe(formerId);
});
