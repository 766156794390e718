/** Queries and administers a cluster over HTTP, with valid and invalid tokens, as an operator's scripts would. */
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { FERRITE, TestCluster, until } from "./harness/cluster.ts";
import { eventually } from "./harness/eventually.ts";

const ROOT = "token-of-the-environment-0123";
const READER = "token-of-the-reader-456789";
const OPERATOR = "token-of-the-operator-abcd";
const BACKUP = "token-of-the-backup-user-x";
const WRONG = "token-that-was-guessed-efg";
const NODES = [0, 1, 2];

type Json = Readonly<Record<string, unknown>>;
interface AuditRecord {
  readonly action: string;
  readonly outcome: string;
  readonly command: string | null;
  readonly user: string | null;
  readonly client: { readonly name: string } | null;
}

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.prepare({
    environment: { FERRITE_AUTH_TOKEN: ROOT },
    settings: { "auth-token-file": "http-tokens", "gossip-port": "auto" },
  });
  const lines = [`reader read ${READER}`, `operator admin ${OPERATOR}`, `backup user=b ${BACKUP}`];
  writeFileSync(join(cluster.directory, "http-tokens"), lines.join("\n"), { mode: 0o600 });
  for (const node of NODES) cluster.spawn(node);
  await Promise.all(NODES.map((node) => cluster.ready(node)));
});
afterAll(async () => {
  await cluster?.close();
});

/** Sends a request such as "GET /path", with an optional JSON body. Returns the status and the response body. */
async function ask(
  node: number,
  request: string,
  { token = ROOT, body }: { readonly token?: string; readonly body?: Json } = {},
): Promise<[number, Json]> {
  const [method, path] = request.split(" ");
  const { host, httpPort } = cluster.nodes[node];
  const response = await fetch(`http://${host}:${httpPort}${path}`, {
    method,
    headers: {
      ...(token === "" ? {} : { authorization: `Bearer ${token}` }),
      ...(body === undefined ? {} : { "content-type": "application/json" }),
    },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  });
  return [response.status, (await response.json()) as Json];
}

async function readiness(node: number): Promise<number> {
  const { host, httpPort } = cluster.nodes[node];
  return (await fetch(`http://${host}:${httpPort}/readyz`)).status;
}

function ferriteCerts(...words: readonly string[]): void {
  const directory = join(cluster.directory, "certs");
  execFileSync(process.execPath, [FERRITE, "certs", ...words, "--out", directory]);
}

it("the HTTP API rejects a request whose token is missing, is wrong or lacks the required scope", async () => {
  for (const token of ["", WRONG]) {
    for (const request of ["GET /cluster/status", "GET /audit", "POST /admin/drain"]) {
      expect(await ask(0, request, { token })).toEqual([401, { error: "unauthorized" }]);
    }
  }
  expect((await ask(0, "GET /stats", { token: READER }))[0]).toBe(200);
  expect(await ask(0, "POST /admin/drain", { token: READER })).toEqual([
    403,
    { error: "this token lacks the scope admin" },
  ]);
  expect(await readiness(0)).toBe(200);
});

it("every node reports the status of the entire cluster", async () => {
  const ids = new Set<unknown>();
  for (const node of NODES) {
    await eventually(async () => {
      const [status, response] = await ask(node, "GET /cluster/status", { token: READER });
      expect([status, response]).toMatchObject([
        200,
        { mode: "clustered", name: cluster.nodes[node].name, node_count: 3, not_ready: null },
      ]);
      const self = response["self_node_id"];
      const health = response["peer_health"] as Json;
      const others = (response["nodes"] as readonly string[]).filter((id) => id !== self);
      expect(Object.keys(health).toSorted()).toEqual(others.toSorted());
      expect(Object.values(health)).toMatchObject([{ status: "alive" }, { status: "alive" }]);
      ids.add(self);
    });
  }
  expect(ids.size).toBe(3);
});

it("a token that is bound to an ACL user has that user's current permissions", async () => {
  const snapshot = "POST /admin/snapshot";
  // Retry, because an ACL change is acknowledged without waiting for a stalled node, which may apply it later.
  const expectStatus = (status: number): Promise<void> =>
    eventually(async () => expect((await ask(1, snapshot, { token: BACKUP }))[0]).toBe(status));
  await expectStatus(401);
  expect(await cluster.call(0, "ACL", "SETUSER", "b", "on", "nopass", "+bgsave")).toBe("OK");
  await expectStatus(200);
  expect((await ask(1, "GET /audit", { token: BACKUP }))[0]).toBe(403);
  expect(await cluster.call(0, "ACL", "DELUSER", "b")).toBe(1);
  await expectStatus(401);
});

it("a snapshot requested over HTTP contains the writes that precede the request", async () => {
  const leader = await cluster.leader();
  for (const key of ["a", "b", "c"]) expect(await cluster.call(leader, "SET", key, "1")).toBe("OK");
  const [status, response] = await ask(leader, "POST /admin/snapshot", { token: OPERATOR });
  expect([status, response]).toEqual([200, expect.objectContaining({ status: "ok", keys: 3 })]);
  const facts = await cluster.status(leader);
  expect(facts.get("snapshot_index")).toBe(response["index"]);
  expect((await ask(leader, "GET /cluster/status"))[1]["snapshot_index"]).toBe(response["index"]);
});

