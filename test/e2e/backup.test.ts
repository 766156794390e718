/** Backups under load, restoring a cluster from a backup, and recovery from permanent quorum loss (O09, O15). */
import { spawn } from "node:child_process";
import { existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { FERRITE, TestCluster, report, until } from "./harness/cluster.ts";
import { digest } from "./harness/digest.ts";
import { runProgram } from "./harness/program.ts";
import { eventually } from "./harness/eventually.ts";

/** The number of keys to back up. Set FERRITE_BACKUP_KEYS=1000000 to use the test as a benchmark. */
const KEYS = Number(process.env["FERRITE_BACKUP_KEYS"] ?? 20_000);
const TIMEOUT_MS = 300_000 + KEYS;
const WRITERS = 24;
const VALUE_BYTES = 64;
const KEYS_AT_ONCE = 1000;

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start();
  const client = await cluster.client(0);
  for (let at = 0; at < KEYS; at += KEYS_AT_ONCE) {
    const pairs = Array.from({ length: KEYS_AT_ONCE }, (_, next) => [
      `key:${at + next}`,
      `${next}`.padEnd(VALUE_BYTES, "."),
    ]);
    await client.call("MSET", ...pairs.flat());
  }
  client.close();
}, TIMEOUT_MS);
afterAll(async () => {
  await cluster?.close();
});

/** Runs the CLI and returns its output. Throws if the command fails. */
async function ferrite(...words: readonly string[]): Promise<string> {
  const { exitCode, output, errorOutput } = await runProgram(
    process.execPath,
    [FERRITE, ...words],
    {
      directory: cluster.directory,
    },
  );
  if (exitCode !== 0) throw new Error(`ferrite ${words.slice(0, 2).join(" ")}: ${errorOutput}`);
  return output;
}

function to(node: number): readonly string[] {
  return ["--port", String(cluster.nodes[node].port)];
}

/**
 * Writes two keys in a loop until `stop` is called. The second is written only after the first is acknowledged, so in a consistent
 * backup the second is never ahead.
 */
async function writePairs(writer: number): Promise<{ stop(): Promise<number> }> {
  const client = await cluster.client(writer % cluster.nodes.length);
  const state = { isWanted: true };
  const write = async (): Promise<number> => {
    let count = 0;
    for (; state.isWanted; count++) {
      await client.call("SET", `first:${writer}`, String(count));
      await client.call("SET", `second:${writer}`, String(count));
    }
    client.close();
    return count;
  };
  const ending = write();
  return {
    stop: () => {
      state.isWanted = false;
      return ending;
    },
  };
}

async function timed<T>(what: string, work: () => Promise<T>): Promise<T> {
  const beganMs = performance.now();
  const result = await work();
  report(`${what}: ${((performance.now() - beganMs) / 1000).toFixed(1)} s`);
  return result;
}

async function wipeAndJoin(asked: number, index: number): Promise<void> {
  const { name, dataDir } = cluster.nodes[index];
  rmSync(dataDir, { recursive: true, force: true });
  cluster.spawn(index);
  await ferrite("member", "add", name, ...to(asked));
  await cluster.ready(index);
}

it(
  "[O15] log archiving continues after its source node is killed",
  async () => {
    const kept = join(cluster.directory, "kept/");
    const words = [FERRITE, "backup", kept, "--archive", "1s", ...to(0)];
    const archive = spawn(process.execPath, words, { stdio: "ignore" });
    const ended = new Promise((resolve) => archive.once("exit", resolve));
    const single = await TestCluster.prepare({ nodes: 1 });
    try {
      const stored = (ending: string) => (): number =>
        existsSync(kept) ? readdirSync(kept).filter((name) => name.endsWith(ending)).length : 0;
      await until("there is a backup", () => stored(".backup")() > 0);
      for (const value of ["before", "after"]) {
        await cluster.call(1, "SET", "archived", value);
        const count = stored(".part")();
        // Waits for two more parts of the log archive, because the first may predate the write. Parts are stored only while writes
        // arrive.
        await until("the log is stored", async () => {
          await cluster.call(1, "SET", "tick", "1");
          return stored(".part")() >= count + 2;
        });
        if (value === "before") await cluster.end(0, "SIGKILL");
      }
      archive.kill("SIGTERM");
      expect(await ended).toBe(0);
      await ferrite("restore", kept, ...single.flags(0));
      single.spawn(0);
      await single.ready(0);
      expect(await single.call(0, "GET", "archived")).toBe("after");
    } finally {
      archive.kill("SIGKILL");
      await single.close();
    }
    cluster.spawn(0);
    await cluster.ready(0);
  },
  TIMEOUT_MS,
);

