import type { CredentialHealth } from "../../../src/platform/tls/live-credentials.ts";
import { describe, expect, it } from "vitest";
import { GOSSIP_OFF } from "../../../src/cluster/replica/members/gossip-view.ts";
import {
  UNWATCHED,
  type LivenessView,
  type MemberHealth,
} from "../../../src/cluster/replica/members/liveness-view.ts";
import type { MemberView } from "../../../src/cluster/replica/replica-view.ts";
import { FERRITE_VERSION } from "../../../src/engine/commands/ferrite-version.ts";
import packageManifest from "../../../package.json" with { type: "json" };
import { infoOf } from "./support/info-fields.ts";
import { CLUSTER_MODE, startTestServer } from "./support/test-server.ts";
import type { TestServer } from "./support/test-server.ts";

const OTHER: MemberView = {
  id: "0a1b2c3d-0000-4000-8000-00000000000b",
  name: "node-b",
  peerAddress: "127.0.0.1:16479",
  clientAddress: "127.0.0.1:6479",
  learner: false,
  isSelf: false,
  isLeader: false,
  connected: true,
  matchIndex: 8,
};
const OTHER_TOOL_ID = "0a1b2c3d00004000800000000000000b00000000";
const OWN_TOOL_ID = "0a1b2c3d00004000800000000000000a00000000";

/** This certificate's subject tries to inject a line into INFO. */
const HEALTH: CredentialHealth = {
  use: "peers",
  certFile: "/node.crt",
  subject: "CN=n1\r\ntls_peers_days_left:999",
  serial: "0A1B",
  fingerprint: "AB",
  validFromMs: 1_600_000_000_000,
  validUntilMs: 1_800_000_000_000,
  endsSoon: false,
  authoritiesUntilMs: [1_900_000_000_000],
  listFromMs: null,
  listsUntilMs: [null],
  warnings: ["a list is out of date"],
  refused: { sinceMs: 1_700_000_000_000, text: "node.crt is cut off." },
  generation: 4,
  reloads: { changed: 3, unchanged: 7, refused: 3 },
};

