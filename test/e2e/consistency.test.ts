/** The guarantees of reads and writes on each of three nodes, with and without a quorum. */
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { TestCluster, pause, report, until } from "./harness/cluster.ts";
import { RespError, type RespClient, type RespValue } from "./harness/resp-client.ts";
import { eventually } from "./harness/eventually.ts";

const NODES = [0, 1, 2];
const ROUNDS = 200;
/**
 * The proposal timeout of the node that loses its quorum. The other nodes keep the default, which is long enough for a busy
 * machine.
 */
const PROPOSAL_TIMEOUT_MS = 1500;
const ALONE = {
  "proposal-timeout-ms": String(PROPOSAL_TIMEOUT_MS),
  // A node without a quorum rejects all requests once its ACL state is this old. The limit is raised so that the tests have enough
  // time on a busy machine.
  "acl-max-staleness-ms": "600000",
};

let cluster: TestCluster;
let clients: RespClient[];
beforeAll(async () => {
  cluster = await TestCluster.start();
  clients = await Promise.all(NODES.map((node) => cluster.client(node)));
});
afterAll(async () => {
  for (const client of clients ?? []) client.close();
  await cluster.close();
});

function errorText(reply: RespValue): string {
  return reply instanceof RespError ? reply.text : `no error: ${JSON.stringify(reply)}`;
}

describe("reads", () => {
  it("use leases unless the connection selects another consistency level", async () => {
    const [client] = clients as [RespClient];
    expect(await client.call("FERRITE.CONSISTENCY")).toBe("lease");
    expect(await client.call("FERRITE.CONSISTENCY", "LOCAL")).toBe("OK");
    expect(await client.call("FERRITE.CONSISTENCY")).toBe("local");
    const other = await cluster.client(0);
    expect(await other.call("FERRITE.CONSISTENCY")).toBe("lease");
    other.close();
    expect(errorText(await client.call("FERRITE.CONSISTENCY", "eventual"))).toMatch(
      /^ERR consistency must be one of/,
    );
    for (const each of clients)
      expect(await each.call("FERRITE.CONSISTENCY", "session")).toBe("OK");
  });

  it("at the linearizable level never miss a key that is persisted just before it expires", async () => {
    const lifeMs = 20;
    const readers = await Promise.all(NODES.map((node) => cluster.client(node)));
    for (const reader of readers) await reader.call("FERRITE.CONSISTENCY", "linearizable");
    const writer = clients[await cluster.leader()];
    let renewed = 0;
    for (let round = 0; round < ROUNDS / 2; round++) {
      // PERSIST is sent this many milliseconds before the key expires. On a busy machine that may be too late, so the margin grows
      // until one PERSIST has succeeded.
      const leadMs = (round % 4) + (renewed === 0 ? round : 0);
      const endsAtMs = Date.now() + lifeMs + leadMs;
      await writer.call("SET", "lock", "owner", "PXAT", String(endsAtMs));
      const renewal = pause(Math.max(0, endsAtMs - Date.now() - leadMs)).then(() =>
        writer.call("PERSIST", "lock"),
      );
      const seen: RespValue[] = [];
      while (Date.now() <= endsAtMs + 5) seen.push(await readers[round % 3].call("GET", "lock"));
      if ((await renewal) !== 1) continue;
      renewed++;
      expect(seen, `round ${round}`).not.toContain(null);
    }
    report(`${renewed} of ${ROUNDS / 2} locks were renewed in time`);
    expect(renewed).toBeGreaterThan(0);
    for (const reader of readers) reader.close();
  });

  it("see the connection's own writes immediately, whichever node it uses, even within one pipeline", async () => {
    for (let round = 0; round < ROUNDS; round++) {
      const client = clients[round % 3];
      const value = String(round);
      const replies = client.pipeline([
        ["SET", "own", value],
        ["GET", "own"],
        ["STRLEN", "own"],
      ]);
      expect(await Promise.all(replies)).toEqual(["OK", value, value.length]);
    }
  });

  it("never go backwards on one connection while another node writes", async () => {
    const [writer, reader] = [clients[1], clients[2]];
    await writer.call("SET", "forward", "0");
    const writes = (async () => {
      for (let round = 0; round < ROUNDS; round++) await writer.call("INCR", "forward");
    })();
    let newest = 0;
    while (newest < ROUNDS) {
      const seen = Number(await reader.call("GET", "forward"));
      expect(seen).toBeGreaterThanOrEqual(newest);
      newest = seen;
    }
    await writes;
  });

  it("at the linearizable level see a write that another node has just acknowledged", async () => {
    const readers = await Promise.all(NODES.map((node) => cluster.client(node)));
    for (const reader of readers) await reader.call("FERRITE.CONSISTENCY", "linearizable");
    for (let round = 0; round < ROUNDS; round++) {
      const writer = clients[round % 3];
      expect(await writer.call("SET", "fresh", String(round))).toBe("OK");
      const seen = await Promise.all(readers.map((reader) => reader.call("GET", "fresh")));
      expect(seen).toEqual(NODES.map(() => String(round)));
    }
    for (const reader of readers) reader.close();
  });
});

