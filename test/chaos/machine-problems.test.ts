/**
 * One of three nodes suffers common machine problems: a full data disk, a full log volume, file descriptor exhaustion and a one-minute
 * pause. The clients of the other nodes must see no error.
 */
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, it } from "vitest";
import { TestCluster, pause, report, until } from "../e2e/harness/cluster.ts";
import { RespClient, RespError, type RespValue } from "../e2e/harness/resp-client.ts";
import { SmallDisk } from "../e2e/harness/small-disk.ts";
import { Load } from "../e2e/load/load.ts";

const MEBIBYTE = 1024 ** 2;
const TROUBLED = 0;
const OTHERS = [1, 2];
const NODES = [TROUBLED, ...OTHERS];
/** The size of the data disk. It holds all writes of these tests, so it is full only when a test fills it on purpose. */
const DISK_BYTES = 256 * MEBIBYTE;
const SEGMENT_BYTES = MEBIBYTE;
const DESCRIPTORS_MAX = 256;
const SUSPENDED_MS = 60_000;
/**
 * How long a node that cannot store new entries keeps serving reads. It is longer than a busy machine needs to send the test's reads,
 * and shorter than SUSPENDED_MS.
 */
const STALENESS_MS = 50_000;
const VALUE = "x".repeat(10_000);
const TIMEOUT_MS = 900_000;

const canMount = SmallDisk.isPossible();
if (!canMount) report("this user may not mount a tmpfs: the test of a troubled machine is skipped");

let directory: string;
let data: SmallDisk;
let logs: SmallDisk;
let cluster: TestCluster;
let load: Load;
const idle: RespClient[] = [];

beforeAll(async () => {
  if (!canMount) return;
  directory = mkdtempSync(join(tmpdir(), "ferrite-troubled-"));
  data = SmallDisk.mount(DISK_BYTES)!;
  logs = SmallDisk.mount(MEBIBYTE)!;
  const shell = `ulimit -n ${DESCRIPTORS_MAX}; exec "$@" >>"${join(logs.directory, "log")}" 2>&1`;
  cluster = await TestCluster.start({
    settings: {
      "log-segment-bytes": String(SEGMENT_BYTES),
      "password-hash-iterations": "1000",
      "disk-stall-timeout-ms": "0",
      "acl-max-staleness-ms": String(STALENESS_MS),
    },
    dataDir: (name) => (name === "node1" ? data.directory : null),
    launcherOf: (index) => (index === TROUBLED ? ["sh", "-c", shell, "sh"] : []),
  });
  load = new Load(cluster, { name: "troubled", nodes: OTHERS });
  await load.start();
});
afterEach(() => {
  for (const client of idle.splice(0)) client.close();
});
afterAll(async () => {
  await cluster?.close();
  data?.unmount();
  logs?.unmount();
  if (directory !== undefined) rmSync(directory, { recursive: true });
});

/**
 * Writes four Raft log segments' worth of data through a healthy node. That exceeds the preallocated space, so every node needs new
 * segment files.
 */
async function writeSegments(prefix: string): Promise<void> {
  const client = await cluster.client(OTHERS[0]);
  for (let at = 0; at < (4 * SEGMENT_BYTES) / VALUE.length; at++) {
    expect(await client.call("SET", `${prefix}:${at}`, VALUE)).toBe("OK");
  }
  client.close();
}

function textOf(reply: RespValue): string {
  return reply instanceof RespError ? reply.text : JSON.stringify(reply);
}

/** Waits until the troubled node has rejoined the cluster on its own and can read the newest write. */
async function waitUntilCaughtUp(): Promise<void> {
  await cluster.ready(TROUBLED);
  const client = await cluster.client(OTHERS[0]);
  const mark = `back:${Date.now()}`;
  await client.call("SET", mark, "1");
  client.close();
  await until("the troubled node has the newest write", async () => {
    return (await cluster.call(TROUBLED, "GET", mark)) === "1";
  });
}

/** Checks that no write through the healthy nodes was refused or had an unknown outcome. */
async function expectNoErrorsOnOthers(): Promise<void> {
  await load.acknowledged(20);
  expect(load.count("refused") + load.count("unknown")).toBe(0);
  load.mark();
}