/** The section titles in an INFO reply. */
async function titlesOf(test: TestServer, ...sections: string[]): Promise<string[]> {
  const client = await test.connect();
  const text = await client.ask("INFO", ...sections);
  return [...text.matchAll(/^# (\w+)\r$/gm)].map((match) => match[1]);
}

describe("INFO", () => {
  it("prints the default sections, selected sections in a fixed order, or all sections", async () => {
    const test = await startTestServer();
    const standard = await titlesOf(test);
    expect(standard).toEqual([
      "Server",
      "Clients",
      "Memory",
      "Persistence",
      "Stats",
      "Replication",
      "CPU",
      "Hotkeys",
      "Modules",
      "Errorstats",
      "Cluster",
      "Raft",
      "Tiering",
      "Security",
      "Certificates",
      "Keyspace",
    ]);
    expect(await titlesOf(test, "DEFAULT")).toEqual(standard);
    expect(await titlesOf(test, "keyspace", "Server", "nonsense", "server")).toEqual([
      "Server",
      "Keyspace",
    ]);
    const all = [
      ...standard.slice(0, 9),
      "Commandstats",
      "Errorstats",
      "Latencystats",
      ...standard.slice(10, -1),
      "Userstats",
      "Quotas",
      "Keyspace",
    ];
    expect(await titlesOf(test, "all")).toEqual(all);
    expect(await titlesOf(test, "everything")).toEqual(all);
    expect(await titlesOf(test, "commandstats")).toEqual(["Commandstats"]);
  });

  it("shows the certificates, their expiry and problems with their files", async () => {
    const test = await startTestServer({ certificates: { health: () => [HEALTH] } });
    const nowMs = test.clock.time;
    const info = await infoOf(test, "certificates");
    expect([...info.keys()].every((name) => name.startsWith("tls_peers_"))).toBe(true);
    expect(info.get("tls_peers_subject")).toBe("CN=n1 tls_peers_days_left:999");
    expect(info.get("tls_peers_serial")).toBe("0A1B");
    expect(info.get("tls_peers_valid_until")).toBe(String(HEALTH.validUntilMs / 1000));
    const days = Math.floor((HEALTH.validUntilMs - nowMs) / 86_400_000);
    expect(info.get("tls_peers_days_left")).toBe(String(days));
    expect(info.get("tls_peers_authority_valid_until")).toBe("1900000000");
    expect(info.get("tls_peers_revocation_list_next_update")).toBe("-1");
    expect(info.get("tls_peers_reloads_refused")).toBe("3");
    expect(info.get("tls_peers_last_reload_error")).toBe("node.crt is cut off.");
  });

  it("reports the Redis version that the node is configured to announce, as HELLO does, while scripts still see 8.12.0", async () => {
    const test = await startTestServer({ config: { announcedRedisVersion: "7.4.0" } });
    expect((await infoOf(test, "server")).get("redis_version")).toBe("7.4.0");
    const client = await test.connect();
    expect(await client.ask("HELLO")).toContain("version\r\n$5\r\n7.4.0\r\n");
    expect(await client.ask("EVAL", "return redis.REDIS_VERSION", "0")).toBe("$6\r\n8.12.0\r\n");
  });

  it("shows the process ID, port, versions and run ID", async () => {
    const test = await startTestServer();
    test.clock.time += 90_061_000;
    const info = await infoOf(test, "server");
    expect(info.get("process_id")).toBe(String(process.pid));
    expect(info.get("tcp_port")).toBe(String(test.port));
    expect(info.get("redis_version")).toBe("8.12.0");
    expect(info.get("ferrite_version")).toBe(FERRITE_VERSION);
    expect(info.get("run_id")).toMatch(/^[0-9a-f]{40}$/);
    expect(info.get("uptime_in_seconds")).toBe("90061");
    expect(info.get("uptime_in_days")).toBe("1");
    expect(info.get("redis_mode")).toBe("standalone");
  });

  it("counts clients, commands, bytes and errors, until CONFIG RESETSTAT", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    await client.ask("SET", "a", "1");
    await client.ask("GET", "a");
    await client.ask("GET");
    await client.ask("NOPE");
    await client.ask("INCR", "a");
    await client.ask("SET", "a", "x");
    await client.ask("INCR", "a");
    const info = await infoOf(test, "all");
    expect(info.get("connected_clients")).toBe("2");
    // GET without a key and the unknown command NOPE are not executed, so they do not count as processed commands.
    expect(info.get("total_commands_processed")).toBe("6");
    expect(info.get("total_error_replies")).toBe("3");
    expect(info.get("errorstat_ERR")).toBe("count=3");
    expect(info.get("cmdstat_get")).toMatch(
      /^calls=1,usec=\d+,usec_per_call=[\d.]+,rejected_calls=1,failed_calls=0$/,
    );
    expect(info.get("cmdstat_incr")).toContain("calls=2,");
    expect(info.get("cmdstat_incr")).toContain("failed_calls=1");
    expect(Number(info.get("total_net_input_bytes"))).toBeGreaterThan(100);
    expect(Number(info.get("total_net_output_bytes"))).toBeGreaterThan(20);
    await client.ask("CONFIG", "RESETSTAT");
    const after = await infoOf(test, "all");
    expect(after.get("total_error_replies")).toBe("0");
    expect(after.has("errorstat_ERR")).toBe(false);
    expect(after.has("cmdstat_get")).toBe(false);
  });

  it("counts errors by their code, and sanitizes codes from scripts", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    const texts = [
      "MINE of a script",
      "A\r\nrole:master x",
      "B#:\n x",
      "word",
      `${"x".repeat(30)} y`,
      `${"x".repeat(31)} y`,
      "É é",
    ];
    for (const text of texts)
      await client.ask("EVAL", "return redis.error_reply(ARGV[1])", "0", text);
    const lines = (await client.ask("INFO", "errorstats")).split("\r\n");
    expect(lines.filter((line) => line.includes(":"))).toEqual([
      "errorstat_A:count=1",
      "errorstat_B__:count=1",
      "errorstat_ERR:count=2",
      "errorstat_MINE:count=1",
      `errorstat_${"x".repeat(30)}:count=1`,
      `errorstat_${Buffer.from("É").toString("latin1")}:count=1`,
    ]);
  });

  it("counts commands that are refused before they run in rejected_calls, and not in calls", async () => {
    const test = await startTestServer({ config: { requirepass: "secret" } });
    const client = await test.connect();
    await client.ask("GET", "a");
    await client.ask("AUTH", "secret");
    test.replica.refusal = "CLUSTERDOWN no leader";
    await client.ask("SET", "a", "1");
    const text = await client.ask("INFO", "commandstats");
    expect(text).toContain(
      "cmdstat_get:calls=0,usec=0,usec_per_call=0.00,rejected_calls=1,failed_calls=0",
    );
    expect(text).toContain(
      "cmdstat_set:calls=0,usec=0,usec_per_call=0.00,rejected_calls=1,failed_calls=0",
    );
    expect(await client.ask("INFO", "errorstats")).toContain("errorstat_CLUSTERDOWN:count=1");
  });

  it("shows the leader as a master with its connected followers if a Sentinel port is configured", async () => {
    const test = await startTestServer();
    test.change({ sentinelPort: 26_379 });
    test.replica.extraMembers = [OTHER, { ...OTHER, id: "x", name: "node-c", connected: false }];
    const info = await infoOf(test, "replication");
    expect(info.get("role")).toBe("master");
    expect(info.get("connected_slaves")).toBe("1");
    expect(info.get("slave0")).toBe("ip=127.0.0.1,port=6479,state=online,offset=8,lag=0");
    expect(info.get("master_repl_offset")).toBe("10");
    expect(info.get("master_replid")).toBe("ffffffff00004000800000000000000100000000");
  });

  it("shows a follower as a replica if a Sentinel port is configured, even while there is no leader", async () => {
    const test = await startTestServer();
    test.change({ sentinelPort: 26_379 });
    test.replica.roleNow = "follower";
    test.replica.extraMembers = [{ ...OTHER, isLeader: true }];
    const info = await infoOf(test, "replication");
    expect(info.get("role")).toBe("slave");
    expect(info.get("master_host")).toBe("127.0.0.1");
    expect(info.get("master_port")).toBe("6479");
    expect(info.get("master_link_status")).toBe("up");
    expect(info.get("master_last_io_seconds_ago")).toBe("1");
    test.replica.extraMembers = [OTHER];
    const alone = await infoOf(test, "replication");
    expect(alone.get("master_link_status")).toBe("down");
    expect(alone.get("master_host")).toBe("");
    expect(alone.get("master_link_down_since_seconds")).toBe("1");
  });

  it("shows the node's Raft state", async () => {
    const test = await startTestServer();
    test.replica.extraMembers = [OTHER];
    const info = await infoOf(test, "raft");
    expect(Object.fromEntries(info)).toMatchObject({
      raft_node_name: "node-a",
      raft_role: "leader",
      raft_term: "3",
      raft_leader_name: "node-a",
      raft_commit_index: "10",
      raft_first_index: "5",
      raft_snapshot_index: "4",
      raft_snapshot_bytes_sent: "4096",
      raft_log_bytes_read: "2048",
      raft_members: "2",
      raft_writable: "1",
    });
  });
});