describe("WAIT", () => {
  it.each(NODES)("sent to node %i counts the two other nodes as replicas", async (node) => {
    const client = clients[node];
    expect(await client.call("SET", "waited", "1")).toBe("OK");
    expect(await client.call("WAIT", "2", "60000")).toBe(2);
    expect(await client.call("WAIT", "1", "60000")).toBeGreaterThanOrEqual(1);
    expect(await client.call("WAIT", "0", "0")).toBeGreaterThanOrEqual(1);
  });

  it("for all other nodes makes the preceding write visible to reads on every node", async () => {
    const missed: number[] = [];
    let slow = 0;
    for (let round = 0; round < ROUNDS; round++) {
      const sinceMs = performance.now();
      await clients[round % 3].call("SET", "waited", String(round));
      expect(await clients[round % 3].call("WAIT", "2", "0")).toBe(2);
      const read = await Promise.all(clients.map((client) => client.call("GET", "waited")));
      // WAIT waits at most a second for a node to apply the write, and skips a node that was recently that slow. So slow rounds are
      // not checked.
      if (performance.now() - sinceMs >= 1000) {
        slow++;
        await cluster.caughtUp();
      } else if (read.some((value) => value !== String(round))) missed.push(round);
    }
    expect(slow).toBeLessThan(ROUNDS);
    expect(missed).toEqual([]);
  });

  it("with a negative or huge replica count sends no malformed message between nodes", async () => {
    const most = "9223372036854775807";
    for (const client of clients) {
      await client.call("SET", "waited", "3");
      for (const wanted of ["-1", `-${most}`, most]) {
        expect(await client.call("WAIT", wanted, "50")).toBeGreaterThanOrEqual(1);
      }
      expect(await client.call("WAITAOF", "0", most, "50")).toHaveLength(2);
    }
    for (const node of NODES) expect(cluster.log(node)).not.toContain("A frame is malformed");
  });

  it("for more replicas than exist returns the actual count when its timeout expires", async () => {
    const client = clients[0];
    await client.call("SET", "waited", "2");
    expect(await client.call("WAIT", "2", "60000")).toBe(2);
    // Retry: a follower gets the count from the leader, and if that reply misses the timeout, the follower reports only the minimum
    // that a quorum guarantees.
    await eventually(async () => {
      const startedAtMs = performance.now();
      const count = await client.call("WAIT", "5", "200");
      expect(performance.now() - startedAtMs).toBeGreaterThanOrEqual(190);
      expect(count).toBe(2);
    });
  });
});

describe("INFO replication", () => {
  it("reports a master without replicas on every node", async () => {
    for (const node of NODES) {
      const info = await cluster.info(node, "replication");
      expect([info.get("role"), info.get("connected_slaves")]).toEqual(["master", "0"]);
    }
  });
});

