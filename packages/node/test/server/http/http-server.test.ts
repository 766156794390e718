import { once } from "node:events";
import { connect } from "node:net";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { HTTP_LIMITS } from "../../../src/server/http/limits.ts";
import type { HttpServerHandle } from "../../../src/server/http/listener.ts";
import { READY_APPLY_LAG_ENTRIES_MAX } from "../../../src/cluster/replica/readiness.ts";
import { FakeNode } from "./fakes.ts";

let node: FakeNode;
let server: HttpServerHandle;

beforeEach(async () => {
  node = new FakeNode();
  server = await node.start({ livenessTimeoutMs: 30 });
});

afterEach(async () => {
  await server.close();
});

function url(path: string): string {
  return `http://127.0.0.1:${server.address.port}${path}`;
}

async function get(path: string, init?: RequestInit): Promise<[number, string]> {
  const response = await fetch(url(path), init);
  return [response.status, await response.text()];
}

/** Sends raw bytes and returns the response's status line. */
function statusLineOf(request: string): Promise<string> {
  return new Promise((resolve, reject) => {
    let received = "";
    const socket = connect(server.address.port, "127.0.0.1", () => socket.write(request));
    socket.on("data", (bytes) => (received += bytes.toString("latin1")));
    socket.on("error", reject);
    socket.on("close", () => resolve(received.split("\r\n")[0] ?? ""));
  });
}

it("closes the connection of an incomplete request soon after the request timeout", async () => {
  const requestTimeoutMs = 100;
  const slow = await new FakeNode().start({ requestTimeoutMs });
  const startedMs = performance.now();
  const socket = connect(slow.address.port, "127.0.0.1", () =>
    socket.write("GET /health HTTP/1.1\r\n"),
  );
  socket.resume();
  await once(socket, "close");
  const tookMs = performance.now() - startedMs;
  expect(tookMs).toBeGreaterThanOrEqual(requestTimeoutMs);
  // The bound is far above the expected time, and below the 30 s that Node.js would take by default.
  expect(tookMs).toBeLessThan(25_000);
  await slow.close();
});