describe("CLUSTER", () => {
  it("INFO reports the state `ok` while writes are accepted, and `fail` otherwise", async () => {
    const test = await startTestServer(CLUSTER_MODE);
    const client = await test.connect();
    const text = await client.ask("CLUSTER", "INFO");
    expect(text).toContain(
      "cluster_state:ok\r\ncluster_slots_assigned:16384\r\ncluster_slots_ok:16384\r\n",
    );
    test.replica.refusal = "CLUSTERDOWN no leader";
    expect(await client.ask("CLUSTER", "INFO")).toContain("cluster_state:fail\r\n");
  });

  it("NODES, MYID, SLOTS and SHARDS describe one master with all slots", async () => {
    const test = await startTestServer(CLUSTER_MODE);
    test.replica.extraMembers = [OTHER];
    const client = await test.connect();
    expect(await client.ask("CLUSTER", "MYID")).toBe(`$40\r\n${OWN_TOOL_ID}\r\n`);
    const nodes =
      `${OWN_TOOL_ID} 127.0.0.1:6379@16379 myself,master - 0 0 3 connected 0-16383\n` +
      `${OTHER_TOOL_ID} 127.0.0.1:6479@16479 slave ${OWN_TOOL_ID} 0 0 3 connected\n`;
    expect(await client.ask("CLUSTER", "NODES")).toBe(`$${nodes.length}\r\n${nodes}\r\n`);
    const node = (port: number, id: string): string =>
      `*4\r\n$9\r\n127.0.0.1\r\n:${port}\r\n$40\r\n${id}\r\n*0\r\n`;
    const slots = `*1\r\n*4\r\n:0\r\n:16383\r\n${node(6379, OWN_TOOL_ID)}${node(6479, OTHER_TOOL_ID)}`;
    expect(await client.ask("CLUSTER", "SLOTS")).toBe(slots);
    const shards = await client.ask("CLUSTER", "SHARDS");
    expect(shards).toContain("$5\r\nslots\r\n*2\r\n:0\r\n:16383\r\n");
    expect(shards).toContain("$4\r\nrole\r\n$7\r\nreplica\r\n");
    test.replica.roleNow = "candidate";
    expect(await client.ask("CLUSTER", "SLOTS")).toBe("*0\r\n");
  });

  it("NODES, SLOTS and SHARDS write IPv6 addresses without brackets, and SLOTS gives a node's metadata as a map in RESP3", async () => {
    const test = await startTestServer(CLUSTER_MODE);
    test.replica.extraMembers = [{ ...OTHER, clientAddress: "[::1]:6479" }];
    const client = await test.connect();
    await client.ask("HELLO", "3");
    expect(await client.ask("CLUSTER", "NODES")).toContain(" ::1:6479@16479 ");
    expect(await client.ask("CLUSTER", "SHARDS")).toContain("$2\r\nip\r\n$3\r\n::1\r\n");
    expect(await client.ask("CLUSTER", "SLOTS")).toContain(
      `$3\r\n::1\r\n:6479\r\n$40\r\n${OTHER_TOOL_ID}\r\n%0\r\n`,
    );
  });

  it.each([
    ["alive", "slave"],
    ["suspected", "slave,fail?"],
    ["failed", "slave,fail"],
  ] as const)("NODES flags a member that is %s as %s", async (health, flags) => {
    const test = await startTestServer(CLUSTER_MODE);
    test.replica.extraMembers = [OTHER];
    test.replica.liveness = livenessOf(health);
    const text = await (await test.connect()).ask("CLUSTER", "NODES");
    expect(text).toContain("myself,master - 0 0 3 connected");
    expect(text).toContain(`@16479 ${flags} ${OWN_TOOL_ID} 1000 900 3 connected\n`);
  });
});

