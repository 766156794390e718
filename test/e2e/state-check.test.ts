/** Tests FERRITE.STATE CHECK, which compares the data of real nodes, when one node has a flipped bit in memory (R32). */
import { writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterEach, describe, expect, it } from "vitest";
import { TestCluster, until } from "./harness/cluster.ts";

const PRELOAD = fileURLToPath(new URL("harness/flipped-bit.ts", import.meta.url));
/** The unbundled build of the CLI. The bundle would not work, because PRELOAD has to patch one of the server's modules. */
const PROGRAM = fileURLToPath(new URL("../../packages/cli/dist/bin.js", import.meta.url));
const WRITES = 200;

let cluster: TestCluster | null = null;
afterEach(async () => {
  await cluster?.close();
  cluster = null;
});

function flipFile(name: string): string {
  return join(tmpdir(), `ferrite-flip-${process.pid}-${name}`);
}

async function start(nodes: number): Promise<TestCluster> {
  cluster = await TestCluster.start({
    nodes,
    programOf: () => PROGRAM,
    environmentOf: (name) => ({
      NODE_OPTIONS: `--disable-warning=ExperimentalWarning --import=${PRELOAD}`,
      TEST_FLIP_FILE: flipFile(name),
    }),
  });
  for (let at = 0; at < WRITES; at++)
    await cluster.call(at % nodes, "SET", `key:${at}`, `value ${at}`);
  await cluster.call(0, "SET", "flip-me", "whole");
  return cluster;
}

/** Runs FERRITE.STATE CHECK, and returns the outcome and each member's state by name. */
async function check(
  target: TestCluster,
  node: number,
): Promise<{ outcome: string; states: Record<string, string> }> {
  const reply = await target.call(node, "FERRITE.STATE", "CHECK");
  if (!Array.isArray(reply)) throw new Error(JSON.stringify(reply));
  const members = reply[5] as readonly (readonly string[])[];
  const states = members.map((facts) => [facts[1], facts[5]] as const);
  return { outcome: reply[1] as string, states: Object.fromEntries(states) };
}

describe("a state check", () => {
  it.each(["a follower", "the leader"])(
    "detects a flipped bit in the memory of %s, which exits and then recovers the data from its peers (R32)",
    async (who) => {
      const target = await start(3);
      expect((await check(target, 1)).outcome).toBe("equal");
      const leader = await target.leader();
      const wrong = who === "the leader" ? leader : (leader + 1) % 3;
      const [one, other] = [(wrong + 1) % 3, (wrong + 2) % 3];
      writeFileSync(flipFile(target.nodes[wrong].name), "");
      const { outcome, states } = await check(target, one);
      expect(outcome).toBe("different");
      expect(states[target.nodes[wrong].name]).toBe("different");
      expect(states[target.nodes[one].name]).toBe("equal");
      await until("the diverged node has exited", () => !target.isRunning(wrong));
      await target.says(wrong, "diverged from the majority");
      await until("the alarm is committed", async () => {
        return JSON.stringify(await target.call(other, "FERRITE.MEMBER", "LIST")).includes(
          "diverged from the majority",
        );
      });
      expect(await target.call(other, "SET", "meanwhile", "1")).toBe("OK");

      target.spawn(wrong);
      await target.ready(wrong);
      await target.says(wrong, "it was quarantined and will be fetched from the other nodes");
      await until("the node is repaired", async () => {
        return (await target.status(wrong)).get("disk_missing_up_to") === null;
      });
      expect(await target.call(wrong, "GET", "flip-me")).toBe("whole");
      expect(await target.call(wrong, "GET", "meanwhile")).toBe("1");
      expect(await target.call(wrong, "GET", "key:99")).toBe("value 99");
      expect((await check(target, wrong)).outcome).toBe("equal");
      await until("the alarm is cleared", async () => {
        return !JSON.stringify(await target.call(other, "FERRITE.MEMBER", "LIST")).includes(
          "diverged from the majority",
        );
      });
    },
  );
});
