/** Tests a Raft log that is far larger than its in-memory cache, so that entries must be read back from the encrypted disks. */
import { randomBytes } from "node:crypto";
import { expect, it, onTestFinished } from "vitest";
import { TestCluster } from "./harness/cluster.ts";
import { digest } from "./harness/digest.ts";

const NODES = [0, 1, 2];
const WRITES = 200;
const PIECE_BYTES = 50_000;

it("a follower catches up from the log on the leader's disk, and all nodes replay that log after a restart", async () => {
  const cluster = await TestCluster.start({
    settings: {
      "log-cache-bytes": "1mb",
      "log-segment-bytes": "1mb",
      "at-rest-encryption": "yes",
      "at-rest-key": randomBytes(32).toString("hex"),
    },
  });
  onTestFinished(() => cluster.close());
  const sum = async (field: string): Promise<number> => {
    const sections = await Promise.all(NODES.map((node) => cluster.info(node, "raft")));
    return sections.reduce((total, section) => total + Number(section.get(field)), 0);
  };
  const leader = await cluster.leader();
  const follower = (leader + 1) % 3;
  await cluster.end(follower, "SIGKILL");
  await cluster.call(leader, "ACL", "SETUSER", "early", "on");
  for (let write = 0; write < WRITES; write++) {
    await cluster.call(leader, "APPEND", `key:${write % 20}`, `${write}`.padEnd(PIECE_BYTES));
  }
  const expected = await digest(cluster, leader);
  cluster.spawn(follower);
  await cluster.ready(follower);
  expect(await digest(cluster, follower)).toEqual(expected);
  expect(await sum("raft_snapshot_bytes_sent")).toBe(0);
  expect(await sum("raft_log_bytes_read")).toBeGreaterThan(0.8 * WRITES * PIECE_BYTES);

  await cluster.endAll();
  for (const node of NODES) cluster.spawn(node);
  for (const node of NODES) {
    await cluster.ready(node);
    expect(await digest(cluster, node)).toEqual(expected);
    expect(await cluster.call(node, "ACL", "USERS")).toEqual(["default", "early"]);
  }
});
