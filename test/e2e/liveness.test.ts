/**
 * Tests the UDP failure detector. It must quickly suspect a member that is down, clear the suspicion when the member returns, and
 * ignore datagrams from non-members.
 */
import { randomBytes } from "node:crypto";
import { createSocket } from "node:dgram";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { freePorts } from "./harness/free-ports.ts";
import { pause, report, TestCluster, until } from "./harness/cluster.ts";
import { eventually } from "./harness/eventually.ts";

const NODES = [0, 1, 2];
const FLOOD_DATAGRAMS = 30_000;
/** The test yields to the event loop after this many datagrams. */
const FLOOD_BATCH = 500;
const DATAGRAM_BYTES = 66;

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start({
    settings: { "gossip-port": "0", "announce-cluster-mode": "yes" },
  });
  await until("all nodes respond to each other's pings", async () => {
    const flags = await Promise.all(NODES.map((node) => respondingPeers(node)));
    return flags.every((count) => count === 2);
  });
});
afterAll(() => cluster.close());

/** The flags of `member` in the CLUSTER NODES output of node `asked`. */
async function flagsOf(asked: number, member: number): Promise<string> {
  const text = await cluster.call(asked, "CLUSTER", "NODES");
  if (typeof text !== "string") throw new Error(`CLUSTER NODES: ${JSON.stringify(text)}`);
  const { host, port } = cluster.nodes[member];
  const line = text.split("\n").find((each) => each.includes(` ${host}:${port}@`));
  if (line === undefined) throw new Error(`CLUSTER NODES does not have node${member + 1}: ${text}`);
  return line.split(" ")[2];
}

/** The number of peers that have responded to the node's pings. */
async function respondingPeers(node: number): Promise<number> {
  const text = await metricsOf(node);
  return [...text.matchAll(/^ferrite_probe_response_seconds\{/gm)].length;
}

async function metricsOf(node: number): Promise<string> {
  const { host, httpPort } = cluster.nodes[node];
  return await (await fetch(`http://${host}:${httpPort}/metrics`)).text();
}

/** The failure detector's UDP port, taken from the node's log. */
function datagramPort(node: number): number {
  const ports = [
    ...cluster.log(node).matchAll(/"port":(\d+),"msg":"The failure detector is listening/g),
  ];
  return Number(ports.at(-1)![1]);
}

async function untilSeen(member: number, isSuspected: boolean): Promise<number> {
  const sinceMs = performance.now();
  const others = NODES.filter((node) => node !== member);
  await until(
    `all others consider node${member + 1} ${isSuspected ? "down" : "alive"}`,
    async () => {
      const flags = await Promise.all(others.map((other) => flagsOf(other, member)));
      return flags.every((each) => each.includes("fail") === isSuspected);
    },
  );
  return performance.now() - sinceMs;
}

describe("a member", () => {
  it("that is paused is suspected of failure by all other nodes, until it resumes", async () => {
    const member = ((await cluster.leader()) + 1) % 3;
    process.kill(cluster.pid(member), "SIGSTOP");
    const suspectedMs = await untilSeen(member, true);
    process.kill(cluster.pid(member), "SIGCONT");
    const clearedMs = await untilSeen(member, false);
    report(`suspected after ${suspectedMs.toFixed()} ms, forgiven after ${clearedMs.toFixed()} ms`);
  });

  it("that is killed is suspected of failure by all other nodes, until it restarts", async () => {
    const member = ((await cluster.leader()) + 1) % 3;
    await cluster.end(member, "SIGKILL");
    report(`suspected after ${(await untilSeen(member, true)).toFixed()} ms`);
    cluster.spawn(member);
    await cluster.ready(member);
    await untilSeen(member, false);
  });
});

it("A paused leader is replaced, and catches up when it resumes", async () => {
  const leader = await cluster.leader();
  const other = (leader + 1) % 3;
  process.kill(cluster.pid(leader), "SIGSTOP");
  expect(await cluster.call(other, "SET", "written", "without it")).toBe("OK");
  process.kill(cluster.pid(leader), "SIGCONT");
  await untilSeen(leader, false);
  await until("the old leader has the write", async () => {
    return (await cluster.call(leader, "GET", "written")) === "without it";
  });
});

/**
 * Floods the leader with random datagrams. Checks that no node is suspected, that no election happens, and that a metric counts the
 * flood.
 */
async function flood(): Promise<void> {
  const leader = await cluster.leader();
  const before = await cluster.status(leader);
  const socket = createSocket("udp4");
  try {
    for (let sent = 0; sent < FLOOD_DATAGRAMS; sent += FLOOD_BATCH) {
      for (let each = 0; each < FLOOD_BATCH; each++) {
        socket.send(randomBytes(DATAGRAM_BYTES), datagramPort(leader), cluster.nodes[leader].host);
      }
      await pause(1);
    }
    expect(await cluster.call((leader + 1) % 3, "SET", "flooded", "yes")).toBe("OK");
  } finally {
    socket.close();
  }
  for (const node of NODES) {
    for (const member of NODES) expect(await flagsOf(node, member)).not.toContain("fail");
  }
  const after = await cluster.status(leader);
  expect([after.get("role"), after.get("term")]).toEqual(["leader", before.get("term")]);
  await until("it has noticed the flood", async () => {
    return /^ferrite_probe_floods_total [1-9]/m.test(await metricsOf(leader));
  });
}
it("A flood of random UDP datagrams causes no election, and no member is suspected of failure", async () => {
  // Retries, because other load on the machine can cause an election or a suspicion too.
  await eventually(flood);
});

it("A node that is unreachable over UDP keeps working, and the other nodes warn about it once", async () => {
  const member = ((await cluster.leader()) + 1) % 3;
  const others = NODES.filter((node) => node !== member);
  await cluster.end(member, "SIGTERM");
  // Ignore the log output so far, which may contain warnings about nodes that earlier tests paused.
  const before = new Map(others.map((node) => [node, cluster.log(node).length]));
  const warning = "Members do not respond to UDP pings";
  /** The warnings about missing pings and the notices of recovery, in log order. */
  const pingMessages = (node: number): readonly string[] => {
    const log = cluster.log(node).slice(before.get(node));
    return (
      log.match(/Members do not respond to UDP pings|All members respond to pings again/g) ?? []
    );
  };
  const [unusedPort] = await freePorts(1);
  cluster.spawn(member, { "gossip-announce": `127.0.0.1:${unusedPort}` });
  await cluster.ready(member);
  await until("the others warn", () =>
    others.every((node) => pingMessages(node).includes(warning)),
  );
  await untilSeen(member, false);
  expect(await cluster.call(member, "SET", "blocked", "yes")).toBe("OK");
  // No message may appear twice in a row. A stall of the machine may cause a second warning, but only after a notice of recovery.
  for (const node of others) {
    const all = pingMessages(node);
    expect(all.filter((text, at) => text === all[at - 1])).toEqual([]);
  }
});