it("the HTTP API transfers leadership to the named member, even if the request goes to neither the old nor the new leader", async () => {
  const from = await cluster.leader();
  const to = (from + 1) % 3;
  const asked = (from + 2) % 3;
  const { name } = cluster.nodes[to];
  const body = { target: name };
  // Retry, because on a busy machine a transfer can time out or be followed by an election.
  await eventually(async () => {
    const [status, response] = await ask(asked, "POST /admin/transfer-leadership", { body });
    expect([status, response]).toEqual([200, expect.objectContaining({ leader_name: name })]);
    expect(await cluster.leader()).toBe(to);
    expect((await ask(to, "GET /cluster/status"))[1]).toMatchObject({ role: "leader", name });
  });
});

it("a drained leader steps down and keeps serving its connections, but fails /readyz until the drain is canceled", async () => {
  const drained = await cluster.leader();
  const client = await cluster.client(drained);
  expect(await client.call("SET", "k", "before")).toBe("OK");
  const [status, response] = await ask(drained, "POST /admin/drain", { token: OPERATOR });
  expect([status, response["draining"]]).toEqual([200, true]);
  await until("another node leads", async () => (await cluster.leader()) !== drained);
  expect(await readiness(drained)).toBe(503);
  expect(await client.call("SET", "k", "after")).toBe("OK");
  expect(await client.call("GET", "k")).toBe("after");
  const back = await ask(drained, "POST /admin/drain", { body: { enabled: false } });
  expect([back[0], back[1]["draining"]]).toEqual([200, false]);
  await until("it is ready", async () => (await readiness(drained)) === 200);
  client.close();
});

describe("reloading certificates", () => {
  it("reports the certificate that is now in use", async () => {
    const serialOf = async (): Promise<unknown> => {
      const [status, response] = await ask(2, "POST /admin/reload-certificates");
      expect(status).toBe(200);
      const [{ use, serial }] = response["certificates"] as readonly Json[];
      expect(use).toBe("peers");
      return serial;
    };
    const before = await serialOf();
    ferriteCerts("renew", "node3");
    expect(await serialOf()).not.toBe(before);
  });

  it("refuses an invalid certificate with the reason, and keeps the previous one in use", async () => {
    const file = join(cluster.directory, "certs", "node3.crt");
    writeFileSync(file, "spoiled");
    const [status, response] = await ask(2, "POST /admin/reload-certificates");
    expect([status, response]).toEqual([
      409,
      { error: expect.stringContaining("cert") as unknown },
    ]);
    expect(await cluster.call(2, "SET", "k", "still")).toBe("OK");
  });
});

it("the Grafana dashboard, the Prometheus alerts and the manual mention only metrics that a node exports", async () => {
  const { host, httpPort } = cluster.nodes[0];
  const text = await (await fetch(`http://${host}:${httpPort}/metrics`)).text();
  const exported = new Set([...text.matchAll(/^# TYPE (\w+) /gm)].map(([, name]) => name));
  const files = [
    "grafana/ferrite.json",
    "prometheus/ferrite-alerts.yaml",
    "../docs/operating/monitoring.md",
  ];
  for (const file of files) {
    const used = readFileSync(new URL(`../../deploy/${file}`, import.meta.url), "utf8");
    // The pattern skips names that end in "_", because they are prefixes rather than complete metric names.
    const names = [...used.matchAll(/\bferrite_\w*[a-z]\b/g)].map(([name]) => name);
    expect(names.length).toBeGreaterThan(5);
    const lost = names.filter((name) => !exported.has(name.replace(/_bucket$/, "")));
    expect(lost, file).toEqual([]);
  }
});

it("the other nodes list the ID of a killed node in dead_nodes", async () => {
  const killed = (await ask(2, "GET /cluster/status"))[1]["self_node_id"];
  await cluster.end(2, "SIGKILL");
  await until("both other nodes report it as dead", async () => {
    const responses = await Promise.all([0, 1].map((node) => ask(node, "GET /cluster/status")));
    return responses.every(([, response]) => String(response["dead_nodes"]) === killed);
  });
});

it("the audit log records requests and denials, and no log contains a token", async () => {
  const records: AuditRecord[] = [];
  let text = "";
  await until("the audit log is complete", async () => {
    const [status, response] = await ask(0, "GET /audit?since=0&count=1000", { token: OPERATOR });
    expect(status).toBe(200);
    records.splice(0, Infinity, ...(response["records"] as AuditRecord[]));
    text = JSON.stringify(response);
    return records.some(({ action }) => action === "audit.read");
  });
  const recordsOf = (name: string, command: string | null): AuditRecord[] =>
    records.filter((record) => record.client?.name === name && record.command === command);
  expect(recordsOf("reader", "POST /admin/drain")).toEqual([
    expect.objectContaining({ action: "denied.command", outcome: "failure" }),
  ]);
  expect(records.filter(({ action }) => action.startsWith("auth")).length).toBeGreaterThan(0);
  for (const token of [ROOT, READER, OPERATOR, BACKUP, WRONG]) {
    expect(text).not.toContain(token);
    for (const node of NODES) expect(cluster.log(node)).not.toContain(token);
  }
});