describe("a follower whose two peers were killed", () => {
  let left: number;
  let client: RespClient;
  let other: RespClient;
  let others: number[];
  /** The values sent with `SET alone` that were refused with CLUSTERDOWN, which guarantees that they were not applied. */
  const refused = new Set<RespValue>();

  beforeAll(async () => {
    const leader = await cluster.leader();
    left = (leader + 1) % 3;
    others = NODES.filter((node) => node !== left);
    await cluster.end(left, "SIGTERM");
    cluster.spawn(left, ALONE);
    await cluster.ready(left);
    clients[left] = await cluster.client(left);
    client = clients[left];
    other = await cluster.client(left);
    // Retries, because this node's proposal timeout is short.
    await eventually(async () => {
      expect(await client.call("MSET", "kept", "value", "counter", "10")).toBe("OK");
    });
    await client.call("FERRITE.CONSISTENCY", "session");
    await eventually(async () => expect(await client.call("GET", "kept")).toBe("value"));
    await Promise.all(others.map((node) => cluster.end(node, "SIGKILL")));
  });

  it("fails writes with CLUSTERDOWN or UNKNOWNOUTCOME after proposal-timeout-ms, and later refuses them at once", async () => {
    const startedAtMs = performance.now();
    const replies = await Promise.all([
      client.call("INCR", "counter"),
      other.call("SET", "alone", "1"),
    ]);
    const tookMs = performance.now() - startedAtMs;
    report(
      `without a majority a write is answered after ${Math.round(tookMs)} ms: ${errorText(replies[0])}`,
    );
    for (const reply of replies) expect(errorText(reply)).toMatch(/^(CLUSTERDOWN|UNKNOWNOUTCOME) /);
    let attempts = 0;
    await until("writes are refused at once", async () => {
      const before = performance.now();
      const value = `attempt ${++attempts}`;
      const reply = errorText(await client.call("SET", "alone", value));
      if (!reply.startsWith("CLUSTERDOWN ")) return false;
      refused.add(value);
      return performance.now() - before < PROPOSAL_TIMEOUT_MS / 2;
    });
  });

  it("still serves reads at the session and local consistency levels", async () => {
    expect(await client.call("GET", "kept")).toBe("value");
    await client.call("FERRITE.CONSISTENCY", "local");
    expect(await client.call("GET", "kept")).toBe("value");
    expect(await client.call("EXISTS", "alone")).toBe(0);
    // If this node became leader before its peers were killed, it needs a moment to step down.
    await eventually(async () => {
      const info = await cluster.info(left, "raft");
      expect(info.get("raft_role")).not.toBe("leader");
      expect(info.get("raft_leader_id")).toBe("");
    });
  });

  it.each(["lease", "linearizable", "session"])(
    "fails the first read after a connection selects the consistency level %s",
    async (level) => {
      await client.call("FERRITE.CONSISTENCY", level);
      expect(errorText(await client.call("GET", "kept"))).toMatch(/^CLUSTERDOWN /);
    },
  );

  it("serves again when a peer returns, and has not applied the refused writes", async () => {
    cluster.spawn(others[0]);
    await cluster.ready(others[0]);
    await until(
      "a write is accepted",
      async () => (await other.call("SET", "again", "1")) === "OK",
    );
    await client.call("FERRITE.CONSISTENCY", "linearizable");
    let found: RespValue = null;
    await until("a read is confirmed", async () => {
      found = await client.call("MGET", "again", "counter", "alone");
      return !(found instanceof RespError);
    });
    const [again, counter, alone] = found as unknown as readonly RespValue[];
    expect(again).toBe("1");
    expect(["10", "11"]).toContain(counter);
    expect(refused.size).toBeGreaterThan(0);
    expect(refused.has(alone)).toBe(false);
  });
});

describe("a node that was killed and restarted", () => {
  it("never returns an older value than it returned before the restart (R21)", async () => {
    // Restart all nodes, to drop the special settings of the previous tests.
    await cluster.endAll();
    for (const node of NODES) cluster.spawn(node);
    await Promise.all(NODES.map((node) => cluster.ready(node)));
    const restarted = ((await cluster.leader()) + 1) % 3;
    const before = await cluster.client(restarted);
    const commands = Array.from({ length: 20_000 }, () => ["INCR", "shown"]);
    const counts = await Promise.all(before.pipeline(commands));
    const shown = await before.call("GET", "shown");
    expect(shown).toBe("20000");
    expect(counts.at(-1)).toBe(20_000);
    before.close();
    await cluster.end(restarted, "SIGKILL");
    cluster.spawn(restarted);
    let loading = 0;
    let seen: RespValue = null;
    // Start reading as soon as the node accepts connections, to catch a stale reply while it is still catching up.
    await until("a read is answered", async () => {
      seen = await cluster.call(restarted, "GET", "shown").catch(() => null);
      if (seen instanceof RespError) {
        expect(seen.text).toBe("LOADING Redis is loading the dataset in memory");
        loading++;
      }
      return typeof seen === "string";
    });
    report(`reads refused with LOADING until the restarted node had caught up: ${loading}`);
    expect(seen).toBe(shown);
  });
});