it.skipIf(!canMount)(
  "a node serves local reads while the disks for its data and its log output are full, and recovers when space is freed",
  async () => {
    data.fill();
    logs.fill();
    await writeSegments("full");
    await until("the node refuses writes for lack of disk space", async () => {
      return textOf(await cluster.call(TROUBLED, "SET", "refused", "1")).startsWith("NOSPACE ");
    });
    const client = await cluster.client(TROUBLED);
    // The node cannot store the latest writes, so it must not serve a linearizable read.
    expect(textOf(await client.call("STRLEN", "full:0"))).toMatch(/^CLUSTERDOWN /);
    expect(await client.call("FERRITE.CONSISTENCY", "local")).toBe("OK");
    await until("the node serves a local read", async () => {
      return (await client.call("STRLEN", "full:0")) === VALUE.length;
    });
    client.close();
    const { httpPort } = cluster.nodes[TROUBLED];
    const alive = await fetch(`http://127.0.0.1:${httpPort}/livez`);
    expect(`${alive.status} ${await alive.text()}`).toBe("200 ok\n");
    await expectNoErrorsOnOthers();
    data.freeSpace();
    logs.freeSpace();
    await waitUntilCaughtUp();
  },
  TIMEOUT_MS,
);

it.skipIf(!canMount)(
  "a node keeps appending to its Raft log when clients have used up all file descriptors",
  async () => {
    const { port, httpPort } = cluster.nodes[TROUBLED];
    for (let at = 0; at < DESCRIPTORS_MAX; at++) {
      // Connections are refused once no descriptor is left, which is the goal here.
      const client = await RespClient.connect(port, "127.0.0.1").catch(() => null);
      if (client !== null) idle.push(client);
    }
    // RESP clients cannot use up all descriptors, because `maxclients` keeps some in reserve. HTTP connections are not subject to
    // that limit, so they take the rest.
    const others = Array.from({ length: DESCRIPTORS_MAX }, () => connect(httpPort, "127.0.0.1"));
    for (const socket of others) socket.on("error", () => socket.destroy());
    const descriptors = `/proc/${cluster.pid(TROUBLED)}/fd`;
    await until("no descriptor is left", () => {
      return readdirSync(descriptors).length >= DESCRIPTORS_MAX;
    });
    await writeSegments("descriptors");
    await expectNoErrorsOnOthers();
    const openClient = idle.find((client) => client.isOpen);
    await until("an open connection is served", async () => {
      return (await openClient?.call("STRLEN", "descriptors:0")) === VALUE.length;
    });
    for (const client of idle.splice(0)) client.close();
    for (const socket of others) socket.destroy();
    await waitUntilCaughtUp();
  },
  TIMEOUT_MS,
);

it.skipIf(!canMount)(
  "a node that was paused for a minute rejects a user who was deleted during the pause",
  async () => {
    const administrator = await cluster.client(OTHERS[0]);
    expect(
      await administrator.call("ACL", "SETUSER", "guest", "on", ">secret", "~*", "+@all"),
    ).toBe("OK");
    await administrator.call("SET", "greeting", "old");
    const guest = await cluster.client(TROUBLED);
    // Retry, because the user was created through another node and this node may lag.
    await until("the guest is known", async () => {
      return (await guest.call("AUTH", "guest", "secret")) === "OK";
    });
    await until("the guest is served", async () => {
      return (await guest.call("GET", "greeting")) === "old";
    });

    process.kill(cluster.pid(TROUBLED), "SIGSTOP");
    const replies = Array.from({ length: 50 }, () => guest.call("GET", "greeting"));
    const fromMs = performance.now();
    expect(await administrator.call("ACL", "DELUSER", "guest")).toBe(1);
    const revokedMs = Math.round(performance.now() - fromMs);
    await administrator.call("SET", "greeting", "new");
    await pause(SUSPENDED_MS - (performance.now() - fromMs));
    await expectNoErrorsOnOthers();
    process.kill(cluster.pid(TROUBLED), "SIGCONT");

    const served = (await Promise.allSettled(replies)).filter(
      ({ status, ...rest }) =>
        status === "fulfilled" && !("value" in rest && rest.value instanceof RespError),
    );
    expect(served).toEqual([]);
    report(`the revocation was confirmed after ${revokedMs} ms, with one of three nodes paused`);
    await waitUntilCaughtUp();
    expect(await cluster.call(TROUBLED, "GET", "greeting")).toBe("new");
    administrator.close();
    guest.close();
  },
  TIMEOUT_MS,
);

it.skipIf(!canMount)("no node has lost an acknowledged write during the tests above", async () => {
  await load.stop();
  for (const node of NODES) expect(await load.violations(node)).toEqual([]);
});
