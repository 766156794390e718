/** Tests nodes that ping each other over real UDP sockets. The TCP links between the nodes are faked. */
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { createSocket, type Socket } from "node:dgram";
import { closeSync, mkdtempSync, openSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { NodeFileSystem } from "@ferrite/storage";
import { pino } from "pino";
import { Registry } from "prom-client";
import { expect, it, onTestFinished, vi } from "vitest";
import { ProgressRecorder } from "../../../src/app/startup/safe-mode/progress-recorder.ts";
import type { BusyThread } from "../../../src/cluster/failure-detector/busy-notifier.ts";
import type { ProbeContact, ProbeKey } from "../../../src/engine/membership/membership-ports.ts";
import { probeMetrics } from "../../../src/diagnostics/metrics/peer-metrics.ts";
import { registerMetrics } from "../../../src/diagnostics/metrics/metric.ts";
import { KeyRing } from "../../../src/cluster/failure-detector/key-ring.ts";
import {
  DATAGRAMS_PER_SECOND_MAX,
  MEMBER_DATAGRAMS_PER_SECOND_MAX,
} from "../../../src/cluster/failure-detector/limits.ts";
import { ProbeService } from "../../../src/cluster/failure-detector/probe-service.ts";
import { DATAGRAM_BYTES, Sealer } from "../../../src/cluster/failure-detector/sealed-datagram.ts";

const TIMEOUT_MS = 60_000;
const HOST = "127.0.0.1";
/** The interval at which the test drives the probe service, in place of the replica's tick. */
const TICKS_MS = 50;

/** A node that runs the probe service. The first entry of `members` is the leader. */
class Node {
  readonly warnings: string[] = [];
  readonly givenUp: string[] = [];
  readonly busyPeers: string[] = [];
  readonly excused: string[] = [];
  contact: ProbeContact | null = null;
  isGone = false;
  keyFrom: (from: string, key: ProbeKey) => void = () => undefined;
  readonly id: string;
  readonly service: ProbeService;

  constructor(
    id: string,
    members: readonly { readonly id: string; readonly name: string }[],
    nodes: readonly Node[],
    port: number,
    thread: BusyThread,
  ) {
    this.id = id;
    const nodeOf = (of: string): Node | undefined => nodes.find((each) => each.id === of);
    const logger = pino(
      { level: "warn" },
      { write: (line: string) => this.warnings.push((JSON.parse(line) as { msg: string }).msg) },
    );
    this.service = new ProbeService(
      {
        self: id,
        host: HOST,
        port,
        announce: null,
        announceHost: HOST,
        linkQuietMs: 150,
        leaderSilenceMsMin: 167,
      },
      {
        links: {
          announceProbes: (contact) => (this.contact = contact),
          probeContactOf: (of) => nodeOf(of)?.contact ?? null,
          // A constant byte count means that the TCP links are open but receive no data, so only pings can show that a member is
          // alive.
          heardBytes: () => 1,
          excuseStall: (of) => this.excused.push(of),
          sendProbeKey: (to, key) => {
            nodeOf(to)?.keyFrom(id, key);
            return true;
          },
          onProbeKey: (listener) => (this.keyFrom = listener),
        },
        replica: {
          members: () => members,
          term: () => 1,
          leader: () => (this.givenUp.length > 0 ? null : members[0].id),
          leaderSilenceMs: () => (nodes[0].isGone ? 1000 : 0),
          leaderQuietMs: () => 75,
          peerBusy: (peer, leader) => this.busyPeers.push(`${peer} under ${leader}`) > 0,
          suspectLeader: (leader) => this.givenUp.push(leader),
        },
        thread,
        logger,
        randomBytes,
        lookup: (host) => Promise.resolve(host),
      },
    );
  }
}

const NO_THREAD: BusyThread = { watchTurns: () => undefined };

/**
 * Returns the real worker thread that sends busy notices (datagrams that say "alive, but blocked"), with its disk stalled. A named
 * pipe without a reader simulates the stall, because opening such a pipe blocks.
 */
function threadWithStalledDisk(): BusyThread {
  const dataDir = mkdtempSync(join(tmpdir(), "ferrite-busy-"));
  const file = join(dataDir, "apply-progress.json");
  const directory = { fileSystem: new NodeFileSystem(), dataDir, clusterId: "cluster" };
  // The recorder reads an ordinary file at startup. The file is then replaced by a pipe, on which the recorder's thread blocks.
  writeFileSync(file, "{}");
  vi.spyOn(directory.fileSystem, "open").mockReturnValue(new NodeFileSystem().open(file, "read"));
  rmSync(file);
  execFileSync("mkfifo", [file]);
  const recorder = new ProgressRecorder(directory, { warn: () => undefined });
  onTestFinished(async () => {
    const reader = openSync(file, "r+");
    await recorder.started;
    await recorder.close();
    closeSync(reader);
    rmSync(dataDir, { recursive: true });
  });
  return recorder;
}

function startNodes(
  names: readonly string[],
  port = 0,
  running = names.length,
  thread = NO_THREAD,
): readonly Node[] {
  const members = names.map((name, at) => {
    return { id: `0000000${at}-0000-4000-8000-00000000000a`, name };
  });
  const nodes: Node[] = [];
  for (const { id } of members) nodes.push(new Node(id, members, nodes, port, thread));
  for (const { service } of nodes.slice(0, running)) {
    const ticks = setInterval(() => service.look(), TICKS_MS);
    onTestFinished(() => {
      clearInterval(ticks);
      service.stop();
    });
  }
  return nodes;
}

const until = (condition: () => void | Promise<void>): Promise<void> => {
  return vi.waitFor(condition, { timeout: TIMEOUT_MS, interval: 20 });
};

/** Waits until every node has had a response from every other node. */
async function settled(nodes: readonly Node[]): Promise<void> {
  await until(() => {
    const times = nodes.flatMap(({ service }) =>
      service.watched().map(({ responseMs }) => responseMs),
    );
    expect(times).toHaveLength(nodes.length * (nodes.length - 1));
    expect(times).not.toContain(null);
  });
}

function stop(node: Node): void {
  node.isGone = true;
  node.service.stop();
}

async function metricsOf(node: Node): Promise<string> {
  const registry = new Registry();
  registerMetrics(registry, probeMetrics(node.service));
  return await registry.metrics();
}

function portOf(node: Node): number {
  return Number(node.contact!.address.split(":")[1]);
}

async function openSocket(): Promise<Socket> {
  const socket = createSocket("udp4");
  await new Promise<void>((resolve) => socket.bind(0, HOST, resolve));
  onTestFinished(() => void socket.close());
  return socket;
}

it("While a node's event loop is blocked, its worker thread tells the leader that the node is alive, in valid and never replayed datagrams, even if the disk is stalled", async () => {
  const [leader, follower] = startNodes(["n1", "n2"], 0, 2, threadWithStalledDisk());
  await settled([leader, follower]);
  expect(leader.busyPeers).toEqual([]);
  await until(() => {
    follower.service.turnBegins();
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
    follower.service.turnEnds();
    expect(leader.busyPeers).toContain(`${follower.id} under ${leader.id}`);
  });
  expect(leader.excused).toContain(follower.id);
  expect(leader.service.counters.dropped).toMatchObject({ replayed: 0, forged: 0 });
});

it("Nodes that share the leader's datagram key answer each other's pings, and suspect a leader that stops responding", async () => {
  const nodes = startNodes(["n1", "n2", "n3"]);
  await settled(nodes);
  const [leader, ...others] = nodes;
  stop(leader);
  await until(() => {
    for (const { givenUp, service } of others) {
      // The leader may be listed more than once if the test machine stalled earlier.
      expect(new Set(givenUp)).toEqual(new Set([leader.id]));
      expect(service.of(leader.id).health).toBe("failed");
      expect(service.of(leader.id).pingSentMs).toBeGreaterThan(0);
    }
  });
  // Poll, because on a busy machine the live follower may also have been suspected for a moment.
  await until(async () => {
    expect(others[0].service.of(others[1].id).health).toBe("alive");
    const metrics = await metricsOf(others[0]);
    expect(metrics).toContain('ferrite_probe_member_suspected{member="n1"} 1');
    expect(metrics).toContain('ferrite_probe_member_suspected{member="n3"} 0');
    expect(metrics).toMatch(/^ferrite_probe_leader_suspicions_total [1-9]/m);
    expect(metrics).toMatch(/ferrite_probe_response_seconds\{member="n3"\} 0\.\d+/);
  });
});

it("A node detects a flood of invalid datagrams on its UDP port, and answers pings again after the flood", async () => {
  const nodes = startNodes(["n1", "n2"]);
  await settled(nodes);
  const [target, other] = nodes;
  const socket = await openSocket();
  await until(async () => {
    for (let sent = 0; sent < DATAGRAMS_PER_SECOND_MAX / 10; sent++) {
      socket.send(randomBytes(DATAGRAM_BYTES), portOf(target), HOST);
    }
    expect(target.service.counters.floods).toBeGreaterThan(0);
  });
  const { dropped, received } = target.service.counters;
  expect(dropped.malformed + dropped.unknownSender).toBeGreaterThan(0);
  await until(() => expect(target.service.counters.received).toBeGreaterThan(received));
  await until(() => expect(other.service.of(target.id).pingSentMs).toBeNull());
});

it("Datagrams that exceed the sending member's rate limit are dropped", async () => {
  // The second node is not started; the test sends datagrams in its name.
  const [node, flooder] = startNodes(["n1", "n2"], 0, 1);
  const ring = new KeyRing();
  const session = "0f".repeat(16);
  flooder.keyFrom = (_from, key) => ring.add(key, 0);
  flooder.contact = { address: `${HOST}:1`, session };
  await until(() => expect(ring.newest).not.toBeNull());
  const sealer = new Sealer(flooder.id, session);
  const socket = await openSocket();
  await until(() => {
    for (let sent = 0; sent < MEMBER_DATAGRAMS_PER_SECOND_MAX; sent++) {
      const ping = { kind: "ping", nonce: sent, target: node.id } as const;
      socket.send(sealer.seal(ring.newest!, node.id, ping), portOf(node), HOST);
    }
    expect(node.service.counters.dropped.tooMany).toBeGreaterThan(0);
  });
});

it("A UDP port that is in use by another program causes one warning, and is opened once it is free", async () => {
  const holder = createSocket("udp4");
  await new Promise<void>((resolve) => holder.bind(0, HOST, resolve));
  const [node] = startNodes(["n1"], holder.address().port);
  await until(() => expect(node.warnings).toHaveLength(1));
  expect(node.warnings[0]).toContain("gossip-port");
  expect(node.service.address).toBeNull();
  const { port } = holder.address();
  holder.close();
  await until(() => expect(node.service.address).toBe(`${HOST}:${port}`));
  expect(node.warnings).toHaveLength(1);
});
