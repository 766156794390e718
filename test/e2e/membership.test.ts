/** A cluster that grows, shrinks and loses a disk while clients write (O07, O08). */
import { rmSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { FERRITE, TestCluster, report, until } from "./harness/cluster.ts";
import { runProgram, type ProgramResult } from "./harness/program.ts";
import { Load } from "./load/load.ts";
import { eventually } from "./harness/eventually.ts";

const TIMEOUT_MS = 600_000;
/** The number of acknowledged writes that each connection must see at each stage of a change. */
const WRITES = 64;

interface MemberFacts {
  readonly name: string;
  readonly id: string;
  readonly role: string;
  readonly leader: boolean;
  readonly connected: boolean;
}

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start({ nodes: 5, founders: 3 });
}, TIMEOUT_MS);
afterAll(async () => {
  await cluster?.close();
});

/** Runs `ferrite member <words>` against the given node. */
function member(node: number, ...words: readonly string[]): Promise<ProgramResult> {
  const [command = "", ...rest] = words;
  const to = ["--host", "127.0.0.1", "--port", String(cluster.nodes[node].port)];
  return runProgram(process.execPath, [FERRITE, "member", command, ...to, ...rest]);
}

async function members(node: number): Promise<readonly MemberFacts[]> {
  const { output, errorOutput } = await member(node, "list", "--json");
  if (output === "") throw new Error(errorOutput);
  return (JSON.parse(output) as { readonly members: readonly MemberFacts[] }).members;
}

async function voters(node: number): Promise<readonly string[]> {
  const all = await members(node);
  return all
    .filter(({ role }) => role === "voter")
    .map(({ name }) => name)
    .toSorted();
}

/** Runs `change` under write load on `nodes`, then checks on each of them that no write failed, was lost or was duplicated. */
async function underLoad(
  name: string,
  nodes: readonly number[],
  change: (load: Load) => Promise<void>,
): Promise<void> {
  const load = new Load(cluster, { name, nodes });
  await load.start();
  await load.acknowledged(WRITES);
  load.mark();
  await change(load);
  const gapMs = Math.round(load.longestGapMs());
  load.mark();
  await load.acknowledged(WRITES);
  await load.stop();
  report(
    `${name}: ${load.count("acknowledged")} writes, ${load.count("refused")} refused, ` +
      `${load.count("unknown")} unknown, longest pause ${gapMs} ms`,
  );
  expect(load.count("refused") + load.count("unknown")).toBe(0);
  for (const node of nodes) expect(await load.violations(node)).toEqual([]);
}

/** Invites a node, starts it, and waits until it is a voter. */
async function add(asked: number, index: number): Promise<void> {
  const { name } = cluster.nodes[index];
  const invited = await member(asked, "add", "--no-wait", name);
  expect(invited).toMatchObject({ exitCode: 0 });
  cluster.spawn(index);
  await until(`${name} votes`, async () => (await voters(asked)).includes(name), 300_000);
  await cluster.ready(index);
}

/** Removes a member, whose process must then exit by itself. */
async function remove(asked: number, index: number): Promise<void> {
  const { name } = cluster.nodes[index];
  const removed = await member(asked, "remove", name);
  expect(removed).toMatchObject({ exitCode: 0 });
  expect(removed.output).toContain(`remove ${name}: done`);
  await until(`${name} has exited`, () => !cluster.isRunning(index));
  expect(cluster.log(index)).toMatch(/removed from (the )?cluster/i);
}

describe("a cluster under load", () => {
  it(
    "refuses invalid membership changes, and says why",
    async () => {
      const unknown = await member(0, "remove", "nobody");
      expect(unknown.exitCode).toBe(1);
      expect(unknown.errorOutput).toContain("unknown member: nobody");
      const again = await member(1, "add", "node2");
      expect(again).toMatchObject({ exitCode: 0, errorOutput: expect.stringContaining("already") });
      const taken = await member(1, "add", "node2", "--learner");
      expect(taken.errorOutput).toContain("name taken");
      const voter = await member(2, "promote", "node1");
      expect(voter.errorOutput).toContain("a voter already");
    },
    TIMEOUT_MS,
  );

  it(
    "grows from three nodes to five and shrinks to three, without client errors (O08)",
    async () => {
      await underLoad("grow", [0, 1, 2], async (load) => {
        await add(1, 3);
        await load.acknowledged(WRITES);
        await add(2, 4);
      });
      await eventually(async () => {
        expect(await voters(3)).toEqual(["node1", "node2", "node3", "node4", "node5"]);
      });
      // Removes two founding members, one of which may be the leader.
      await underLoad("shrink", [2, 3, 4], async (load) => {
        await remove(3, 0);
        await load.acknowledged(WRITES);
        // A member can be asked to remove itself. The CLI then gets the result from the other members.
        await remove(1, 1);
      });
      for (const node of [2, 3, 4]) {
        await eventually(async () => {
          expect(await voters(node)).toEqual(["node3", "node4", "node5"]);
        });
      }
    },
    TIMEOUT_MS,
  );

  it(
    "readmits a node that lost its disk, under its old name and with a new ID (O05, O07)",
    async () => {
      const lost = cluster.nodes[4];
      const before = (await members(2)).find(({ name }) => name === lost.name);
      await underLoad("wiped", [2, 3], async () => {
        await cluster.end(4, "SIGKILL");
        rmSync(lost.dataDir, { recursive: true, force: true });
        cluster.spawn(4);
        await until(
          "the wiped node is a voter",
          async () => {
            const now = (await members(2)).filter(({ name }) => name === lost.name);
            return now.length === 1 && now[0].role === "voter" && now[0].id !== before?.id;
          },
          300_000,
        );
        await cluster.ready(4);
      });
      // The new node counts towards the quorum: with another node down, the remaining two still accept writes.
      await cluster.end(2, "SIGKILL");
      await underLoad("after the replacement", [3, 4], () => Promise.resolve());
      cluster.spawn(2);
      await cluster.ready(2);
    },
    TIMEOUT_MS,
  );

  it(
    "refuses a removed member that still has its old data, and logs how it can rejoin (R31)",
    async () => {
      const removed = cluster.nodes[0];
      cluster.spawn(0);
      await until("the removed node has exited", () => !cluster.isRunning(0));
      await cluster.says(0, "empty data directory");
      rmSync(removed.dataDir, { recursive: true, force: true });
      await add(2, 0);
      await eventually(async () => {
        expect(await voters(0)).toEqual(["node1", "node3", "node4", "node5"]);
      });
    },
    TIMEOUT_MS,
  );
});
