import { createServer } from "node:net";
import * as fc from "fast-check";
import { describe, expect, it, onTestFinished } from "vitest";
import { run } from "../../src/program.ts";
import { LAG_ENTRIES_MAX } from "../../src/status/cluster-report.ts";
import { decodeStatus } from "../../src/status/node-report.ts";
import { encodeCommands, respReader, type RespValue } from "../../src/connection/resp-value.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";
import { encode, FakeCluster, map, PATIENTLY } from "./fake-cluster.ts";

/** Builds one certificate entry of a FERRITE.STATUS reply. */
function certificate(use: string, changes: Readonly<Record<string, RespValue>> = {}): RespValue {
  return map({
    use,
    subject: "CN=n1",
    serial: "AB",
    fingerprint: "CD",
    valid_until_ms: 2_000_000_000_000,
    days_left: 300,
    authority_valid_until_ms: 2_100_000_000_000,
    revocation_list_next_update_ms: null,
    generation: 1,
    refused: null,
    refused_since_ms: null,
    warnings: [],
    ...changes,
  });
}

async function status(
  cluster: FakeCluster,
  name: string,
  ...args: string[]
): Promise<{ code: number; world: FakeWorld }> {
  const world = new FakeWorld();
  const code = await run(
    ["status", ...PATIENTLY, "--port", String(cluster.port(name)), ...args],
    world,
  );
  return { code, world };
}