it(
  "[O15] a backup under load is consistent, and restores into a new cluster of three nodes",
  async () => {
    const leader = await cluster.leader();
    const before = await eventually(async () => {
      const held = await digest(cluster, leader, "key:*");
      expect(held.keys).toBe(KEYS);
      return held;
    });
    const writers = await Promise.all(Array.from({ length: WRITERS }, (_, at) => writePairs(at)));
    await cluster.call((leader + 1) % 3, "SET", "just before", "yes");
    const roleAndTerm = async (): Promise<string> => {
      const facts = await cluster.status(leader);
      return `${facts.get("role")} ${facts.get("term")}`;
    };
    const held = await roleAndTerm();
    const file = join(cluster.directory, "whole.backup");
    const beganMs = performance.now();
    const words = ["backup", file, "--json", ...to(leader)];
    const taken = JSON.parse(await timed("backup under load", () => ferrite(...words))) as {
      readonly node: string;
      readonly size_bytes: number;
    };
    const seconds = (performance.now() - beganMs) / 1000;
    const counts = await Promise.all(writers.map((writer) => writer.stop()));
    const writes = 2 * counts.reduce((sum, count) => sum + count, 0);
    report(
      `${KEYS} keys in ${taken.size_bytes} bytes, ${Math.round(writes / seconds)} writes/s beside it`,
    );
    // The leader must have delegated the backup to a follower. This can be checked only if the leader did not change meanwhile.
    if (held.startsWith("leader ") && (await roleAndTerm()) === held) {
      expect(taken.node).not.toBe(cluster.nodes[leader].name);
    }

    const clusterId = (await cluster.status(0)).get("cluster_id");
    await cluster.endAll();
    for (const { dataDir } of cluster.nodes) rmSync(dataDir, { recursive: true });
    await timed("restore", () => ferrite("restore", file, ...cluster.flags(0)));
    await timed("start", async () => {
      cluster.spawn(0);
      await cluster.ready(0);
    });
    expect(await digest(cluster, 0, "key:*")).toEqual(before);
    await timed("two more join", async () => {
      await wipeAndJoin(0, 1);
      await wipeAndJoin(0, 2);
    });
    expect((await cluster.status(2)).get("cluster_id")).not.toBe(clusterId);

    expect(await cluster.call(2, "GET", "just before")).toBe("yes");
    for (let writer = 0; writer < WRITERS; writer++) {
      const pair = (await cluster.call(
        2,
        "MGET",
        `first:${writer}`,
        `second:${writer}`,
      )) as string[];
      const [first, second] = pair.map((value) => Number(value ?? -1));
      expect(first - second === 0 || first - second === 1).toBe(true);
    }
    const restored = await digest(cluster, 0);
    await until("all three are equal", async () => {
      const others = [await digest(cluster, 1), await digest(cluster, 2)];
      return others.every(({ hash }) => hash === restored.hash);
    });
  },
  TIMEOUT_MS,
);

it(
  "[O09] a cluster is recovered from one surviving node after quorum loss, and then refuses a member of the old cluster",
  async () => {
    const old = String((await cluster.status(0)).get("cluster_id"));
    const held = await digest(cluster, 0);
    await cluster.endAll();
    await ferrite(
      "recover",
      "--from-survivor",
      ...cluster.flags(0),
      "--yes-i-give-up-the-other-members",
      old,
    );
    cluster.spawn(0);
    await cluster.ready(0);
    expect(await digest(cluster, 0)).toEqual(held);

    // This node still has the old cluster's data, including node1's address, so it tries to connect to the recovered node.
    cluster.spawn(2);
    await until("the old member is refused", () => cluster.log(2).includes(`of ${old}`));
    expect(await cluster.call(0, "SET", "after", "1")).toBe("OK");
    expect((await cluster.status(0)).get("role")).toBe("leader");
    await cluster.end(2, "SIGKILL");
    await wipeAndJoin(0, 2);
    expect(await cluster.call(2, "GET", "after")).toBe("1");

    // After a restart, node1 must still accept node3, which joined after the recovery, and must reject only node2, which has not
    // rejoined.
    await cluster.end(0, "SIGKILL");
    const logged = cluster.log(0).length;
    cluster.spawn(0);
    await cluster.ready(0);
    const nonMembers = (): string[] =>
      cluster
        .log(0)
        .slice(logged)
        .match(/(?<="peer":")\w+(?=.*is not a member of the cluster)/g) ?? [];
    await until("the node that has not rejoined is logged", () => nonMembers().length > 0);
    expect(nonMembers()).toEqual(["node2"]);
  },
  TIMEOUT_MS,
);

it(
  "`ferrite recover` finds a command that never finishes, and keeps all writes that precede it",
  async () => {
    // Uses the leader, because a follower may never learn that the endless command was committed.
    const leader = await cluster.leader();
    const old = String((await cluster.status(leader)).get("cluster_id"));
    // Raise the limit on a command's work, which by default would refuse the BITOP below.
    expect(await cluster.call(leader, "CONFIG", "SET", "busy-reply-threshold", "3600000")).toBe(
      "OK",
    );
    await cluster.call(leader, "SETRANGE", "long", "10000000", "x");
    const held = await digest(cluster, leader);
    const client = await cluster.client(leader);
    // This BITOP would read a terabyte (100,000 times 10 MB), so in practice it never finishes.
    const words = ["BITOP", "OR", "never", ...Array.from({ length: 100_000 }, () => "long")];
    const replies = Promise.allSettled([client.call(...words), client.call("SET", "behind", "1")]);
    await until("the node is stuck", async () => {
      const doctor = [FERRITE, "doctor", "--timeout", "3000", ...to(leader)];
      return (await runProgram(process.execPath, doctor)).output.includes(
        "stuck in a long-running command",
      );
    });
    await cluster.endAll();
    expect((await replies).map(({ status }) => status)).toEqual(["rejected", "rejected"]);

    const recover = ["recover", "--from-survivor", ...cluster.flags(leader)];
    const found = await ferrite(...recover, "--find-slower-than-ms", "5000");
    const [, position] = /^too slow +(\S+): BITOP of user "default", /m.exec(found)!;
    expect(found).toContain(
      `nothing was changed; --before ${position} recovers without these writes`,
    );
    const recovery = await ferrite(
      ...recover,
      "--before",
      position,
      "--yes-i-give-up-the-other-members",
      old,
    );
    expect(recovery).toContain(`discarded     ${position}: BITOP`);
    cluster.spawn(leader);
    await cluster.ready(leader);
    expect(await digest(cluster, leader)).toEqual(held);
  },
  TIMEOUT_MS,
);
