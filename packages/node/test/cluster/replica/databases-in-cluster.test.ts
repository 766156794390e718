/** Tests, in a cluster of three nodes, that keys with the same name in different databases are independent. */
import { describe, expect, it } from "vitest";
import { FEATURE_LEVEL_MAX, LEVEL_0_2 } from "../../../src/engine/feature-level.ts";
import { TestCluster, type TestNode } from "./cluster.ts";
import { pair, waitAt } from "./waiting-client.ts";

function readyCluster(limits: ConstructorParameters<typeof TestCluster>[1] = {}): TestCluster {
  const cluster = new TestCluster(3, { timeoutMs: 2000, ...limits });
  cluster.settleAtLevel(FEATURE_LEVEL_MAX);
  return cluster;
}

function done(cluster: TestCluster, ...pending: readonly { outcome: string | null }[]): void {
  cluster.runUntil("answers", () => pending.every(({ outcome }) => outcome !== null));
}

function sizes({ replica }: TestNode): number[] {
  return [0, 1, 2, 15].map((database) => replica.keyspace.sizeOf(database));
}

function expectSameState(cluster: TestCluster): void {
  cluster.settle();
  const machines = cluster.nodes.map(({ replica }) => replica.machine);
  expect(new Set(machines.map((machine) => machine.stateHash())).size).toBe(1);
  for (const { keyspace } of machines) {
    expect(keyspace.database).toBe(0);
    keyspace.checkInvariants();
  }
  for (const { replica } of cluster.nodes) replica.stop();
}

