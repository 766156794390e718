/** Tests clusters that are embedded in another Node.js program. */
import { execFile } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import {
  startCluster,
  startNode,
  type Cluster,
  type ClusterNode,
  type ClusterOptions,
} from "@ferrite/cli/embedding";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { RespClient, type RespValue } from "../harness/resp-client.ts";
import { eventually } from "../harness/eventually.ts";

/** The temporary directory for each test, so that the test can detect leftover files. */
let directory: string;
let temporaryBefore: string | undefined;
const clusters: Cluster[] = [];

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "embedding-"));
  temporaryBefore = process.env["TMPDIR"];
  process.env["TMPDIR"] = directory;
});
afterEach(async () => {
  await Promise.all(clusters.splice(0).map((cluster) => cluster.stop()));
  if (temporaryBefore === undefined) delete process.env["TMPDIR"];
  else process.env["TMPDIR"] = temporaryBefore;
  rmSync(directory, { recursive: true, force: true });
});

async function start(options: ClusterOptions = {}): Promise<Cluster> {
  const cluster = await startCluster(options);
  clusters.push(cluster);
  return cluster;
}

async function call(node: { readonly url: string }, ...words: string[]): Promise<RespValue> {
  const client = await RespClient.connect(Number(new URL(node.url).port));
  try {
    return await client.call(...words);
  } finally {
    client.close();
  }
}

/** Captures the process state that an embedded cluster must leave unchanged. */
function traces(): unknown {
  return {
    listeners: process.eventNames().map((name) => [name, process.listenerCount(name)]),
    reflection: Reflect.ownKeys(Reflect),
    temporary: readdirSync(directory),
    environment: { ...process.env },
  };
}

describe("an embedded cluster", () => {
  it("serves reads and writes on every node right after its start, and leaves the host process unchanged after it stops", async () => {
    const before = traces();
    const warnings: Error[] = [];
    const onWarning = (warning: Error): number => warnings.push(warning);
    process.on("warning", onWarning);
    const [cluster, neighbour] = await Promise.all([start(), start({ nodes: 1 })]);
    const written = cluster.nodes.map((node) => call(node, "SET", node.name, "here"));
    expect(await Promise.all(written)).toEqual(["OK", "OK", "OK"]);
    for (const node of cluster.nodes) {
      expect(await call(node, "MGET", "node1", "node2", "node3")).toEqual(["here", "here", "here"]);
    }
    expect(await call(neighbour, "DBSIZE")).toBe(0);
    expect(cluster.url).toBe(cluster.nodes[0]?.url);
    await Promise.all([cluster.stop(), cluster.stop(), neighbour.stop()]);
    await expect(call(cluster, "PING")).rejects.toThrow(/ECONNREFUSED/);
    process.off("warning", onWarning);
    expect(warnings).toEqual([]);
    expect(traces()).toEqual(before);
  });

  it("keeps serving while its leader is stopped, and the restarted node catches up", async () => {
    const cluster = await start();
    // Retry, because on a busy machine another election may follow the start.
    const leader = await eventually(() => {
      const node = cluster.leader();
      expect(node).not.toBeNull();
      return node as ClusterNode;
    });
    const other = cluster.nodes.find((node) => node !== leader) as ClusterNode;
    await call(leader, "SET", "a", "1");
    await leader.stop();
    expect(leader.handle).toBeNull();
    expect(await call(other, "INCR", "a")).toBe(2);
    await leader.start();
    expect(await call(leader, "GET", "a")).toBe("2");
  });

  it("can be stopped one node at a time, even after losing its quorum, and started again", async () => {
    const cluster = await start({ settings: { "proposal-timeout-ms": 500 } });
    const [first, second, third] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
    await Promise.all([first.stop(), second.stop()]);
    expect(await call(third, "SET", "a", "1")).toMatchObject({ text: expect.any(String) });
    await third.stop();
    // There is no quorum yet, so this start must not wait for readiness.
    await first.start();
    await Promise.all([second.start(), third.start()]);
    // Retries, because the timeout of half a second is short for a busy machine.
    await eventually(async () => expect(await call(third, "SET", "a", "1")).toBe("OK"));
  });

  it("keeps its data in the configured directory", async () => {
    const settings = { dir: join(directory, "kept"), requirepass: "p w" };
    const first = await start({ settings });
    expect(first.url).toContain(":p%20w@");
    expect(await call(first, "GET", "a")).toMatchObject({ text: expect.stringMatching(/^NOAUTH/) });
    const client = await RespClient.connect(first.nodes[1]?.port ?? 0);
    await client.call("AUTH", "p w");
    expect(await client.call("SET", "a", "1")).toBe("OK");
    client.close();
    await first.stop();
    const again = await start({ settings });
    const next = await RespClient.connect(again.nodes[2]?.port ?? 0);
    await next.call("AUTH", "p w");
    expect(await next.call("GET", "a")).toBe("1");
    next.close();
  });

  it.each<[object, RegExp]>([
    [{ nodes: 2 }, /nodes must be one of 1, 3, 5; it is 2/],
    [
      { requirepass: "x" },
      /no option requirepass, only nodes, shards, settings, logger; configuration file/,
    ],
    [{ settings: { port: 7000 } }, /port cannot be set/],
    [{ settings: { maxclient: 7 } }, /unknown setting "maxclient"/],
    [{ settings: { "tls-cert-file": "/nowhere/node.crt" } }, /tls-key-file|\/nowhere\/node\.crt/],
  ])("fails to start with %j, reports why, and leaves nothing behind", async (options, reason) => {
    const before = traces();
    await expect(startCluster(options)).rejects.toThrow(reason);
    expect(traces()).toEqual(before);
  });

  it("stops the other nodes when one cannot start, and reports that node's error", async () => {
    const dir = join(directory, "kept");
    mkdirSync(dir);
    writeFileSync(join(dir, "node2"), "no folder");
    await expect(startCluster({ settings: { dir } })).rejects.toThrow(/node2/);
    rmSync(join(dir, "node2"));
    const cluster = await start({ settings: { dir } });
    expect(await call(cluster, "PING")).toBe("PONG");
  });
});

describe("an embedded node started with `startNode`", () => {
  it("serves on a free port, and deletes its data when it stops", async () => {
    const before = traces();
    const node = await startNode();
    expect(await call(node, "SET", "a", "1")).toBe("OK");
    await node.stop();
    expect(traces()).toEqual(before);
  });

  it("keeps its data in the configured directory", async () => {
    const settings = { dir: join(directory, "kept") };
    const node = await startNode({ settings });
    await call(node, "SET", "a", "1");
    await node.stop();
    const again = await startNode({ settings });
    expect(await call(again, "GET", "a")).toBe("1");
    await again.stop();
    expect(existsSync(settings.dir)).toBe(true);
  });
});

it("a host program prints only its own output, and exits by itself after stopping its nodes", async () => {
  const program = `
    import { startCluster, startNode } from "@ferrite/cli/embedding";
    const [cluster, node] = await Promise.all([startCluster(), startNode()]);
    await Promise.all([cluster.stop(), node.stop()]);
    console.log("done");`;
  const args = ["--conditions=@ferrite/source", "--input-type=module", "--eval", program];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, args, {
    cwd: import.meta.dirname,
    env: { ...process.env, NODE_OPTIONS: "--disable-warning=ExperimentalWarning" },
    timeout: 300_000,
  });
  expect({ stdout, stderr }).toEqual({ stdout: "done\n", stderr: "" });
});
