/** Tests gossip between three node processes. Gossip runs over libp2p and does not use the Raft log. */
import { FERRITE_VERSION } from "@ferrite/node/version";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { report, TestCluster, until } from "./harness/cluster.ts";
import { RespError, type RespValue } from "./harness/resp-client.ts";
import { eventually } from "./harness/eventually.ts";

type Row = ReadonlyMap<string, RespValue>;

function fields(value: RespValue): Row {
  const list = value as readonly RespValue[];
  const pairs = list.flatMap((name, at): [string, RespValue][] =>
    at % 2 === 0 && typeof name === "string" ? [[name, list[at + 1] ?? null]] : [],
  );
  return new Map(pairs);
}

describe("gossip between three nodes", () => {
  let cluster: TestCluster;

  async function gossip(index: number): Promise<Row> {
    return fields(await cluster.call(index, "FERRITE.GOSSIP"));
  }

  /** Returns what node `index` knows about node `of` through gossip. */
  async function row(index: number, of: number): Promise<Row> {
    const rows = (await gossip(index)).get("members") as readonly RespValue[];
    const name = cluster.nodes[of]?.name;
    return rows.map(fields).find((each) => each.get("name") === name) ?? new Map();
  }

  async function knowEachOther(among: readonly number[]): Promise<boolean> {
    for (const index of among) {
      for (const other of among) {
        if ((await row(index, other)).get("applied_index") === null) return false;
      }
    }
    return true;
  }

  beforeAll(async () => {
    cluster = await TestCluster.start({ settings: { "gossip-port": "auto" } });
  });

  afterAll(() => cluster.close());

  it("starts automatically, and every node learns of the others", async () => {
    await until("all nodes know each other", () => knowEachOther([0, 1, 2]));
    const agreedMs = Date.now();
    for (const { index } of cluster.nodes) await cluster.says(index, "gossip port is open");
    const openedMs = cluster.nodes.map(({ index }) => {
      const line = cluster
        .log(index)
        .split("\n")
        .find((each) => each.includes("gossip port is open"));
      return new Date((JSON.parse(line ?? "{}") as { time: string | number }).time).getTime();
    });
    const tookMs = agreedMs - Math.max(...openedMs);
    report(`all three know each other ${tookMs} ms after the last gossip port was opened`);
  });

  it("spreads each member's state, version and addresses", async () => {
    const { port, peerPort, httpPort, name } = cluster.nodes[1];
    await eventually(async () => {
      const memberRow = await row(0, 1);
      expect(Object.fromEntries(memberRow)).toMatchObject({
        name,
        state: "alive",
        suspected_by: [],
        version: FERRITE_VERSION,
        client_address: `127.0.0.1:${port}`,
        peer_address: `127.0.0.1:${peerPort}`,
        http_address: `127.0.0.1:${httpPort}`,
      });
      expect(memberRow.get("certificate_days_left")).toBeGreaterThan(0);
    });
  });

  it("is reported in the metrics", async () => {
    const url = `http://127.0.0.1:${cluster.nodes[0].httpPort}/metrics`;
    await eventually(async () => {
      const lines = (await (await fetch(url)).text()).split("\n");
      expect(lines).toContain("ferrite_gossip_up 1");
      expect(lines).toContain("ferrite_gossip_neighbours 2");
      expect(lines).toContain('ferrite_gossip_member_suspicions{member="node2"} 0');
      expect(lines).toContain('ferrite_gossip_dropped_messages_total{reason="malformed"} 0');
    });
  });

  it("makes the other nodes suspect that a killed member has failed, and clears the suspicion when the member returns", async () => {
    const killedMs = Date.now();
    await cluster.end(2, "SIGKILL");
    const isSuspected = async (index: number): Promise<boolean> => {
      const suspectedBy = (await row(index, 2)).get("suspected_by");
      return Array.isArray(suspectedBy) && suspectedBy.length > 0;
    };
    await until("both suspect it", async () => (await isSuspected(0)) && (await isSuspected(1)));
    const tookMs = Date.now() - killedMs;
    report(`a killed member is suspected by all others after ${tookMs} ms`);
    cluster.spawn(2);
    await cluster.ready(2);
    await until("all nodes know each other", () => knowEachOther([0, 1, 2]));
    await until("no node suspects it", async () => {
      return !(await isSuspected(0)) && !(await isSuspected(1));
    });
  });

  it("disconnects and forgets a removed member", async () => {
    const leader = await cluster.leader();
    const [removed, left] = [0, 1, 2].filter((index) => index !== leader);
    await until("it has two neighbours", async () => (await gossip(left)).get("neighbours") === 2);
    let removedMs = 0;
    // Retry, because the removal is refused if the remaining follower happens to be stalled.
    await eventually(async () => {
      const words = ["FERRITE.MEMBER", "REMOVE", cluster.nodes[removed].name, "WAIT", "100000"];
      removedMs = Date.now();
      expect(await cluster.call(leader, ...words)).not.toBeInstanceOf(RespError);
    });
    await until("one neighbour is left", async () => (await gossip(left)).get("neighbours") === 1);
    const tookMs = Date.now() - removedMs;
    report(`a member that was removed is hung up on after ${tookMs} ms`);
    await until("it is forgotten", async () => (await row(left, removed)).size === 0);
  });
});
