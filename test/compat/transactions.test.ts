/**
 * Transactions and watched keys: several clients, each at another node of a cluster, and all at one redis-server, say the same in the
 * same order. COMPAT_SEEDS=n runs more; a difference is shown with its seed and all that led to it.
 */
import { setTimeout as pause } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { scaled } from "../depth.ts";
import { escapeBytes } from "../../packages/node/test/engine/commands/transcript.ts";
import { TestCluster } from "../e2e/harness/cluster.ts";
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
/** At nodes in turn: the last is where the first one is. */
const CLIENTS = ["a", "b", "c", "d"];
const EXPIRED_MS = 3500;

interface Line {
  readonly who: string;
  readonly words: readonly string[];
}

describe.skipIf(missing !== null)("As with redis-server:", () => {
  let redis: RedisServer;
  let cluster: TestCluster;
  let nodes: Target[];

  beforeAll(async () => {
    redis = await startRedis();
    cluster = await TestCluster.start();
    await cluster.newestLevel();
    nodes = cluster.nodes.map(
      ({ name, port }) => new SocketTarget(name, { host: "127.0.0.1", port }),
    );
  });
  afterAll(async () => {
    await cluster.close();
    await redis.stop();
  });

  /** Has the conversation, one line after the other; returns it with its answers. */
  async function converse(targets: readonly Target[], lines: readonly Line[]): Promise<string[]> {
    const sessions = new Map<string, Session>();
    const said: string[] = [];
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
        said.push(`${who}> ${words.join(" ")}: ${withoutFacts(escapeBytes(reply))}`);
        // The next one may log in at another node.
        if (words[0] === "ACL" && targets === nodes) await cluster.caughtUp();
      }
      return said;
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
    "clients who share keys, seed %i",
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
        // Whoever has an EXEC on the way while databases are exchanged has to try again.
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

/** What HELLO says of a server and its connection is its own. */
function withoutFacts(reply: string): string {
  return reply
    .replace(/(\$2\\r\\nid\\r\\n):\d+/g, "$1:n")
    .replace(/\$\d\\r\\n(?:master|replica)/g, "role")
    .replace(/\*1\\r\\n(?:%4|\*8)\\r\\n\$4\\r\\nname\\r\\n\$9\\r\\nvectorset.*?args\\r\\n/g, "");
}
