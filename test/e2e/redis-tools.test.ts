/** Behavior that Redis tools and frameworks expect from a single server, tested on the followers of a cluster. */
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { missingRedis } from "../compat/redis-server.ts";
import { TestCluster, until } from "./harness/cluster.ts";

const run = promisify(execFile);
let cluster: TestCluster;
let [here, there] = [0, 0];
const call = (line: string) => cluster.call(here, ...line.split(" "));

beforeAll(async () => {
  cluster = await TestCluster.start();
  await cluster.newestLevel();
  const leader = await cluster.leader();
  [here, there] = [(leader + 1) % 3, (leader + 2) % 3];
});
afterAll(() => cluster?.close());

it.skipIf(missingRedis() !== null)(
  "a follower sends an RDB file to `redis-cli --rdb`, but only for a user with the permissions for an export",
  async () => {
    const folder = mkdtempSync(join(tmpdir(), "ferrite-rdb-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const file = join(folder, "dump.rdb");
    for (const line of [
      "SETRANGE long 20000000 x",
      "HSET h a 1",
      "XADD x * a 1",
      "SET t 1 EX 1000",
      "BF.ADD skipped a",
    ])
      await call(line);
    const download = async (rules: string) => {
      await call(`ACL SETUSER u reset on nopass ${rules}`);
      return run("redis-cli", [
        "-p",
        String(cluster.nodes[there].port),
        "--user",
        "u",
        "--pass",
        "x",
        "--rdb",
        file,
      ]);
    };
    for (const rules of ["+@all ~h", "+@all -ferrite.backup ~*", "+@all ~* db=0"])
      await expect(download(rules)).rejects.toThrow("NOPERM");
    await expect(download("+ferrite.backup %R~*")).rejects.toThrow("would lack 1 Bloom filter");
    await call("DEL skipped");
    await download("+ferrite.backup %R~*");
    expect((await run("redis-check-rdb", [file])).stdout).toMatch(
      /Checksum OK.*4 keys read.*1 expires/s,
    );
  },
);

it("CONFIG SET notify-keyspace-events on one follower enables keyspace events on another, even after that node restarts", async () => {
  expect(await call("CONFIG SET notify-keyspace-events AEn set-max-listpack-entries 4")).toBe("OK");
  await cluster.caughtUp();
  await cluster.call(there, "SAVE");
  await cluster.end(there, "SIGTERM");
  cluster.spawn(there);
  await cluster.ready(there);
  expect(
    await cluster.call(there, "CONFIG", "GET", "notify-*", "set-max-listpack-entries"),
  ).toEqual(["notify-keyspace-events", "AE", "set-max-listpack-entries", "4"]);
  let received = "";
  const socket = connect(cluster.nodes[there].port, "127.0.0.1").on(
    "data",
    (bytes) => (received += bytes.toString()),
  );
  onTestFinished(() => void socket.destroy());
  socket.write("SUBSCRIBE __keyevent@0__:new\r\n");
  await until("the subscription is confirmed", () => received.includes(":1"));
  await call("SET session 1");
  await until("the event arrives", () => received.includes("session"));
});