describe("ferrite status", () => {
  it("shows the whole cluster through any node", async () => {
    const cluster = await FakeCluster.start(["n1", "n2", "n3"]);
    const { code, world } = await status(cluster, "n3");
    expect(code).toBe(0);
    expect(world.printed[0]).toBe("Cluster c-1: healthy, leader n1 (term 7)");
    const rows = world.printed.slice(2).map((line) => line.split(/ {2,}/));
    expect(rows[0]).toEqual(["NODE", "ROLE", "REDIS", "TERM", "APPLIED", "LAG", "STATE"]);
    expect(rows.map((row) => row[1])).toEqual(["ROLE", "leader", "follower", "follower"]);
    expect(rows[1]?.slice(-4)).toEqual(["7", "100", "0", "ok"]);
  });

  it("warns of a membership change until the change is complete, without sending the FERRITE.MEMBER command", async () => {
    const cluster = await FakeCluster.start(["n1", "n2"]);
    const warnings = async (membership: RespValue | undefined): Promise<string[]> => {
      cluster.membership = membership;
      const { code, world } = await status(cluster, "n2");
      expect(code).toBe(0);
      return world.printed.filter((line) => line.startsWith("Warning"));
    };
    const adding = (phase: string): RespValue =>
      map({
        members: [],
        change: map({ id: 1, kind: "add", name: "n3", newcomer: "n3", phase }),
        link_problems: map({ n3: "wrong CA" }),
      });
    expect(await warnings(adding("waiting"))).toEqual([
      "Warning: add n3: waiting for n3 to connect (wrong CA); `ferrite member cancel` cancels this change",
    ]);
    expect(await warnings(adding("done"))).toEqual([]);
    expect(await warnings(null)).toEqual([]);
    expect(await warnings(undefined)).toEqual([]);
    expect(cluster.wasAskedForMembers).toBe(false);
  });

  it("reports the cluster as unhealthy and names a member that does not respond", async () => {
    const cluster = await FakeCluster.start(["n1", "n2", "n3"]);
    await cluster.stop("n2");
    const { code, world } = await status(cluster, "n1", "--json");
    expect(code).toBe(1);
    const report = JSON.parse(world.output) as {
      healthy: boolean;
      leader: string;
      problems: string[];
    };
    expect(report).toMatchObject({
      healthy: false,
      leader: "n1",
      problems: ["n2: connection refused"],
    });
  });

  it("shows what the other nodes know from gossip about a member that does not respond, and warns if a node's gossip is not running", async () => {
    const cluster = await FakeCluster.start(["n1", "n2", "n3"]);
    cluster.state("n3").gossipProblem = "no member can be reached at its gossip address";
    cluster.state("n2").heard = { gossip: "silent", suspected_by: ["n1", "n3"] };
    await cluster.stop("n2");
    const { world } = await status(cluster, "n1");
    expect(world.output).toContain("connection refused; does not respond to n1, n3 either");
    expect(world.output).toContain(
      "Warning: n3: gossip is not running: no member can be reached at its gossip address",
    );
    cluster.state("n2").heard = { gossip: "left", suspected_by: [] };
    expect((await status(cluster, "n1")).world.output).toContain(
      "it announced that it is shutting down",
    );
  });

  it("reports a missing leader", async () => {
    const cluster = await FakeCluster.start(["n1", "n2"]);
    for (const name of ["n1", "n2"])
      Object.assign(cluster.state(name), { role: "candidate", leader: null });
    const { code, world } = await status(cluster, "n1");
    expect(code).toBe(1);
    expect(world.output).toContain("not healthy, no leader");
    expect(world.output).toContain("has no leader");
    expect(world.printed.at(-1)).toBe("No leader: writes are rejected.");
  });

  it("treats a member as unhealthy only if it lags by more than LAG_ENTRIES_MAX log entries", async () => {
    const cluster = await FakeCluster.start(["n1", "n2"]);
    cluster.state("n1").applied = 100;
    cluster.state("n2").applied = 100 - LAG_ENTRIES_MAX;
    expect((await status(cluster, "n1")).code).toBe(0);
    cluster.state("n2").applied--;
    const { code, world } = await status(cluster, "n1");
    expect(code).toBe(1);
    expect(world.output).toContain("10001 entries behind");
  });

  it("treats a member that refuses writes as unhealthy, and shows the reason", async () => {
    const cluster = await FakeCluster.start(["n1", "n2"]);
    cluster.state("n2").writeRefusal = "CLUSTERDOWN the disk is full";
    const { code, world } = await status(cluster, "n1");
    expect(code).toBe(1);
    expect(world.output).toContain("rejects writes: CLUSTERDOWN the disk is full");
  });

  it("fails if a node of another cluster responds at a member's address", async () => {
    const cluster = await FakeCluster.start(["n1", "n2"]);
    cluster.state("n2").cluster = "c-2";
    const { code, world } = await status(cluster, "n1");
    expect(code).toBe(1);
    expect(world.output).toContain("a different node responds at its address");
  });

  it("shows the days until each node's earliest certificate expiry", async () => {
    const cluster = await FakeCluster.start(["n1", "n2"]);
    cluster.state("n1").certificates = [
      certificate("clients"),
      certificate("peers", { days_left: 90 }),
    ];
    const { code, world } = await status(cluster, "n1");
    expect(code).toBe(0);
    const rows = world.printed.slice(2).map((line) => line.trim().split(/ {2,}/));
    expect(rows[0]).toContain("CERTS");
    expect(rows.map((row) => row.at(-2))).toEqual(["CERTS", "90d", "-"]);
  });

  it("(S33) warns about a certificate that expires soon, and fails if a certificate has expired or a node has rejected its new certificate files", async () => {
    const cluster = await FakeCluster.start(["n1", "n2"]);
    const warnings = ["the list is \u001b[31mstale"];
    cluster.state("n2").certificates = [certificate("peers", { days_left: 29, warnings })];
    const soon = await status(cluster, "n1");
    expect(soon.code).toBe(0);
    expect(soon.world.output).toContain(
      "Warning: n2: its certificate for peers (CN=n1) has 29 days left",
    );
    expect(soon.world.output).toContain("Warning: n2: peers: the list is ?[31mstale");
    // For a short-lived certificate the node reports `ends_soon: 0` until renewal is due, so two remaining days cause no warning.
    cluster.state("n2").certificates = [certificate("peers", { days_left: 2, ends_soon: 0 })];
    expect((await status(cluster, "n1")).world.output).not.toContain("Warning");
    cluster.state("n2").certificates = [certificate("peers", { days_left: 30 })];
    expect((await status(cluster, "n1")).world.output).not.toContain("Warning");
    const authority = {
      days_left: 300,
      authority_valid_until_ms: 2_000_000_000_000 - 280 * 86_400_000,
    };
    cluster.state("n2").certificates = [certificate("clients", authority)];
    expect((await status(cluster, "n1")).world.output).toContain(
      "its CA for clients has 20 days left",
    );
    cluster.state("n2").certificates = [certificate("clients", { days_left: -1 })];
    const expired = await status(cluster, "n1");
    expect(expired.code).toBe(1);
    expect(expired.world.output).toContain("its certificate for clients has expired");
    const refused = "The key does not belong to the certificate.";
    cluster.state("n2").certificates = [certificate("clients", { refused })];
    const bad = await status(cluster, "n1", "--json");
    expect(bad.code).toBe(1);
    expect(JSON.parse(bad.world.output)).toMatchObject({
      problems: [`n2: new files for clients are not used: ${refused}`],
      members: [{}, { certificates: [{ use: "clients", refused, daysLeft: 300 }] }],
    });
  });

  it("(S40) shows the state of encryption at rest if any node encrypts its data, and warns about the nodes that store data unencrypted", async () => {
    const cluster = await FakeCluster.start(["n1", "n2"]);
    cluster.state("n1").atRest = "plain";
    cluster.state("n2").atRest = "plain";
    expect((await status(cluster, "n1")).world.output).not.toContain("AT REST");
    cluster.state("n2").atRest = "rewriting, 4096 bytes left";
    const { code, world } = await status(cluster, "n1");
    expect(code).toBe(0);
    expect(world.output).toContain("AT REST");
    expect(world.output).toContain("rewriting, 4096 bytes left");
    expect(world.output).toContain("Warning: n1: stores its data unencrypted, unlike other nodes");
  });

  it("warns about a member that responds to the CLI but not to the other nodes", async () => {
    const cluster = await FakeCluster.start(["n1", "n2", "n3"]);
    cluster.state("n1").missing = ["n2"];
    cluster.state("n3").missing = ["n2"];
    const { code, world } = await status(cluster, "n1");
    expect(code).toBe(0);
    expect(world.output).toContain("Warning: n2: does not respond to n1, n3");
  });

  it("prompts once for a required password, and uses that password for all members", async () => {
    const cluster = await FakeCluster.start(["n1", "n2"]);
    for (const name of ["n1", "n2"]) cluster.state(name).password = "sesame";
    const world = new FakeWorld();
    world.typed = ["sesame"];
    const port = cluster.port("n1");
    expect(await run(["status", ...PATIENTLY, "--port", String(port)], world)).toBe(0);
    expect(world.prompts).toEqual([`Password of default on 127.0.0.1:${port}: `]);
  });

  it("takes the password from REDISCLI_AUTH or --password, and reports a missing or wrong password", async () => {
    const cluster = await FakeCluster.start(["n1"]);
    cluster.state("n1").password = "sesame";
    const bare = await status(cluster, "n1");
    expect([bare.code, bare.world.errors]).toEqual([
      1,
      expect.stringContaining("a password is needed"),
    ]);
    const wrong = await status(cluster, "n1", "--password", "x");
    expect([wrong.code, wrong.world.errors]).toEqual([
      1,
      expect.stringContaining("the password is wrong"),
    ]);
    expect((await status(cluster, "n1", "--password", "sesame")).code).toBe(0);
    const world = new FakeWorld();
    world.environment = { REDISCLI_AUTH: "sesame" };
    expect(await run(["status", ...PATIENTLY, "--port", String(cluster.port("n1"))], world)).toBe(
      0,
    );
  });

  it("prints one clear error if the connection is refused", async () => {
    const cluster = await FakeCluster.start(["n1"]);
    const port = cluster.port("n1");
    await cluster.stop("n1");
    const world = new FakeWorld();
    expect(await run(["status", ...PATIENTLY, "--port", String(port)], world)).toBe(1);
    expect(world.errors).toBe(`ferrite: 127.0.0.1:${port}: connection refused`);
  });

  it.each<[string, string | null, string]>([
    ["never replies", null, "no reply within 50 ms"],
    [
      "speaks another protocol",
      "HTTP/1.1 400 Bad Request\r\n\r\n",
      "the reply is not in the Redis protocol",
    ],
    ["is not Ferrite", "-ERR unknown command 'FERRITE.STATUS'\r\n", "this is not a Ferrite node"],
    ["sends an oversized reply", `$2000000\r\n${"x".repeat(1_100_000)}`, "the reply is too large"],
    [
      "replies in an unknown format",
      "*2\r\n$1\r\na\r\n$1\r\nb\r\n",
      "has a format that this version does not support",
    ],
  ])("gives a specific error for a server that %s", async (_name, serverReply, message) => {
    const server = createServer((socket) => {
      socket.on("error", () => undefined);
      if (serverReply !== null) socket.write(serverReply);
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    onTestFinished(() => void server.close());
    const { port } = server.address() as { port: number };
    const world = new FakeWorld();
    const timeout = serverReply === null ? "50" : "60000";
    expect(await run(["status", "--port", String(port), "--timeout", timeout], world)).toBe(1);
    expect(world.errors).toContain(message);
  });

  it.each([
    ["--port", "0"],
    ["--port", "65536"],
    ["--timeout", "x"],
  ])("refuses the option %s with the invalid value %s", async (flag, value) => {
    const world = new FakeWorld();
    expect(await run(["status", flag, value], world)).toBe(1);
    expect(world.errors).toContain("It must be a whole number");
  });
});

describe("the CLI's RESP codec", () => {
  const value: fc.Memo<RespValue> = fc.memo((depth) =>
    depth <= 1
      ? fc.oneof(fc.string(), fc.integer(), fc.constant(null))
      : fc.oneof(
          fc.string(),
          fc.integer(),
          fc.constant(null),
          fc.array(value(depth - 1), { maxLength: 5 }),
        ),
  );

  it("decodes a value that is split at any byte, and delivers the value only once it is complete", async () => {
    await fc.assert(
      fc.property(value(3), (sent) => {
        const bytes = Buffer.from(encode(sent));
        for (let cut = 0; cut < bytes.length; cut++) {
          const replies: unknown[] = [];
          const reader = respReader("utf8", (reply, end) => replies.push([reply, cut + end]));
          reader.feed(bytes.subarray(0, cut));
          expect(replies).toEqual([]);
          reader.feed(bytes.subarray(cut));
          expect(replies).toEqual([[sent, bytes.length]]);
        }
      }),
    );
  });

  it.each(["?\r\n", "*99999999\r\n", ":abc\r\n", "*1\r\n".repeat(20)])(
    "refuses the malformed or oversized reply %j",
    (text) => {
      expect(() => respReader("utf8", () => undefined).feed(Buffer.from(text))).toThrow(
        /^the reply (is|exceeds) /,
      );
    },
  );

  it("writes commands as arrays of bulk strings", () => {
    expect(encodeCommands([["AUTH", "ä"]]).toString()).toBe("*2\r\n$4\r\nAUTH\r\n$2\r\nä\r\n");
  });

  it("does not mistake an arbitrary value for a FERRITE.STATUS reply", async () => {
    await fc.assert(
      fc.property(value(3), (sent) => {
        expect(decodeStatus(sent)).toBeNull();
      }),
    );
  });
});
