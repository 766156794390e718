/**
 * Compares transactions and WATCH with redis-server. Several clients send the same requests in the same order to different nodes of
 * a cluster, and to one redis-server. COMPAT_SEEDS=n runs more seeds. A difference is shown with its seed and the preceding
 * requests.
 */
import { setTimeout as pause } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { scaled } from "../depth.ts";
import { escapeBytes } from "../../packages/node/test/engine/commands/transcript.ts";
import type { TestCluster } from "../e2e/harness/cluster.ts";
import { acquireSharedCluster, releaseSharedCluster } from "../e2e/harness/shared-cluster.ts";
import { compareSequences } from "./differential.ts";
import { Prng } from "./prng.ts";
import { missingRedis, startRedis, type RedisServer } from "./redis-server.ts";
import { encodeWords } from "./requests.ts";
import { SocketTarget } from "./socket-target.ts";
import type { Session, Target } from "./target.ts";
import { CONVERSATIONS } from "./transaction-conversations.ts";
import { nextRequest } from "./transaction-generator.ts";

const missing = missingRedis();
const seeds = Number(process.env["COMPAT_SEEDS"] ?? scaled(4));
const firstSeed = Number(process.env["COMPAT_FIRST_SEED"] ?? 1);
const REQUESTS_PER_SEED = 120;
/** The clients are assigned to the three nodes round-robin, so the last client shares a node with the first. */
const CLIENTS = ["a", "b", "c", "d"];
const EXPIRED_MS = 3500;

interface Line {
  readonly who: string;
  readonly words: readonly string[];
}

describe.skipIf(missing !== null)("Transactions behave as in redis-server:", () => {
  let redis: RedisServer;
  let cluster: TestCluster;
  let nodes: Target[];

  beforeAll(async () => {
    redis = await startRedis();
    cluster = await acquireSharedCluster();
    nodes = cluster.nodes.map(
      ({ name, port }) => new SocketTarget(name, { host: "127.0.0.1", port }),
    );
  });
  afterAll(async () => {
    await releaseSharedCluster();
    await redis.stop();
  });

  /** Sends the requests one at a time, and returns them with their replies. */
  async function converse(targets: readonly Target[], lines: readonly Line[]): Promise<string[]> {
    const sessions = new Map<string, Session>();
    const transcript: string[] = [];
    try {
      for (const who of CLIENTS) {
        sessions.set(who, await targets[CLIENTS.indexOf(who) % targets.length].open(2));
      }
      await sessions.get("a")!.clear();
      for (const { who, words } of lines) {
        if (words[0] === "pause") {
          await pause(EXPIRED_MS);
          continue;
        }
        const [reply] = await sessions.get(who)!.exchange([encodeWords(words)]);
        transcript.push(`${who}> ${words.join(" ")}: ${withoutServerFields(escapeBytes(reply))}`);
        // Wait until all nodes have applied the ACL change, because the next client may log in at another node.
        if (words[0] === "ACL" && targets === nodes) await cluster.caughtUp();
      }
      return transcript;
    } finally {
      for (const session of sessions.values()) await session.close();
    }
  }

  test.each(Object.entries(CONVERSATIONS))("%s", async (_title, text) => {
    const lines = text
      .trim()
      .split("\n")
      .map((line): Line => {
        const [, who = "", request = ""] = /^\s*(\w+)> (.*)$/.exec(line) ?? [];
        return { who, words: request.split(" ") };
      });
    expect(await converse(nodes, lines)).toEqual(await converse([redis.target], lines));
  });

  test.each(Array.from({ length: seeds }, (_, at) => firstSeed + at))(
    "random requests of clients that share keys, seed %i",
    async (seed) => {
      const random = new Prng(seed);
      const lines = Array.from({ length: REQUESTS_PER_SEED }, (): Line => {
        return { who: random.pick(CLIENTS), words: nextRequest(random) };
      });
      expect(await converse(nodes, lines)).toEqual(await converse([redis.target], lines));
    },
  );

  test.each([0, 1, 2])("pipelines of one client through node %i", async (index) => {
    const sequences = Array.from({ length: seeds * 5 }, (_, at) => {
      const seed = firstSeed + 1000 * (index + 1) + at;
      const random = new Prng(seed);
      return {
        seed,
        // SWAPDB is excluded because of a known difference: in Ferrite, it aborts a pipelined EXEC that is still in flight.
        requests: Array.from({ length: REQUESTS_PER_SEED }, () => nextRequest(random)).filter(
          ([name]) => name !== "SWAPDB",
        ),
      };
    });
    const [theirs, ours] = [await redis.target.open(3), await nodes[index].open(3)];
    const explain = (): null => null;
    const { differences } = await compareSequences(theirs, ours, { sequences, explain });
    await theirs.close();
    await ours.close();
    expect(differences).toEqual([]);
  });
});

/** Masks the server-specific fields of HELLO: the version, the connection ID, the role and the modules. */
function withoutServerFields(reply: string): string {
  return reply
    .replace(/\$\d\\r\\n8\.\d+\.0/g, "version")
    .replace(/(\$2\\r\\nid\\r\\n):\d+/g, "$1:n")
    .replace(/\$\d\\r\\n(?:master|replica)/g, "role")
    .replace(/\*1\\r\\n(?:%4|\*8)\\r\\n\$4\\r\\nname\\r\\n\$9\\r\\nvectorset.*?args\\r\\n/g, "");
}
