/** How a node of an unsharded cluster presents itself to clients. */
import { expect, it } from "vitest";
import type { RawClient } from "./support/raw-client.ts";
import { startTestServer } from "./support/test-server.ts";

const TOPOLOGY = ["INFO", "NODES", "SHARDS", "SLOTS"];

async function connectToFollower(library: string, sentinelPort: number | null): Promise<RawClient> {
  const test = await startTestServer();
  test.replica.roleNow = "follower";
  test.change({ sentinelPort });
  const client = await test.connect();
  await client.ask("CLIENT", "SETINFO", "LIB-NAME", library);
  return client;
}

it.each([
  ["", null],
  ["ioredis", null],
  ["GlidePy", null],
  ["GlideJava", 26_379],
  ["SE.Redis-aspnet", 26_379],
])(
  "a follower presents itself as a master to the client library %j if the Sentinel port is %s",
  async (library, port) => {
    const client = await connectToFollower(library, port);
    expect(await client.ask("ROLE")).toBe("*3\r\n$6\r\nmaster\r\n:10\r\n*0\r\n");
    expect(await client.ask("INFO", "replication")).toContain("role:master\r\nconnected_slaves:0");
    expect(await client.ask("HELLO")).toContain("role\r\n$6\r\nmaster");
    expect(await client.ask("REPLICAOF", "NO", "ONE")).toBe("+OK\r\n");
  },
);

it.each(["", "ioredis", "rueidis"])(
  "a follower with a Sentinel port presents itself as a replica to the client library %j",
  async (library) => {
    const client = await connectToFollower(library, 26_379);
    expect(await client.ask("ROLE")).toContain("slave");
    expect(await client.ask("INFO", "replication")).toContain("role:slave");
    expect(await client.ask("HELLO")).toContain("role\r\n$7\r\nreplica");
  },
);

it.each(["rueidis", "valkey", "SE.Redis", "SE.Redis-aspnet", "NRedisStack(.NET_v8)"])(
  "the client library %s, which probes for Redis Cluster, is shown a standalone server",
  async (library) => {
    const client = await connectToFollower(library, null);
    for (const topic of TOPOLOGY) {
      expect(await client.ask("CLUSTER", topic)).toBe(
        "-ERR This instance has cluster support disabled\r\n",
      );
    }
  },
);

it.each(["", "Lettuce", "valkey-py", "GlidePy"])(
  "the client library %j gets the cluster topology",
  async (name) => {
    const client = await connectToFollower(name, null);
    for (const topic of TOPOLOGY) expect(await client.ask("CLUSTER", topic)).toMatch(/^[$*]/);
  },
);