/**
 * Returns a fake liveness view in which the other member has this health, with a ping sent at 1000 ms and a pong received at 900
 * ms.
 */
function livenessOf(health: MemberHealth): LivenessView {
  const member = { health, pingSentMs: 1000, pongReceivedMs: 900, responseMs: 1, phi: 0 };
  return { address: "127.0.0.1:7946", of: (id) => (id === OTHER.id ? member : UNWATCHED) };
}

describe("FERRITE.STATUS", () => {
  it("reports every certificate with its problems", async () => {
    const test = await startTestServer({ certificates: { health: () => [HEALTH] } });
    const client = await test.connect();
    await client.ask("HELLO", "3");
    const text = await client.ask("FERRITE.STATUS");
    expect(text).toContain("$12\r\ncertificates\r\n*1\r\n%13\r\n$3\r\nuse\r\n$5\r\npeers\r\n");
    expect(text).toContain("$14\r\nvalid_until_ms\r\n:1800000000000\r\n");
    expect(text).toContain("$7\r\nrefused\r\n$20\r\nnode.crt is cut off.\r\n");
    expect(text).toContain("$30\r\nrevocation_list_next_update_ms\r\n_\r\n");
    expect(text).toContain("$8\r\nwarnings\r\n*1\r\n$21\r\na list is out of date\r\n");
  });

  it("reports this node's identity and each member's progress", async () => {
    const test = await startTestServer();
    test.replica.extraMembers = [{ ...OTHER, matchIndex: null }];
    const client = await test.connect();
    await client.ask("HELLO", "3");
    const text = await client.ask("FERRITE.STATUS");
    expect(text).toMatch(/^%\d+\r\n\$4\r\nname\r\n/);
    expect(text).toContain("$4\r\nrole\r\n$6\r\nleader\r\n");
    expect(text).toContain("$4\r\nterm\r\n:3\r\n");
    expect(text).toContain("$13\r\napplied_index\r\n:10\r\n");
    expect(text).toContain("$13\r\nwrite_refusal\r\n_\r\n");
    expect(text).toContain("$7\r\nmembers\r\n*2\r\n%17\r\n$4\r\nname\r\n$6\r\nnode-a\r\n");
    expect(text).toContain("$11\r\nmatch_index\r\n_\r\n");
    expect(text).toContain("$4\r\nself\r\n#t\r\n");
  });

  it("reports each member's health", async () => {
    const test = await startTestServer();
    test.replica.extraMembers = [OTHER];
    test.replica.liveness = livenessOf("suspected");
    const text = await (await test.connect()).ask("FERRITE.STATUS");
    expect([...text.matchAll(/health\r\n\$\d+\r\n(\w+)/g)].map(([, word]) => word)).toEqual([
      "alive",
      "suspected",
    ]);
  });
});

