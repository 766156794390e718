/** Tests the replies of the CLUSTER commands, INFO and HELLO in a sharded cluster. */
import { beforeEach, describe, expect, it } from "vitest";
import { toolNodeId } from "../../../src/server/commands/cluster/topology.ts";
import type { ShardNode } from "../../../src/cluster/shards/shards-view.ts";
import type { ShardChange } from "../../../src/engine/shards/slot-map.ts";
import { FakeShards, memberNamed, type FakeShardNode } from "../../cluster/shards/fake-shards.ts";
import type { RawClient } from "./support/raw-client.ts";
import { startTestServer } from "./support/test-server.ts";

const [B1, B2, B3] = ["b1", "b2", "b3"].map(toolNodeId);
let client: RawClient;
let shards: FakeShardNode;
let self: string;
let isInContact: boolean;
let changes: ShardChange[];

function nodeNamed(name: string, more: Partial<ShardNode> = {}): ShardNode {
  const rest = { tlsAddress: null, httpAddress: null, isUp: true, appliedIndex: 9 };
  return { ...memberNamed(name), ...rest, ...more };
}

beforeEach(async () => {
  shards = new FakeShards(["a1", "b1", "b2", "b3"]).node("a1");
  const test = await startTestServer({ shards });
  self = toolNodeId(test.replica.nodeId);
  isInContact = true;
  changes = [];
  const own = [nodeNamed("a1", { id: test.replica.nodeId })];
  const others = [
    nodeNamed("b2", { tlsAddress: "host:8012" }),
    nodeNamed("b1", { isUp: false }),
    nodeNamed("b3"),
  ];
  shards.statusOf = (id) =>
    id === 0
      ? { term: 1, isInContact: true, nodes: own }
      : { term: 70, isInContact, nodes: others };
  shards.change = (change, _actor, done) => {
    changes.push(change);
    setImmediate(done, null);
  };
  client = await test.connect();
});

/** Sends a command, and returns the strings and numbers of its reply, separated by spaces. */
async function ask(command: string): Promise<string> {
  const lines = (await client.ask(...command.split(" "))).trimEnd().split("\r\n");
  return lines.filter((line) => !/^[*$]\d/.test(line)).join(" ");
}

describe("In a sharded cluster", () => {
  it("CLUSTER SLOTS lists the ranges in order with the leader first, and shows a moved slot before the slot map is updated", async () => {
    const [a, b] = [`host :7001 ${self}`, `host :7012 ${B2} host :7013 ${B3}`];
    expect(await ask("CLUSTER SLOTS")).toBe(`:0 :8191 ${a} :8192 :16383 ${b}`);
    const move = { moveId: 1, attempt: 1, timeMs: 0, changeCount: 0, failure: null };
    shards.update({
      owned: [[1, 8191]],
      outgoing: { ...move, to: 1, slots: [[0, 0]], phase: "given" },
    });
    expect(await ask("CLUSTER SLOTS")).toBe(`:0 :0 ${b} :1 :8191 ${a} :8192 :16383 ${b}`);
  });

  it("CLUSTER NODES and REPLICAS show the roles and health of all shards", async () => {
    const replicas = [
      `${B1} host:7011@17011 slave,fail ${B2} 0 0 70 disconnected`,
      `${B3} host:7013@17013 slave ${B2} 0 0 70 connected`,
    ];
    expect((await ask("CLUSTER NODES")).split("\n")).toEqual([
      `${self} host:7001@17001 myself,master - 0 0 1 connected 0-8191`,
      `${B2} host:7012@17012 master - 0 0 70 connected 8192-16383`,
      ...replicas,
    ]);
    expect(await ask(`CLUSTER REPLICAS ${B2}`)).toBe(replicas.join(" "));
    expect(await ask(`CLUSTER REPLICAS ${B3}`)).toMatch(/not a master/);
  });

  it("CLUSTER SHARDS includes the TLS port", async () => {
    expect(await ask("CLUSTER SHARDS")).toContain(
      `slots :8192 :16383 nodes id ${B2} port :7012 tls-port :8012 ip host endpoint host ` +
        "role master replication-offset :9 health online",
    );
  });

  it("CLUSTER INFO reports the state ok while another shard is unreachable", async () => {
    expect(await ask("CLUSTER INFO")).toMatch(
      /slots_ok:16384 .* cluster_known_nodes:4 cluster_size:2 cluster_current_epoch:70/,
    );
    isInContact = false;
    expect(await ask("CLUSTER INFO")).toMatch(/state:ok .*slots_ok:8192 cluster_slots_pfail:8192/);
  });

  it("INFO and HELLO announce cluster mode", async () => {
    expect(await ask("INFO")).toMatch(/redis_mode:cluster .* cluster_enabled:1/);
    expect(await ask("HELLO")).toContain("mode cluster");
  });

  it("CLUSTER MIGRATESLOTS merges adjacent ranges, and requests that the slots move to the shard of the named node", async () => {
    expect(await ask(`CLUSTER MIGRATESLOTS slotsrange 50 60 0 5 6 9 node ${B3}`)).toBe("+OK");
    const slots = [
      [0, 9],
      [50, 60],
    ];
    expect(changes).toEqual([{ kind: "move", slots, to: 1 }]);
  });

  it.each([
    [`SLOTSRANGE 1 2 3 NODE ${B1}`, /syntax error/],
    [`SLOTS 1 2 NODE ${B1}`, /syntax error/],
    [`SLOTSRANGE 1 16384 NODE ${B1}`, /out of range slot/],
    [`SLOTSRANGE -1 2 NODE ${B1}`, /out of range slot/],
    [`SLOTSRANGE 2 1 NODE ${B1}`, /greater than end slot/],
    ["SLOTSRANGE 1 2 NODE nobody", /Unknown node nobody/],
  ])("CLUSTER MIGRATESLOTS refuses %s", async (words, error) => {
    expect(await ask(`CLUSTER MIGRATESLOTS ${words}`)).toMatch(error);
    expect(changes).toEqual([]);
  });
});
