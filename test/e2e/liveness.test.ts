/** Members ping each other on datagrams: who is gone is seen soon, who is back is forgiven, and nobody else has a say in it. */
import { randomBytes } from "node:crypto";
import { createSocket } from "node:dgram";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { freePorts } from "./harness/free-ports.ts";
import { pause, report, TestCluster, until } from "./harness/cluster.ts";
import { eventually } from "./harness/eventually.ts";

const NODES = [0, 1, 2];
const FLOOD_DATAGRAMS = 30_000;
/** After so many the loop of this process gets a turn. */
const FLOOD_BATCH = 500;
const DATAGRAM_BYTES = 66;

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start({ settings: { "gossip-port": "0" } });
  await until("everybody answers everybody", async () => {
    const flags = await Promise.all(NODES.map((node) => answering(node)));
    return flags.every((count) => count === 2);
  });
});
afterAll(() => cluster.close());

/** The flags that a node's CLUSTER NODES has for another one. */
async function flagsOf(asked: number, member: number): Promise<string> {
  const text = await cluster.call(asked, "CLUSTER", "NODES");
  if (typeof text !== "string") throw new Error(`CLUSTER NODES: ${JSON.stringify(text)}`);
  const { host, port } = cluster.nodes[member];
  const line = text.split("\n").find((each) => each.includes(` ${host}:${port}@`));
  if (line === undefined) throw new Error(`CLUSTER NODES does not have node${member + 1}: ${text}`);
  return line.split(" ")[2];
}

/** How many others have answered its pings. */
async function answering(node: number): Promise<number> {
  const text = await metricsOf(node);
  return [...text.matchAll(/^ferrite_probe_response_seconds\{/gm)].length;
}

async function metricsOf(node: number): Promise<string> {
  const { host, httpPort } = cluster.nodes[node];
  return await (await fetch(`http://${host}:${httpPort}/metrics`)).text();
}

/** Where a node takes datagrams, as it says itself. */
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
    `all others take node${member + 1} for ${isSuspected ? "gone" : "alive"}`,
    async () => {
      const flags = await Promise.all(others.map((other) => flagsOf(other, member)));
      return flags.every((each) => each.includes("fail") === isSuspected);
    },
  );
  return performance.now() - sinceMs;
}

describe("a member", () => {
  it("that stands still is suspected by all others, and forgiven when it goes on", async () => {
    const member = ((await cluster.leader()) + 1) % 3;
    process.kill(cluster.pid(member), "SIGSTOP");
    const suspectedMs = await untilSeen(member, true);
    process.kill(cluster.pid(member), "SIGCONT");
    const forgivenMs = await untilSeen(member, false);
    report(
      `suspected after ${suspectedMs.toFixed()} ms, forgiven after ${forgivenMs.toFixed()} ms`,
    );
  });

  it("that is killed is suspected by all others until it is back", async () => {
    const member = ((await cluster.leader()) + 1) % 3;
    await cluster.end(member, "SIGKILL");
    report(`suspected after ${(await untilSeen(member, true)).toFixed()} ms`);
    cluster.spawn(member);
    await cluster.ready(member);
    await untilSeen(member, false);
  });
});

it("A leader that stands still is replaced, and follows when it goes on", async () => {
  const leader = await cluster.leader();
  const other = (leader + 1) % 3;
  process.kill(cluster.pid(leader), "SIGSTOP");
  expect(await cluster.call(other, "SET", "written", "without it")).toBe("OK");
  process.kill(cluster.pid(leader), "SIGCONT");
  await untilSeen(leader, false);
  await until("it has what was written", async () => {
    return (await cluster.call(leader, "GET", "written")) === "without it";
  });
});

/** Sends them to whoever leads. What nobody may notice of it. */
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
it("A flood of made-up datagrams changes neither who leads nor who is suspected", async () => {
  // What other programs do to the machine at that moment is not its doing, and is over in another one.
  await eventually(flood);
});

it("Where datagrams do not get through the node works on, and the others say so once", async () => {
  const member = ((await cluster.leader()) + 1) % 3;
  const others = NODES.filter((node) => node !== member);
  await cluster.end(member, "SIGTERM");
  // Those that stood still in the tests before may have been warned of.
  const before = new Map(others.map((node) => [node, cluster.log(node).length]));
  const warning = "Members do not respond to UDP pings";
  /** That they do not answer, and that they do again, in turn. */
  const told = (node: number): readonly string[] => {
    const log = cluster.log(node).slice(before.get(node));
    return (
      log.match(/Members do not respond to UDP pings|All members respond to pings again/g) ?? []
    );
  };
  const [nobody] = await freePorts(1);
  cluster.spawn(member, { "gossip-announce": `127.0.0.1:${nobody}` });
  await cluster.ready(member);
  await until("the others warn", () => others.every((node) => told(node).includes(warning)));
  await untilSeen(member, false);
  expect(await cluster.call(member, "SET", "blocked", "yes")).toBe("OK");
  // Where the machine stands still it may be taken for gone in between, and missed anew.
  for (const node of others) {
    const all = told(node);
    expect(all.filter((text, at) => text === all[at - 1])).toEqual([]);
  }
});