describe("FERRITE.GOSSIP", () => {
  it("reports each member's gossip state and ping health", async () => {
    const test = await startTestServer();
    const nothingSaid = { suspectedBy: [], heardAgoMs: null, incarnation: null, facts: null };
    test.replica.gossip = {
      ...GOSSIP_OFF,
      rows: () => [
        {
          id: OTHER.id,
          name: OTHER.name,
          isSelf: false,
          state: "silent",
          gossipAddress: null,
          ...nothingSaid,
        },
      ],
    };
    test.replica.liveness = livenessOf("failed");
    const text = await (await test.connect()).ask("FERRITE.GOSSIP");
    expect(text).toContain("ping_address\r\n$14\r\n127.0.0.1:7946\r\n");
    expect(text).toContain("state\r\n$6\r\nsilent\r\n");
    expect(text).toContain("health\r\n$6\r\nfailed\r\n$11\r\nresponse_us\r\n:1000\r\n");
  });
});

describe("CONFIG", () => {
  const values = new Map([
    ["maxclients", "10000"],
    ["timeout", "0"],
  ]);
  const settings = {
    get: (name: string) => values.get(name),
    match: (patterns: readonly string[]) => [...values].filter(([name]) => patterns.includes(name)),
    check: () => null,
    prepare: () => null,
    set: (pairs: readonly (readonly [string, string])[]) => {
      if (pairs.some(([name]) => !values.has(name))) return "ERR Unknown option";
      for (const [name, value] of pairs) values.set(name, value);
      return null;
    },
  };

  it("GET takes several patterns, and SET takes several pairs", async () => {
    const test = await startTestServer({ settings });
    const client = await test.connect();
    const both = "*4\r\n$10\r\nmaxclients\r\n$5\r\n10000\r\n$7\r\ntimeout\r\n$1\r\n0\r\n";
    expect(await client.ask("CONFIG", "GET", "timeout", "maxclients")).toBe(both);
    expect(await client.ask("CONFIG", "SET", "timeout", "5", "maxclients", "7")).toBe("+OK\r\n");
    expect(await client.ask("CONFIG", "GET", "timeout")).toBe("*2\r\n$7\r\ntimeout\r\n$1\r\n5\r\n");
    expect(await client.ask("CONFIG", "SET", "nope", "5")).toBe("-ERR Unknown option\r\n");
  });

  it("SET is completed after its client has disconnected", async () => {
    const [asked, verdict] = [Promise.withResolvers<void>(), Promise.withResolvers<null>()];
    const prepare = (): Promise<null> => {
      asked.resolve();
      return verdict.promise;
    };
    const test = await startTestServer({ settings: { ...settings, prepare } });
    const [client, other] = [await test.connect(), await test.connect()];
    client.send("CONFIG SET timeout 8");
    await asked.promise;
    expect(await other.ask("CLIENT", "KILL", "TYPE", "normal")).toBe(":1\r\n");
    verdict.resolve(null);
    await expect.poll(() => values.get("timeout")).toBe("8");
  });

  it("SET waits for asynchronous validation, and changes nothing if it fails", async () => {
    let verdict = Promise.withResolvers<string | null>();
    const test = await startTestServer({
      settings: { ...settings, prepare: () => verdict.promise },
    });
    const client = await test.connect();
    const before = values.get("timeout");
    const refused = client.ask("CONFIG", "SET", "timeout", "9");
    verdict.resolve("ERR CONFIG SET failed - the file is not good");
    expect(await refused).toBe("-ERR CONFIG SET failed - the file is not good\r\n");
    expect(values.get("timeout")).toBe(before);

    verdict = Promise.withResolvers();
    const accepted = client.ask("CONFIG", "SET", "timeout", "9");
    expect(values.get("timeout")).toBe(before);
    verdict.resolve(null);
    expect(await accepted).toBe("+OK\r\n");
    expect(values.get("timeout")).toBe("9");
  });
});