describe("keys in several databases", () => {
  it("vanish at once with FLUSHDB ASYNC, and an idle cluster frees their memory", () => {
    const cluster = readyCluster();
    cluster.settleAtLevel(LEVEL_0_2);
    const [node] = cluster.followers();
    const pairs = Array.from({ length: 20_000 }, (_, at) => String(at));
    done(
      cluster,
      node.writeIn(0, "SET", "stays", "x"),
      node.writeIn(1, "MSET", ...pairs),
      node.writeIn(1, "HSET", "h", "f", "1"),
      node.writeIn(1, "HPEXPIRE", "h", "20", "FIELDS", "1", "f"),
      node.writeIn(1, "VADD", "v", "VALUES", "2", "1", "0", "element"),
      node.writeIn(1, "FLUSHDB", "ASYNC"),
      node.writeIn(1, "HSET", "h", "f", "new"),
    );
    const { keyspace } = node.replica.machine;
    const heldBytes = keyspace.blockBytes;
    expect([sizes(node), keyspace.hasWaste]).toEqual([[1, 1, 0, 0], true]);
    keyspace.checkInvariants();
    cluster.run(1000);
    expect([sizes(node), keyspace.hasWaste]).toEqual([[1, 1, 0, 0], false]);
    expect(keyspace.blockBytes).toBeLessThan(heldBytes / 100);
    expectSameState(cluster);
  });

  it("expire independently in each database, as do hash fields, and are affected by MOVE and FLUSHDB only in the addressed databases", () => {
    const cluster = readyCluster();
    const [node] = cluster.followers();
    const writes = [0, 1, 15].flatMap((database) => [
      node.writeIn(database, "SET", "stays", String(database)),
      node.writeIn(database, "SET", "goes", "x", "PX", database === 1 ? "100000" : "50"),
      node.writeIn(database, "HSET", "h", "f", "1", "g", "2"),
      node.writeIn(database, "HPEXPIRE", "h", database === 1 ? "50" : "100000", "FIELDS", "1", "f"),
    ]);
    done(cluster, ...writes);
    cluster.run(1000);
    for (const each of cluster.nodes) expect(sizes(each)).toEqual([2, 3, 0, 2]);
    const lengths = [0, 1, 15].map((database) => node.writeIn(database, "HSETNX", "h", "f", "3"));
    done(cluster, ...lengths);
    expect(lengths.map(({ outcome }) => outcome)).toEqual([":0\r\n", ":1\r\n", ":0\r\n"]);
    const moved = node.writeIn(1, "MOVE", "stays", "2");
    const refused = node.writeIn(1, "MOVE", "h", "15");
    done(cluster, moved, refused, node.writeIn(15, "FLUSHDB"));
    expect([moved.outcome, refused.outcome]).toEqual([":1\r\n", ":0\r\n"]);
    cluster.settle();
    for (const each of cluster.nodes) expect(sizes(each)).toEqual([2, 2, 1, 0]);
    expectSameState(cluster);
  });

  it("are swapped together with their expiry times by SWAPDB, also on a node that catches up from a snapshot before or after the swap", () => {
    const cluster = readyCluster({ snapshotLogBytes: 4096 });
    const [node, away] = cluster.followers();
    const expired: boolean[][] = [];
    for (const exchanged of [false, true, false]) {
      away.kill();
      done(cluster, node.writeIn(1, "HSET", "h", "f", "1", "g", "2"));
      done(cluster, node.writeIn(1, "HPEXPIRE", "h", "300", "FIELDS", "1", "f"));
      for (let at = 0; at < 50; at++) {
        done(cluster, node.writeIn(at % 2, "SET", `${at % 6}`, "x".repeat(200), "PX", "100000"));
      }
      if (exchanged) done(cluster, node.write(0, "SWAPDB", "0", "1"));
      away.start();
      cluster.runUntil("all are alike", () => {
        const here = cluster.nodes.filter(({ isUp }) => isUp);
        return here.length === 3 && new Set(here.map((each) => String(sizes(each)))).size === 1;
      });
      done(cluster, node.write(0, "SWAPDB", "1", "0"), node.write(0, "SWAPDB", "1", "15"));
      cluster.run(1000);
      const fields = [0, 1, 15].map((database) => node.writeIn(database, "HSETNX", "h", "f", "3"));
      done(cluster, ...fields);
      expired.push(fields.map(({ outcome }) => outcome === ":1\r\n"));
      cluster.settle();
      expect(new Set(cluster.nodes.map(({ replica }) => replica.machine.stateHash())).size).toBe(1);
    }
    expect(expired).toEqual([
      [true, true, true],
      [false, false, true],
      [true, false, false],
    ]);
    expect(sizes(node)).toEqual([7, 4, 0, 7]);
    expectSameState(cluster);
  });

  it("all reach a restarted node through a snapshot", () => {
    const cluster = readyCluster({ snapshotLogBytes: 4096 });
    const [node, away] = cluster.followers();
    away.kill();
    for (let at = 0; at < 100; at++) {
      done(cluster, node.writeIn(at % 3, "RPUSH", `list:${at % 5}`, "x".repeat(200)));
    }
    away.start();
    cluster.runUntil("all are alike", () => {
      return (
        new Set(cluster.nodes.map(({ isUp, replica }) => isUp && replica.keyspace.size)).size === 1
      );
    });
    expect(sizes(away)).toEqual([5, 5, 5, 0]);
    expectSameState(cluster);
  });

  it("wake only clients that are blocked in the same database, and get back an element that was popped for a disconnected client", () => {
    const cluster = readyCluster();
    const [one, other] = cluster.followers();
    const waiting = waitAt(cluster, one, ["BLPOP", "q", "0"], Infinity, 1);
    const leaving = waitAt(cluster, one, ["BLPOP", "q", "0"], Infinity, 1);
    cluster.runUntil("two in line", () =>
      cluster.nodes.every(({ replica }) => replica.machine.waiting.clients.count === 2),
    );
    done(cluster, other.write(0, "RPUSH", "q", "of 0"));
    cluster.run(200);
    expect(waiting.answer).toBeNull();
    done(cluster, other.writeIn(1, "RPUSH", "q", "a", "b"));
    leaving.request.leave();
    cluster.runUntil("an answer", () => waiting.answer !== null);
    expect(waiting.answer).toBe(pair("q", "a"));
    cluster.run(1000);
    const left = [other.writeIn(1, "LPOP", "q"), other.writeIn(0, "LPOP", "q")];
    done(cluster, ...left);
    expect(left.map(({ outcome }) => outcome)).toEqual(["$1\r\nb\r\n", "$4\r\nof 0\r\n"]);
    expectSameState(cluster);
  });
});
