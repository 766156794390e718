import { expect, it } from "vitest";
import { encodeWords } from "../../../../../../test/compat/requests.ts";
import { LEVEL_0_1 } from "../../../../src/engine/feature-level.ts";
import { Evaluator } from "../../commands/evaluator.ts";
import { TestCluster } from "../../../cluster/replica/cluster.ts";

const SCRIPT = "return redis.call('INFO', unpack(ARGV))";

function nodeAt(featureLevel: number): (...words: string[]) => string {
  const node = new Evaluator({ nowMs: () => 1_800_000_000_000 });
  node.featureLevel = featureLevel;
  node.settings.current = { ...node.settings.current, maxMemoryPolicy: "volatile-ttl" };
  return (...words) => node.run(encodeWords(words)).toString();
}

function bulk(...lines: readonly string[]): string {
  const text = lines.map((line) => `${line}\r\n`).join("");
  return `$${text.length}\r\n${text}\r\n`;
}

it("INFO in a script returns a fixed text at the feature level of release 0.1, which later versions must not change", () => {
  const run = nodeAt(LEVEL_0_1);
  run("SET", "a", "1");
  run("SET", "b", "1", "EX", "100");
  expect(run("EVAL", SCRIPT, "0")).toBe(
    bulk(
      "# Server\r\nredis_version:7.0.15\r\nredis_mode:standalone\r\nserver_time_usec:1800000000000000\r\n",
      "# Memory\r\nmaxmemory_policy:volatile-ttl\r\n",
      "# Replication\r\nrole:master\r\n",
      "# Cluster\r\ncluster_enabled:0\r\n",
      "# Keyspace\r\ndb0:keys=2,expires=1,avg_ttl=0",
    ),
  );
  expect(run("EVAL", SCRIPT, "0", "CLUSTER", "cpu")).toBe(bulk("# Cluster", "cluster_enabled:0"));
});

it.each([
  ["EVAL_RO", SCRIPT],
  ["EVAL", `#!lua flags=no-writes\n${SCRIPT}`],
])("INFO in a read-only script does not report the node's role (%s)", (command, script) => {
  const run = nodeAt(LEVEL_0_1);
  expect(run(command, script, "0", "replication")).toBe(bulk("# Replication"));
});

it("nodes with different roles and clocks reach the same state when a script stores the output of INFO", () => {
  const cluster = new TestCluster(3);
  for (const [at, node] of cluster.nodes.entries()) node.clockOffsetMs = 7 * at;
  cluster.runUntil("the level", () =>
    cluster.nodes.every(({ replica }) => replica.machine.members.level >= LEVEL_0_1),
  );
  const storing = "return redis.call('SETEX', KEYS[1], 100, redis.call('INFO', 'all'))";
  const writes = cluster.nodes.map((node) => node.write(0, "EVAL", storing, "1", node.id));
  cluster.runUntil("the answers", () => writes.every(({ outcome }) => outcome === "+OK\r\n"));
  cluster.settle();
  expect(new Set(cluster.nodes.map(({ replica }) => replica.machine.stateHash())).size).toBe(1);
});