describe("TIME", () => {
  it("follows the cluster's clock instead of the node's, and rises with every call", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    test.replica.nowMs += 60_000;
    for (const microseconds of [123, 124])
      expect(await client.ask("TIME")).toBe(`*2\r\n$10\r\n1700000060\r\n$3\r\n${microseconds}\r\n`);
  });

  it("is the server's clock in seconds and microseconds", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    expect(await client.ask("TIME")).toBe("*2\r\n$10\r\n1700000000\r\n$3\r\n123\r\n");
  });
});

describe("the reported Ferrite version", () => {
  it("equals the version in package.json", () => {
    expect(FERRITE_VERSION).toBe(packageManifest.version);
  });
});

describe("HELP", () => {
  it.each(["CLIENT", "CONFIG", "CLUSTER"])(
    "of %s lists only sub-commands that exist",
    async (name) => {
      const test = await startTestServer(CLUSTER_MODE);
      const client = await test.connect();
      const text = await client.ask(name, "HELP");
      expect(text).toContain(
        `+${name} <subcommand> [<arg> [value] [opt] ...]. Subcommands are:\r\n`,
      );
      const words = [...text.matchAll(/^\+([A-Z-]+)/gm)]
        .map((match) => match[1])
        .filter((word) => word !== name);
      expect(words.length).toBeGreaterThan(3);
      for (const word of words) {
        expect(await client.ask(name, word, "x".repeat(3), "y", "z")).not.toContain(
          `unknown subcommand '`,
        );
      }
    },
  );
});
