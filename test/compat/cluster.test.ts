/**
 * Sends the same requests over TCP to a three-node cluster and to redis-server, and compares every raw reply. The requests go through
 * each node and through all nodes in turn, and are pipelined, inline or malformed. COMPAT_SEEDS=n runs more seeds.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { createCommandTable, UNSUPPORTED_COMMANDS } from "@ferrite/node/simulation";
import { scaled } from "../depth.ts";
import { readReply } from "../../packages/node/test/engine/commands/reply-tree.ts";
import { report, type TestCluster } from "../e2e/harness/cluster.ts";
import { acquireSharedCluster, releaseSharedCluster } from "../e2e/harness/shared-cluster.ts";
import { freePorts } from "../e2e/harness/free-ports.ts";
import { EdgeGenerator } from "./cluster-edge-generator.ts";
import { explainClusterDifference } from "./cluster-explained.ts";
import { openRotating, typed } from "./cluster-sessions.ts";
import {
  BROKEN_STREAMS,
  converse,
  ENDING_STREAMS,
  isCutByReset,
  PASSWORD_STREAMS,
  TYPED_STREAMS,
} from "./cluster-streams.ts";
import { CommandGenerator, type Profile } from "./command-generator.ts";
import { compareSequences } from "./differential.ts";
import type { Comparison, Sequence } from "./differential.ts";
import { Prng } from "./prng.ts";
import type { RedisServer } from "./redis-server.ts";
import { missingRedis, startRedis } from "./redis-server.ts";
import { encodeWords } from "./requests.ts";
import { sharedCommandNames } from "./shared-commands.ts";
import { SocketTarget } from "./socket-target.ts";
import type { Session } from "./target.ts";

const missing = missingRedis();
const seeds = Number(process.env["COMPAT_SEEDS"] ?? scaled(4));
const firstSeed = Number(process.env["COMPAT_FIRST_SEED"] ?? 1);
const REQUESTS_PER_SEED = 150;
const REQUESTS_PER_NODE = 10;
/** The maximum number of times that a byte stream is resent to redis-server when a connection reset has discarded some replies. */
const RESET_RETRIES = 20;
const NODES = [0, 1, 2];
const PASSWORD = "sesame";
const REFUSED_OF_VALKEY = [
  "client|import-source",
  "clusterscan",
  "cluster|cancelslotmigrations",
  "cluster|flushslot",
  "cluster|getslotmigrations",
  "commandlog",
];

