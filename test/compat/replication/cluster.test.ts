/** A real Redis server replicates from a Ferrite cluster. The tests cover node failures, tiering (values stored on disk) and shards. */
import { spawn } from "node:child_process";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import type { NodeSession } from "../../../packages/cli/src/connection/node-session.ts";
import { TestCluster } from "../../e2e/harness/cluster.ts";
import { eventually } from "../../e2e/harness/eventually.ts";
import { RawClient } from "../../e2e/harness/raw-client.ts";
import { ShardedCluster } from "../../e2e/harness/sharded-cluster.ts";
import { openSession } from "../key-contents.ts";
import { missingRedis, OLDER_REDIS_SERVER } from "../redis-server.ts";
import { randomWrites } from "./random-writes.ts";
import { caughtUp, expectEqualData, infoOf, send, startReplica, type Replica } from "./replica.ts";

const MEBIBYTE = 1024 * 1024;
const missing = missingRedis() !== null;

function sessionAt(port: number): NodeSession {
  const session = openSession(port);
  onTestFinished(() => session.close());
  return session;
}

async function follow(...options: Parameters<typeof startReplica>): Promise<Replica> {
  const replica = await startReplica(...options);
  onTestFinished(() => replica.stop());
  return replica;
}

describe.skipIf(missing)("a Redis replica of a cluster that keeps some values on disk", () => {
  let cluster: TestCluster;
  const at = (index: number): NodeSession => sessionAt(cluster.nodes[index].port);
  const call = (line: string, index = 0) => cluster.call(index, ...line.split(" "));

  beforeAll(async () => {
    const settings = {
      maxmemory: "16mb",
      maxdisk: "1gb",
      "request-work-limit": "200",
      "repl-allow-incomplete": "yes",
    };
    cluster = await TestCluster.start({ settings });
    await cluster.newestLevel();
  });
  afterAll(() => cluster?.close());

  test("resumes from another node without a full resynchronization each time its source node is killed", async () => {
    const writer = at(0);
    for (let key = 0; key < 1000; key += 50) {
      const requests = Array.from({ length: 50 }, (_, more) => [
        "SET",
        `cold${key + more}`,
        `${key}`.repeat(8000),
      ]);
      await eventually(async () =>
        expect(new Set(await writer.ask(requests))).toEqual(new Set(["OK"])),
      );
    }
    expect(Number((await cluster.info(0, "tiering")).get("tiering_cold_keys"))).toBeGreaterThan(0);
    let followed = await cluster.leader();
    const replica = await follow(cluster.nodes[followed].port);
    await caughtUp(at(followed), replica.session);
    for (let round = 0; round < 3; round++) {
      const next = (followed + 1) % 3;
      const source = at(next);
      const write = (seed: number) =>
        send(
          cluster.nodes[next].port,
          randomWrites(seed, 300, true).filter(
            (words) => !words.some((word) => /^(?:FLUSHDB|VADD|PFADD)$/i.test(word)),
          ),
        );
      const writing = write(10 * round + 2);
      await cluster.end(followed, "SIGKILL");
      await writing;
      await write(10 * round + 4);
      await replica.session.askOne("REPLICAOF", "127.0.0.1", String(cluster.nodes[next].port));
      await write(10 * round + 6);
      await expectEqualData(source, replica.session, { label: `round ${round}` });
      expect(await infoOf(source)).toMatchObject({ sync_partial_ok: "1", sync_full: "0" });
      cluster.spawn(followed);
      await cluster.ready(followed);
      await cluster.caughtUp();
      followed = next;
    }
    const offsets = await Promise.all([0, 1, 2].map((index) => infoOf(at(index))));
    expect(new Set(offsets.map((info) => info["master_replid"])).size).toBe(1);
  });

  test("resumes after a restart of the whole cluster, even if the replica is Redis 7.0", async () => {
    await call("FLUSHALL");
    await call("FUNCTION FLUSH");
    const replica = await follow(cluster.nodes[1].port, [], OLDER_REDIS_SERVER);
    await caughtUp(at(1), replica.session);
    await call("XGROUP CREATE jobs workers 0 MKSTREAM");
    await caughtUp(at(1), replica.session);
    for (const { index } of cluster.nodes) await cluster.end(index, "SIGKILL");
    for (const { index } of cluster.nodes) cluster.spawn(index);
    for (const { index } of cluster.nodes) await cluster.ready(index);
    await eventually(async () => expect(await call("XADD jobs 1-1 a b")).toBe("1-1"));
    await call("XREADGROUP GROUP workers one STREAMS jobs >");
    await expectEqualData(at(1), replica.session);
    expect(await infoOf(at(1))).toMatchObject({ sync_partial_ok: "1", sync_full: "0" });
  });

  test("is not sent data types that Redis cannot store with repl-allow-incomplete, and the node reports the omission in its log and in INFO", async () => {
    await call("BF.ADD seen a");
    const replica = await follow(cluster.nodes[2].port);
    await caughtUp(at(2), replica.session);
    await cluster.says(2, "copy lacks 1 Bloom filter");
    const before = Number((await infoOf(at(2)))["repl_skipped_values"]);
    await call("TOPK.RESERVE top 3");
    await cluster.says(2, "do not receive the writes to top-k lists");
    expect((await infoOf(at(2)))["repl_skipped_values"]).toBe(String(before + 1));
    await call("DEL seen top");
  });

  test("needs the same permissions as a backup, appears in the audit log, and is disconnected when its user loses the permissions", async () => {
    await call("ACL SETUSER copier on >secret +ping +ferrite.backup %R~some:*");
    const login = ["--masteruser", "copier", "--masterauth", "secret"];
    const replica = await follow(cluster.nodes[0].port, login);
    await eventually(async () => expect(JSON.stringify(await call("ACL LOG"))).toContain("copier"));
    expect(await replica.session.askOne("DBSIZE")).toBe(0);
    // Otherwise the permission could arrive between a refused PSYNC and the replica's fallback to SYNC.
    await replica.session.askOne("REPLICAOF", "NO", "ONE");
    await call("ACL SETUSER copier %R~*");
    await replica.session.askOne("REPLICAOF", "127.0.0.1", String(cluster.nodes[0].port));
    await caughtUp(at(0), replica.session);
    expect(await call("CLIENT LIST TYPE replica")).toMatch(/flags=S .*user=copier/);
    expect(JSON.stringify(await call("FERRITE.AUDIT RECENT 50"))).toMatch(/psync/i);
    await call("ACL SETUSER copier resetkeys");
    await call("SET private 1");
    await eventually(async () =>
      expect(await infoOf(replica.session)).toMatchObject({ master_link_status: "down" }),
    );
    expect(await replica.session.askOne("EXISTS", "private")).toBe(0);
  });

  test("is disconnected if it stops reading while writes continue, and needs a full resynchronization once it is behind the backlog", async () => {
    const source = at(0);
    const limits = ["client-output-buffer-limit", "replica 4mb 0 0", "repl-backlog-size", "1mb"];
    expect(await source.askOne("CONFIG", "SET", ...limits)).toBe("OK");
    const slow = await RawClient.connect(cluster.nodes[0].port);
    onTestFinished(() => slow.close());
    await slow.send("PSYNC ? -1\r\n");
    await eventually(async () =>
      expect((await infoOf(source))["slave0"]).toContain("state=online"),
    );
    const [, id, offset] = /\+FULLRESYNC (\w{40}) (\d+)\r\n\$\d+\r\nREDIS/.exec(slow.received)!;
    slow.stopReading();
    for (let count = 0; count < 24; count++)
      expect(await source.askOne("SET", "large", "x".repeat(MEBIBYTE))).toBe("OK");
    await cluster.says(0, "client-output-buffer-limit replica");
    expect(await infoOf(source)).toMatchObject({ connected_slaves: "0" });
    const again = await RawClient.connect(cluster.nodes[0].port);
    onTestFinished(() => again.close());
    await again.send(`PSYNC ${id} ${Number(offset) + 1}\r\n`);
    await again.receives("+FULLRESYNC");
  });

  test("may be `redis-cli --replica`, which then prints each write", async () => {
    const tool = spawn("stdbuf", [
      "-oL",
      "redis-cli",
      "-p",
      String(cluster.nodes[1].port),
      "--replica",
    ]);
    onTestFinished(() => void tool.kill());
    let printed = "";
    tool.stdout.on("data", (text: Buffer) => (printed += text.toString()));
    await eventually(async () => {
      await call("RPUSH changes one");
      expect(printed).toContain('"RPUSH","changes","one"');
    });
  });
});

test.skipIf(missing)(
  "each shard replicates to its own Redis replica, which does a full resynchronization when slots move",
  async () => {
    const cluster = await ShardedCluster.start({ shards: 1, nodes: 1 });
    onTestFinished(() => cluster.close());
    await cluster.addShard();
    const ports = cluster.shards.map(({ nodes }) => nodes[0].port);
    const replicas = [await follow(ports[0]), await follow(ports[1])];
    const write = async (prefix: string) => {
      for (let key = 0; key < 40; key++)
        await cluster.call("HSET", `${prefix}${key}`, "field", "value");
    };
    await write("before");
    for (const [id, port] of ports.entries()) await caughtUp(sessionAt(port), replicas[id].session);
    await cluster.rebalance();
    await write("after");
    await cluster.call(
      "FUNCTION",
      "LOAD",
      "#!lua name=shared\nredis.register_function('f', function() end)",
    );
    for (const [id, port] of ports.entries())
      await expectEqualData(sessionAt(port), replicas[id].session, { databases: ["0"] });
    const sizes = await Promise.all(replicas.map(({ session }) => session.askOne("DBSIZE")));
    expect([Number(sizes[0]) + Number(sizes[1]), sizes.includes(0)]).toEqual([80, false]);
  },
);