it("serves a request that arrived in time while the event loop was blocked", async () => {
  const requestTimeoutMs = HTTP_LIMITS.requestCheckIntervalMs;
  const blocked = await new FakeNode().start({ requestTimeoutMs });
  const socket = connect(blocked.address.port, "127.0.0.1");
  await once(socket, "connect");
  for (let turn = 0; turn < 3; turn++) await new Promise((resolve) => setImmediate(resolve));
  socket.write("GET /livez HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, requestTimeoutMs + 50);
  expect(String(await once(socket, "data"))).toMatch(/^HTTP\/1.1 200/);
  await blocked.close();
});

it("times out a request whose body trickles in", async () => {
  const slow = await new FakeNode().start({
    requestTimeoutMs: 100,
    loadApi: () => Promise.resolve((request) => void request.resume()),
  });
  const startedMs = performance.now();
  const socket = connect(slow.address.port, "127.0.0.1");
  socket.write("POST /query HTTP/1.1\r\nhost: x\r\ncontent-length: 100000\r\n\r\n");
  const drops = setInterval(() => socket.write(" "), 700);
  const [answer] = (await once(socket, "data").finally(() => clearInterval(drops))) as [Buffer];
  socket.destroy();
  expect(answer.toString()).toMatch(/^HTTP\/1\.1 408 /);
  // With the defaults of Node.js, the request would time out only after 60 s.
  expect(performance.now() - startedMs).toBeLessThan(25_000);
  await slow.close();
});

it("O01 /startupz reports the progress of an unfinished startup", async () => {
  node.startupProblem = "applying the log: 7 %";
  expect(await get("/startupz")).toEqual([503, "applying the log: 7 %\n"]);
  node.startupProblem = null;
  // The startup probe passes even without a leader, because it must not depend on other nodes.
  node.loseLeader();
  expect(await get("/startupz")).toEqual([200, "ok\n"]);
});

describe("O03 the readiness probe", () => {
  it("passes if a leader is known, few entries are left to apply, and no other check fails", async () => {
    expect(await get("/readyz")).toEqual([200, "ok\n"]);
    expect(await get("/readyz?verbose")).toEqual([
      200,
      "[+]leader ok\n[+]applied ok\n[+]loaded ok\n[+]serving ok\n[+]disk ok\n[+]users ok\n[+]certificates ok\nreadyz check passed\n",
    ]);
  });

  it.each<[string, (node: FakeNode) => void, string, string]>([
    [
      "no leader is known and writes are refused",
      (it) => it.loseLeader(),
      "[-]leader failed: no leader is known",
      "CLUSTERDOWN no leader is known",
    ],
    [
      "it lags",
      (it) => (it.commit = it.applied + READY_APPLY_LAG_ENTRIES_MAX + 1),
      "[-]applied failed: 10001 entries behind, at most 10000",
      "LOADING 10001 entries behind, at most 10000",
    ],
    [
      "it has not caught up since its start",
      (it) => (it.catchingUp = true),
      "[-]loaded failed: the entries committed before the start are not all applied yet",
      "LOADING the entries committed before the start are not all applied yet",
    ],
    [
      "it has dropped its keys to load a snapshot",
      (it) => Object.assign(it, { catchingUp: true, lacksKeys: true }),
      "[-]loaded failed: a snapshot from the leader is being loaded",
      "LOADING a snapshot from the leader is being loaded",
    ],
    [
      "a new cluster has not committed its feature level",
      (it) => (it.forming = true),
      "[-]loaded failed: the members are forming a cluster, or some of them run a release before 0.4.0",
      "LOADING the members are forming a cluster, or some of them run a release before 0.4.0",
    ],
    [
      "it is being stopped",
      (it) => (it.draining = true),
      "[-]serving failed: the node is being stopped",
      "CLUSTERDOWN the node is being stopped",
    ],
    [
      "the disk is full",
      (it) => (it.diskFull = true),
      "[-]disk failed: no disk space for the next log segment",
      "NOSPACE no disk space for the next log segment",
    ],
    [
      "the disk hangs (R50)",
      (it) => (it.disk = { ...it.disk, stalledMs: 1234.4, stalls: 1 }),
      "[-]disk failed: the disk has been stalled for 1234 ms",
      "CLUSTERDOWN the disk has been stalled for 1234 ms",
    ],
    [
      "its ACL state is stale",
      (it) => (it.usersRefusal = "CLUSTERDOWN this node has had no contact"),
      "[-]users failed: CLUSTERDOWN this node has had no contact",
      "CLUSTERDOWN this node has had no contact",
    ],
  ])(
    "fails for a node if %s, gives the reason even without ?verbose, and supplies the same reason for PING's error",
    async (...row) => {
      const [, breakNode, line, refusal] = row;
      expect(node.readiness.refusal()).toBeNull();
      breakNode(node);
      expect(node.readiness.refusal()).toBe(refusal);
      const [status, text] = await get("/readyz");
      expect(status).toBe(503);
      expect(text.split("\n")).toContain(line);
      expect(text).toContain("readyz check failed");
      expect(text.match(/\[\+\]/g)).toHaveLength(6);
    },
  );

  it("passes during an election, while writes wait for the next leader", async () => {
    node.leader = null;
    expect((await get("/readyz"))[0]).toBe(200);
    expect(node.readiness.refusal()).toBeNull();
  });

  it("passes if the apply lag is exactly at the limit", async () => {
    node.commit = node.applied + READY_APPLY_LAG_ENTRIES_MAX;
    expect((await get("/readyz"))[0]).toBe(200);
  });
});

describe("O02 the liveness probe", () => {
  it("does not depend on a leader, disk space or draining", async () => {
    node.leader = null;
    node.draining = true;
    node.diskFull = true;
    expect(await get("/livez")).toEqual([200, "ok\n"]);
    expect(await get("/health")).toEqual([200, "ok\n"]);
  });

  it("fails if the Raft log's worker thread does not respond in time, while /health passes", async () => {
    node.ping = () => undefined;
    expect(await get("/livez")).toEqual([503, "the log worker has not responded for 30 ms\n"]);
    expect((await get("/health"))[0]).toBe(200);
  });

  it("ignores a response from the Raft log's worker thread that arrives after the timeout", async () => {
    let late: () => void = () => undefined;
    node.ping = (onAnswer) => (late = onAnswer);
    expect((await get("/livez"))[0]).toBe(503);
    late();
    node.ping = (onAnswer) => onAnswer();
    expect((await get("/livez"))[0]).toBe(200);
  });
});

describe("Expired or invalid certificates", () => {
  it("cause a warning in the readiness details, but do not fail the readiness check", async () => {
    node.certificateWarnings = ["the certificate for clients has expired"];
    const [status, text] = await get("/readyz");
    expect(status).toBe(200);
    expect(text).toContain(
      "[+]certificates ok, with a warning: the certificate for clients has expired\n",
    );
    expect(text).toContain("readyz check passed");
  });

  it("have metrics for their expiry, their reloads and any refused reload, labelled by purpose and without the subject or file path", async () => {
    node.certificates = [
      {
        use: "peers",
        certFile: "/secret/path.crt",
        subject: "CN=n1",
        serial: "0A",
        fingerprint: "AB",
        validFromMs: 1_000_000,
        validUntilMs: 2_000_000,
        endsSoon: true,
        authoritiesUntilMs: [3_000_000, 9_000_000],
        listsUntilMs: [1_000_000, null],
        listFromMs: 400_000,
        warnings: [],
        refused: { sinceMs: 5, text: "not good" },
        generation: 2,
        reloads: { changed: 1, unchanged: 8, refused: 3 },
      },
    ];
    const [, text] = await get("/metrics");
    const name = "ferrite_certificate_expiry_timestamp_seconds";
    expect(text).toContain(`${name}{use="peers",kind="leaf"} 2000\n`);
    expect(text).toContain(`${name}{use="peers",kind="authority"} 3000\n`);
    expect(text).toContain(`${name}{use="peers",kind="revocation_list"} 1000\n`);
    const lifetime = "ferrite_certificate_lifetime_seconds";
    expect(text).toContain(`${lifetime}{use="peers",kind="leaf"} 1000\n`);
    expect(text).toContain(`${lifetime}{use="peers",kind="revocation_list"} 600\n`);
    const reloads = "ferrite_certificate_reloads_total";
    expect(text).toContain(`${reloads}{use="peers",result="refused"} 3\n`);
    expect(text).toContain('ferrite_certificate_refused{use="peers"} 1\n');
    expect(text).not.toContain("CN=n1");
    expect(text).not.toContain("/secret");
  });
});

describe("metrics", () => {
  it("are in Prometheus' text format with current values", async () => {
    node.counters.commandsProcessed = 99;
    const response = await fetch(url("/metrics"));
    const text = await response.text();
    expect(response.headers.get("content-type")).toContain("text/plain; version=0.0.4");
    for (const line of [
      "ferrite_commands_processed_total 99",
      "ferrite_clock_offset_seconds -1.5",
      "ferrite_raft_term 4",
      'ferrite_raft_role{role="leader"} 1',
      'ferrite_raft_role{role="follower"} 0',
      'ferrite_raft_member_connected{member="n2"} 0',
      'ferrite_raft_member_match_index{member="n1"} 60',
      "ferrite_raft_leader_silence_seconds 1.5",
      "ferrite_keyspace_keys 100",
      "ferrite_keyspace_filled_ratio 0.25",
      'ferrite_command_calls_total{command="get"} 11',
      'ferrite_command_failures_total{command="get"} 3',
      'ferrite_errors_total{code="ERR"} 8',
      'ferrite_build_info{version="0.1.0"} 1',
    ]) {
      expect(text.split("\n")).toContain(line);
    }
  });

  it("mirror the node's counters, and do not accumulate across scrapes", async () => {
    await get("/metrics");
    const [, text] = await get("/metrics");
    expect(text).toContain("ferrite_connections_received_total 3\n");
  });

  it("all have Ferrite's prefix and a help text, and the names of counters end in _total", async () => {
    const metrics = await node.registry().getMetricsAsJSON();
    expect(metrics.length).toBeGreaterThan(40);
    for (const metric of metrics) {
      expect(metric.name).toMatch(/^ferrite_[a-z0-9_]+$/);
      expect(metric.help.length).toBeGreaterThan(5);
    }
    const counters = metrics.filter((metric) => String(metric.type) === "counter");
    expect(counters.filter((metric) => !metric.name.endsWith("_total"))).toEqual([]);
  });

  it("of two nodes in one process are kept separate", async () => {
    const other = new FakeNode();
    other.counters.commandsProcessed = 1;
    expect(await other.registry().metrics()).toContain("ferrite_commands_processed_total 1\n");
    expect((await get("/metrics"))[1]).toContain("ferrite_commands_processed_total 1234\n");
  });
});

describe("error handling in the HTTP server", () => {
  it("responds to an unknown path with 404, and does not echo the path", async () => {
    expect(await get("/nope-<script>")).toEqual([404, "not found\n"]);
  });

  it("responds with 404 to a POST or DELETE on a metrics or probe path", async () => {
    expect((await get("/metrics", { method: "POST", body: "x" }))[0]).toBe(404);
    expect((await get("/livez", { method: "DELETE" }))[0]).toBe(404);
  });

  it("refuses headers that exceed the size limit", async () => {
    const request = `GET /health HTTP/1.1\r\nhost: x\r\nx: ${"a".repeat(HTTP_LIMITS.headerBytesMax)}\r\n\r\n`;
    expect(await statusLineOf(request)).toMatch(/^HTTP\/1\.1 431 /);
  });

  it("refuses a request that is not HTTP", async () => {
    expect(await statusLineOf("*1\r\n$4\r\nPING\r\n")).toMatch(/^HTTP\/1\.1 400 /);
  });

  it("responds without details if an internal error occurs, and reports the error to the node", async () => {
    const errors: string[] = [];
    const broken = await new FakeNode().start({
      liveness: {
        pingLogWorker: () => {
          throw new Error("secret detail");
        },
      },
      onError: (error) => errors.push(error.message),
    });
    const response = await fetch(`http://127.0.0.1:${broken.address.port}/livez`);
    expect([response.status, await response.text()]).toEqual([500, "internal error\n"]);
    expect(errors).toEqual(["secret detail"]);
    await broken.close();
  });
});

describe("the HTTP server", () => {
  it("fails to start on a port that is in use, with an error that names the port", async () => {
    await expect(node.start({ port: server.address.port })).rejects.toMatchObject({
      code: "EADDRINUSE",
      port: server.address.port,
    });
  });

  it("closes even keep-alive connections when it is closed", async () => {
    const other = await node.start();
    const socket = connect(other.address.port, "127.0.0.1");
    await new Promise((resolve) => socket.once("connect", resolve));
    socket.write("GET /health HTTP/1.1\r\nhost: x\r\n\r\n");
    await new Promise((resolve) => socket.once("data", resolve));
    const ended = new Promise((resolve) => socket.once("close", resolve));
    await other.close();
    await ended;
    await expect(fetch(`http://127.0.0.1:${other.address.port}/health`)).rejects.toThrow(
      "fetch failed",
    );
  });
});
