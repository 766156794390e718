/**
 * One machine of three runs into everything that an ordinary machine runs into: a full disk, a full volume for its log
 * lines, no file descriptor left, a minute in which it stands still. The others' clients notice nothing.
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
/** Enough for all that is written here, when nothing else fills it. */
const DISK_BYTES = 256 * MEBIBYTE;
const SEGMENT_BYTES = MEBIBYTE;
const DESCRIPTORS_MAX = 256;
const SUSPENDED_MS = 60_000;
/** For so long a node goes on answering reads that can take nothing more in: longer than a busy machine takes to ask, and less than that. */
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

/** More than the log reserves ahead, through another node. */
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

/** By itself it takes part again, and has all that the others have. */
async function isBack(): Promise<void> {
  await cluster.ready(TROUBLED);
  const client = await cluster.client(OTHERS[0]);
  const mark = `back:${Date.now()}`;
  await client.call("SET", mark, "1");
  client.close();
  await until("the troubled node has the newest write", async () => {
    return (await cluster.call(TROUBLED, "GET", mark)) === "1";
  });
}

/** No client of the others got an error, and nobody lost anything. */
async function othersNoticedNothing(): Promise<void> {
  await load.acknowledged(20);
  expect(load.count("refused") + load.count("unknown")).toBe(0);
  load.mark();
}

it.skipIf(!canMount)(
  "goes on without room for data and log lines, serves local reads, and takes writes again by itself",
  async () => {
    data.fill();
    logs.fill();
    await writeSegments("full");
    await until("the node refuses writes for want of room", async () => {
      return textOf(await cluster.call(TROUBLED, "SET", "refused", "1")).startsWith("NOSPACE ");
    });
    const client = await cluster.client(TROUBLED);
    // The node cannot store the latest writes, so it must not serve a linearizable read.
    expect(textOf(await client.call("STRLEN", "full:0"))).toMatch(/^CLUSTERDOWN /);
    expect(await client.call("FERRITE.CONSISTENCY", "local")).toBe("OK");
    await until("it serves what it has", async () => {
      return (await client.call("STRLEN", "full:0")) === VALUE.length;
    });
    client.close();
    const { httpPort } = cluster.nodes[TROUBLED];
    const alive = await fetch(`http://127.0.0.1:${httpPort}/livez`);
    expect(`${alive.status} ${await alive.text()}`).toBe("200 ok\n");
    await othersNoticedNothing();
    data.relieve();
    logs.relieve();
    await isBack();
  },
  TIMEOUT_MS,
);

it.skipIf(!canMount)(
  "keeps its log when clients have taken every descriptor that there is",
  async () => {
    const { port, httpPort } = cluster.nodes[TROUBLED];
    for (let at = 0; at < DESCRIPTORS_MAX; at++) {
      // Refused once there is no descriptor left: that is what this comes to.
      const client = await RespClient.connect(port, "127.0.0.1").catch(() => null);
      if (client !== null) idle.push(client);
    }
    // `maxclients` keeps some back from those; nothing does from connections to another port.
    const others = Array.from({ length: DESCRIPTORS_MAX }, () => connect(httpPort, "127.0.0.1"));
    for (const socket of others) socket.on("error", () => socket.destroy());
    const descriptors = `/proc/${cluster.pid(TROUBLED)}/fd`;
    await until("no descriptor is left", () => {
      return readdirSync(descriptors).length >= DESCRIPTORS_MAX;
    });
    await writeSegments("descriptors");
    await othersNoticedNothing();
    const greeted = idle.find((client) => client.isOpen);
    await until("who is connected is served", async () => {
      return (await greeted?.call("STRLEN", "descriptors:0")) === VALUE.length;
    });
    for (const client of idle.splice(0)) client.close();
    for (const socket of others) socket.destroy();
    await isBack();
  },
  TIMEOUT_MS,
);

it.skipIf(!canMount)(
  "honours nobody who was revoked while it stood still for a minute",
  async () => {
    const administrator = await cluster.client(OTHERS[0]);
    expect(
      await administrator.call("ACL", "SETUSER", "guest", "on", ">secret", "~*", "+@all"),
    ).toBe("OK");
    await administrator.call("SET", "greeting", "old");
    const guest = await cluster.client(TROUBLED);
    // Both were told to another node, and this one may have stood still meanwhile.
    await until("the guest is known", async () => {
      return (await guest.call("AUTH", "guest", "secret")) === "OK";
    });
    await until("the guest is served", async () => {
      return (await guest.call("GET", "greeting")) === "old";
    });

    process.kill(cluster.pid(TROUBLED), "SIGSTOP");
    const answers = Array.from({ length: 50 }, () => guest.call("GET", "greeting"));
    const fromMs = performance.now();
    expect(await administrator.call("ACL", "DELUSER", "guest")).toBe(1);
    const revokedMs = Math.round(performance.now() - fromMs);
    await administrator.call("SET", "greeting", "new");
    await pause(SUSPENDED_MS - (performance.now() - fromMs));
    await othersNoticedNothing();
    process.kill(cluster.pid(TROUBLED), "SIGCONT");

    const served = (await Promise.allSettled(answers)).filter(
      ({ status, ...rest }) =>
        status === "fulfilled" && !("value" in rest && rest.value instanceof RespError),
    );
    expect(served).toEqual([]);
    report(
      `the revocation was confirmed after ${revokedMs} ms, with one of three nodes standing still`,
    );
    await isBack();
    expect(await cluster.call(TROUBLED, "GET", "greeting")).toBe("new");
    administrator.close();
    guest.close();
  },
  TIMEOUT_MS,
);

it.skipIf(!canMount)("has lost no acknowledged write, nor has any other node", async () => {
  await load.stop();
  for (const node of NODES) expect(await load.violations(node)).toEqual([]);
});
