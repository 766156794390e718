/**
 * Runs cluster clients and redis-cli against two shards. Each client first tests its commands once. Then it increments a set of
 * keys in a loop and checks every reply, while all slots move. The clients in other languages run only if SENTINEL_CLIENTS is set:
 * see ../sentinel/clients/install.sh.
 */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { Cluster } from "ioredis";
import { afterAll, beforeAll, expect, it } from "vitest";
import { toolNodeId } from "../../../packages/node/src/server/commands/cluster/topology.ts";
import { until } from "../../e2e/harness/cluster.ts";
import { findProgram, runProgram } from "../../e2e/harness/program.ts";
import { ShardedCluster } from "../../e2e/harness/sharded-cluster.ts";
import { runIoredis, runNodeRedis, TIMEOUT_MS } from "./node-clients.ts";

const PASSWORD = "a-password-for-all-shards";
const INSTALLED = process.env["SENTINEL_CLIENTS"] ?? "";
if (INSTALLED === "") process.stderr.write("skipped in part: SENTINEL_CLIENTS is not set\n");
const REDIS_CLI = findProgram("redis-cli");

let cluster: ShardedCluster;
let port: number;
let operator: Cluster;
const ending = new AbortController();

beforeAll(async () => {
  cluster = await ShardedCluster.start({ settings: { requirepass: PASSWORD } });
  port = cluster.shards[1].nodes[0].port;
  operator = new Cluster([{ host: "127.0.0.1", port }], {
    redisOptions: { password: PASSWORD },
    slotsRefreshTimeout: TIMEOUT_MS,
  });
});
afterAll(async () => {
  ending.abort();
  operator.disconnect();
  await cluster.close();
});

async function run(program: string, ...words: string[]): Promise<void> {
  const env = {
    ...process.env,
    PORT: String(port),
    PASSWORD,
    PYTHONPATH: join(INSTALLED, "python"),
    CLASSPATH: `${INSTALLED}:${INSTALLED}/jars/*`,
  };
  const cwd = join(import.meta.dirname, "clients");
  await promisify(execFile)(program, words, { cwd, env, signal: ending.signal });
}

it("unmodified cluster clients work, and see no error while all slots move between shards", async () => {
  const clients: Record<string, Promise<void>> = {
    ioredis: runIoredis(port, PASSWORD),
    "node-redis": runNodeRedis(port, PASSWORD),
  };
  if (INSTALLED !== "") {
    clients["redis-py"] = run("python3", "cluster.py");
    clients["go-redis"] = run(join(INSTALLED, "go-cluster"));
    clients["jedis"] = run("java", "-XX:TieredStopAtLevel=1", "Cluster");
  }
  const everyClientFinishesARound = async (): Promise<void> => {
    await operator.del("rounds");
    const { length } = Object.keys(clients);
    await until(
      "every client finishes a round",
      async () => (await operator.hlen("rounds")) === length,
    );
  };
  const swapSlots = async (): Promise<void> => {
    const { shards } = (await cluster.list())!;
    for (const { id, slots } of shards) {
      await everyClientFinishesARound();
      const target = toolNodeId(shards[1 - id].members[0].id);
      const ranges = ["SLOTSRANGE", ...slots.flat().map(String), "NODE", target];
      expect(await operator.call("CLUSTER", "MIGRATESLOTS", ...ranges)).toBe("OK");
      await cluster.settled();
    }
    expect((await cluster.list())!.shards[0].slots).toEqual(shards[1].slots);
    await everyClientFinishesARound();
    await operator.set("stop", "1");
  };
  await Promise.all([swapSlots(), ...Object.values(clients)]);
});

it.skipIf(REDIS_CLI === null && process.env["CI"] !== "true")(
  "redis-cli checks the cluster, counts its keys and follows redirects",
  async () => {
    const cli = async (...words: string[]): Promise<string> => {
      const result = await runProgram(REDIS_CLI!, ["--no-auth-warning", "-a", PASSWORD, ...words]);
      expect(result.exitCode, result.output + result.errorOutput).toBe(0);
      return result.output;
    };
    for (const key of ["a", "b"]) {
      expect(await cli("-c", "-p", String(port), "SET", key, "1")).toBe("OK\n");
    }
    const checked = await cli("--cluster", "check", `127.0.0.1:${port}`);
    expect(checked).toContain("All nodes agree about slots configuration");
    expect(checked).toContain("All 16384 slots covered");
    const sizes = await Promise.all(operator.nodes("master").map((node) => node.dbsize()));
    expect(await cli("--cluster", "info", `127.0.0.1:${port}`)).toContain(
      `${sizes[0] + sizes[1]} keys in 2 masters`,
    );
  },
);