describe.skipIf(missing !== null)("A cluster", () => {
  let redis: RedisServer;
  let redisPort: number;
  let cluster: TestCluster;
  const compared: Comparison[] = [];

  beforeAll(async () => {
    [redisPort] = await freePorts(1);
    redis = await startRedis(redisPort);
    cluster = await acquireSharedCluster();
  });
  afterAll(async () => {
    const sum = compared.reduce((total, one) => total + one.compared, 0);
    report(`${sum} replies compared with redis-server`);
    await releaseSharedCluster();
    await redis.stop();
  });

  function node(index: number): SocketTarget {
    const { name, port } = cluster.nodes[index];
    return new SocketTarget(name, { host: "127.0.0.1", port });
  }

  async function compare(
    theirs: Session,
    ours: Session,
    sequences: readonly Sequence[],
  ): Promise<void> {
    const result = await compareSequences(theirs, ours, {
      sequences,
      explain: explainClusterDifference,
    });
    compared.push(result);
    await theirs.close();
    await ours.close();
    expect(result.differences).toEqual([]);
    expect(result.compared).toBe(sequences.reduce((sum, { requests }) => sum + requests.length, 0));
  }

  /**
   * Sends the same bytes to both servers, first in one piece and then byte by byte, and compares the replies after normalizing them
   * with `plain`.
   */
  async function compareStreams(
    port: number,
    sent: string,
    plain: (text: string) => string,
  ): Promise<void> {
    for (const pieceBytes of [Infinity, 1]) {
      const ours = plain(await converse(port, sent, pieceBytes));
      // This request always goes to Redis in one piece. If it arrives in pieces, Redis 8.8 fails to notice the excessive length and
      // waits for the argument.
      const theirPieceBytes = sent.includes("$16385") ? Infinity : pieceBytes;
      let theirs = plain(await converse(redisPort, sent, theirPieceBytes));
      for (let again = 0; again < RESET_RETRIES && isCutByReset(theirs, ours); again++) {
        theirs = plain(await converse(redisPort, sent, theirPieceBytes));
      }
      expect(ours).toBe(theirs);
    }
  }

  function keySequences(from: number, profile: Profile = "mixed"): Sequence[] {
    return sequencesOf(from, (random) => new CommandGenerator(random, profile));
  }

  describe.each([2, 3] as const)("replies as redis-server does in RESP%d", (protocol) => {
    test.each(NODES)("to pipelined string and key commands sent through node %i", async (index) => {
      const from = firstSeed + 10_000 * protocol + 1000 * index;
      const theirs = await redis.target.open(protocol);
      await compare(theirs, await node(index).open(protocol), keySequences(from));
    });

    test("to commands for all data types, sent through each node in turn", async () => {
      const theirs = await redis.target.open(protocol);
      const ours = await openRotating(NODES.map(node), {
        protocol,
        requestsPerNode: REQUESTS_PER_NODE,
      });
      await compare(theirs, ours, keySequences(firstSeed + 10_000 * protocol + 5000, "types"));
    });

    test("to inline commands on strings and keys", async () => {
      const theirs = typed(await redis.target.open(protocol));
      const ours = typed(await node(1).open(protocol));
      await compare(theirs, ours, keySequences(firstSeed + 10_000 * protocol + 6000));
    });

    test.each(NODES)("to connection and server commands through node %i", async (index) => {
      const from = firstSeed + 10_000 * protocol + 7000 + 1000 * index;
      const sequences = sequencesOf(from, (random) => new EdgeGenerator(random));
      const theirs = await redis.target.open(protocol);
      await compare(theirs, await node(index).open(protocol), sequences);
    });

    test("to each shared command when it is called with zero to six arguments", async () => {
      const requests = allArities();
      expect(requests.length).toBeGreaterThan(400);
      const theirs = await redis.target.open(protocol);
      await compare(theirs, await node(2).open(protocol), [{ seed: 0, requests }]);
    });
  });

  test("fails the comparison with redis-server if one of its replies is corrupted (negative control)", async () => {
    const theirs = await redis.target.open(2);
    const ours = await openRotating(NODES.map(node), { protocol: 2, requestsPerNode: 1 });
    const corrupted: Session = {
      ...ours,
      exchange: async (requests) => {
        const replies = await ours.exchange(requests);
        return replies.map((reply, at) => (at === 4 ? Buffer.from("$3\r\nlie\r\n") : reply));
      },
    };
    const requests = [["PING"], ["SET", "a", "1"], ["GET", "a"], ["CLIENT", "ID"], ["GET", "a"]];
    const sequences = [{ seed: 0, requests }];
    const result = await compareSequences(theirs, corrupted, {
      sequences,
      explain: explainClusterDifference,
    });
    await theirs.close();
    await ours.close();
    expect(result.differences).toHaveLength(1);
    expect(result.differences[0]).toContain("seed 0, request 4:");
    expect([...result.explained.values()]).toEqual([1]);
  });

  describe.each(NODES)(
    "replies as redis-server does to a raw byte stream sent to node %i:",
    (index) => {
      test.each([...TYPED_STREAMS, ...BROKEN_STREAMS, ...ENDING_STREAMS])(
        "$name",
        async ({ sent }) => {
          const { port } = cluster.nodes[index];
          const theirs = await converse(redisPort, sent);
          expect(await converse(port, sent)).toBe(theirs);
          expect(await converse(port, sent, 1)).toBe(theirs);
        },
      );
    },
  );

  describe.each(NODES)(
    "replies as redis-server does when a password is set, at node %i:",
    (index) => {
      let controls: Session[];
      beforeAll(async () => {
        controls = [await redis.target.open(2), await node(index).open(2)];
        await setPassword(controls, PASSWORD);
      });
      afterAll(async () => {
        await setPassword(controls, "");
        for (const session of controls) await session.close();
        // The next tests connect to other nodes without a password, so wait until every node has applied its removal.
        await cluster.caughtUp();
      });

      test.each(PASSWORD_STREAMS)("$name", async ({ sent }) => {
        const { port } = cluster.nodes[index];
        await compareStreams(port, sent, (text) => withoutWrongPass(withoutIds(text)));
      });
    },
  );

  test("lists as unsupported exactly the Redis and Valkey commands that it lacks, and refuses those Redis commands as unknown", async () => {
    const theirs = await redis.target.open(2);
    const ours = await node(0).open(2);
    const table = createCommandTable();
    const [list] = await theirs.exchange([encodeWords(["COMMAND", "LIST"])]);
    const absent = textsOf(list).filter((name) => table.byName(name) === null);
    // The list must be complete, so that ACL rules can name any of these commands.
    expect(UNSUPPORTED_COMMANDS.map(([name]) => name)).toEqual(
      [...absent, ...REFUSED_OF_VALKEY].toSorted(),
    );
    const requests = absent
      .filter((name) => !name.includes("|"))
      .map((name) => encodeWords([name, "a"]));
    for (const reply of await ours.exchange(requests)) {
      expect(reply.toString()).toMatch(/^-ERR unknown command '/);
    }
    await theirs.close();
    await ours.close();
  });

  test("counts the keys that writes and scripts read as hits and misses, but only on the node that the client is connected to", async () => {
    const script = "redis.call('GET', 'hit') redis.call('GET', 'none') redis.call('DEL', 'copy')";
    const reads = ["GETEX hit EX 100", "GETDEL none", "SET hit 2 GET", "COPY hit copy"];
    const requests = [["FLUSHALL"], ["SET", "hit", "1"], ...reads.map((line) => line.split(" "))];
    const sessions = await Promise.all([redis.target, ...NODES.map(node)].map((at) => at.open(2)));
    for (const session of sessions) await session.exchange([encodeWords(["CONFIG", "RESETSTAT"])]);
    for (const session of sessions.slice(0, 2)) {
      await session.exchange(
        [...requests, ["EVAL", script, "0"]].map((words) => encodeWords(words)),
      );
    }
    const counts: string[] = [];
    for (const session of sessions) {
      // The DEL makes the node catch up: once it has replied to a write, it has applied all earlier writes.
      const asked = [encodeWords(["DEL", "hit"]), encodeWords(["INFO", "stats"])];
      const [, info] = await session.exchange(asked);
      counts.push(
        /keyspace_hits:(\d+)\s+keyspace_misses:(\d+)/.exec(String(info))!.slice(1).join(),
      );
      await session.close();
    }
    expect(counts).toEqual(["4,2", "4,2", "0,0", "0,0"]);
  });

  test("provides the CONFIG GET settings and INFO fields that common tools read", async () => {
    const ours = await node(0).open(2);
    for (const name of ["maxmemory", "save", "appendonly", "databases", "maxclients", "timeout"]) {
      const [reply] = await ours.exchange([encodeWords(["CONFIG", "GET", name])]);
      expect(textsOf(reply)[0]).toBe(name);
    }
    const [info] = await ours.exchange([encodeWords(["INFO", "everything"])]);
    for (const field of TOOL_FIELDS) expect(info.toString()).toContain(`\r\n${field}:`);
    await ours.close();
  });
});

/** The INFO fields that redis-cli --stat, redis-benchmark, ioredis, Redis Insight and the Prometheus exporter read. */
const TOOL_FIELDS = [
  "redis_version",
  "redis_mode",
  "os",
  "tcp_port",
  "run_id",
  "process_id",
  "uptime_in_seconds",
  "connected_clients",
  "blocked_clients",
  "used_memory",
  "used_memory_human",
  "used_memory_peak",
  "used_memory_rss",
  "maxmemory",
  "maxmemory_policy",
  "mem_fragmentation_ratio",
  "loading",
  "rdb_bgsave_in_progress",
  "aof_rewrite_in_progress",
  "aof_enabled",
  "total_connections_received",
  "total_commands_processed",
  "instantaneous_ops_per_sec",
  "total_net_input_bytes",
  "total_net_output_bytes",
  "rejected_connections",
  "expired_keys",
  "evicted_keys",
  "keyspace_hits",
  "keyspace_misses",
  "role",
  "connected_slaves",
  "used_cpu_sys",
  "used_cpu_user",
  "cluster_enabled",
];

function sequencesOf(from: number, generator: (random: Prng) => { next(): string[] }): Sequence[] {
  return Array.from({ length: seeds }, (_, at) => {
    const made = generator(new Prng(from + at));
    const requests = Array.from({ length: REQUESTS_PER_SEED }, () => made.next());
    return { seed: from + at, requests };
  });
}

/**
 * Commands left out of the argument count test, because they close or mute a connection, block, or have server-specific replies.
 * Other tests cover them.
 */
const NOT_IN_ARITIES =
  /^(quit|client\|(kill|reply|list)|info|config\|rewrite|command|cluster|wait|failover|[ps]?(un)?subscribe)/;

/** Builds requests with zero to six arguments for every command that both servers have, apart from the two exclusion lists. */
function allArities(): string[][] {
  const names = sharedCommandNames().filter(
    (name) => !NOT_IN_ARITIES.test(name) && !DIFFERENT_REPLIES.has(name),
  );
  return names.flatMap((name) =>
    Array.from({ length: 7 }, (_, count) => [
      ...name.split("|"),
      ...Array.from({ length: count }, (_word, at) => `w${at}`),
    ]),
  );
}

/**
 * Commands whose replies differ: they are specific to Ferrite, random, about a file that only one server has, or help texts that list
 * fewer subcommands. acl-conversations.test.ts compares the ACL commands, and monitoring-commands.test.ts those that monitor or shut down a
 * server.
 */
const DIFFERENT_REPLIES: ReadonlySet<string> = new Set([
  "acl|explain",
  "acl|genpass",
  "acl|help",
  "acl|list",
  "acl|load",
  "acl|log",
  "acl|save",
  "client|help",
  "config|help",
  "auth",
  "bgrewriteaof",
  "bgsave",
  "function|dump",
  "hotkeys|help",
  "lastsave",
  "latency|doctor",
  "latency|histogram",
  "lolwut",
  "memory|doctor",
  "memory|malloc-stats",
  "module|help",
  "module|load",
  "module|loadex",
  "module|unload",
  "monitor",
  // Skipped because redis-server would start to replicate when given a host and a port.
  "replicaof",
  "role",
  "save",
  // Skipped because Redis refuses SCRIPT DEBUG within a pipeline.
  "script|debug",
  "shutdown",
  "slaveof",
  "slowlog|get",
  "slowlog|len",
  // Skipped because Ferrite serves SYNC only to `redis-cli --rdb`.
  "sync",
  "memory|help",
  "object|help",
]);

/** Removes WRONGPASS errors, which Redis 8.8 omits while earlier replies are pending. acl-conversations.test.ts compares them. */
function withoutWrongPass(text: string): string {
  return text.replaceAll(/-WRONGPASS [^\r]*\r\n/g, "");
}

function textsOf(reply: Buffer): string[] {
  const { node } = readReply(reply)!;
  if (node.kind !== "aggregate" || node.items === null) throw new Error("not an array");
  return node.items.map((item) => (item.kind === "aggregate" ? "" : (item.text ?? "")));
}

async function setPassword(sessions: readonly Session[], password: string): Promise<void> {
  for (const session of sessions) {
    const [reply] = await session.exchange([
      encodeWords(["CONFIG", "SET", "requirepass", password]),
    ]);
    expect(reply.toString()).toBe("+OK\r\n");
    if (password === "") continue;
    // Once a password is set, Ferrite requires AUTH on every connection that has never logged in, including the one that set it. In
    // Redis, open connections stay authenticated.
    const [login] = await session.exchange([encodeWords(["AUTH", password])]);
    expect(login.toString()).toBe("+OK\r\n");
  }
}

function withoutIds(text: string): string {
  return text
    .replaceAll(/\$\d\r\n8\.\d+\.0/g, "V")
    .replaceAll(/(\$2\r\nid\r\n):\d+/g, "$1:N")
    .replaceAll(/(\$4\r\nrole\r\n)\$\d+\r\n(master|replica)/g, "$1R")
    .replaceAll(/(modules\r\n)\*1\r\n[^]*?args\r\n/g, "$1")
    .replaceAll(/^:\d+\r\n/gm, ":N\r\n");
}
