/**
 * Sends the scripted request sequences (conversations) of acl-conversations.ts to redis-server and to a Ferrite node, and compares
 * every reply.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { escapeBytes } from "../../packages/node/test/engine/commands/transcript.ts";
import { TestCluster } from "../e2e/harness/cluster.ts";
import { freePorts } from "../e2e/harness/free-ports.ts";
import { CONVERSATIONS } from "./acl-conversations.ts";
import { explainAclDifference } from "./acl-explained.ts";
import { textsOf } from "./acl-vocabulary.ts";
import type { RedisServer } from "./redis-server.ts";
import { missingRedis, startRedis } from "./redis-server.ts";
import { encodeWords } from "./requests.ts";
import { SocketTarget } from "./socket-target.ts";
import type { Session, Target } from "./target.ts";
import { readReply } from "../../packages/node/test/engine/commands/reply-tree.ts";

const missing = missingRedis();
/** A placeholder that is recorded instead of a reply when the server closes the connection. */
const CLOSED = Buffer.from("<closed>");

interface Exchange {
  readonly line: string;
  readonly reply: Buffer;
}

/** Sends the conversation's requests one at a time, and returns them with their replies. */
async function converse(target: Target, text: string): Promise<Exchange[]> {
  const sessions = new Map<string, Session>();
  const exchanges: Exchange[] = [];
  try {
    for (const line of text.trim().split("\n")) {
      const [, client = "", request = ""] = /^\s*(\w+)> (.*)$/.exec(line) ?? [];
      expect(request, `a line without a request: ${line}`).not.toBe("");
      const session = sessions.get(client) ?? (await target.open(2));
      sessions.set(client, session);
      const replies = await session.exchange([Buffer.from(`${request}\r\n`)]).catch(() => [CLOSED]);
      exchanges.push({ line: request, reply: replies[0] });
    }
    return exchanges;
  } finally {
    for (const session of sessions.values()) await session.close();
  }
}

describe.skipIf(missing !== null)("ACL replies match redis-server's:", () => {
  let redis: RedisServer;
  let cluster: TestCluster | undefined;
  let node: Target;

  beforeAll(async () => {
    const [port] = await freePorts(1);
    redis = await startRedis(port);
    cluster = await TestCluster.start({ nodes: 1 });
    node = new SocketTarget("ferrite", { host: "127.0.0.1", port: cluster.nodes[0].port });
  });
  afterAll(async () => {
    await cluster?.close();
    await redis.stop();
  });

  /** Sends one request to each server, on a new connection. */
  async function ask(...words: readonly string[]): Promise<[theirs: Buffer, ours: Buffer]> {
    const replies = await Promise.all(
      [redis.target, node].map(async (target) => {
        const session = await target.open(2);
        const [reply] = await session.exchange([encodeWords(words)]);
        await session.close();
        return reply;
      }),
    );
    return [replies[0], replies[1]];
  }

  test.each(CONVERSATIONS)("$name", async ({ text }) => {
    const [theirs, ours] = [await converse(redis.target, text), await converse(node, text)];
    const differences = theirs.flatMap(({ line, reply }, at) => {
      const own = ours[at].reply;
      if (reply.equals(own)) return [];
      const isClosed = reply.equals(CLOSED) || own.equals(CLOSED);
      if (!isClosed && explainAclDifference(line.split(" "), reply, own) !== null) return [];
      return [`${line}\n  redis:   ${escapeBytes(reply)}\n  ferrite: ${escapeBytes(own)}`];
    });
    expect(differences.join("\n")).toBe("");
  });

  test("ACL CAT lists the same commands in each category, ignoring commands that only one server has", async () => {
    const [theirList, ourList] = (await ask("COMMAND", "LIST")).map((reply) => texts(reply));
    const common = new Set(theirList.filter((name) => ourList.includes(name)));
    // Skip the category "array", because Ferrite does not have Redis's array data type.
    const categories = texts((await ask("ACL", "CAT"))[0]).filter((name) => name !== "array");
    expect(categories.length).toBeGreaterThan(20);
    for (const category of categories) {
      const [theirs, ours] = (await ask("ACL", "CAT", category)).map((reply) =>
        texts(reply)
          .filter((name) => common.has(name))
          .toSorted(),
      );
      expect(ours, category).toEqual(theirs);
    }
  });

  test("ACL GENPASS returns passwords of the same length, and Ferrite's passwords do not repeat", async () => {
    const passwords = new Set<string>();
    for (const bits of ["1", "4", "5", "8", "9", "128", "256", "1000", "4096"]) {
      const [theirs, ours] = await ask("ACL", "GENPASS", bits);
      expect(ours.length, bits).toBe(theirs.length);
      expect(ours.toString()).toMatch(/^\$\d+\r\n[0-9a-f]+\r\n$/);
    }
    for (let count = 0; count < 50; count++)
      passwords.add((await ask("ACL", "GENPASS"))[1].toString());
    expect(passwords.size).toBe(50);
    expect([...passwords][0]).toHaveLength("$64\r\n".length + 64 + 2);
  });

  test("ACL HELP contains every line of Redis's help text", async () => {
    const [theirs, ours] = (await ask("ACL", "HELP")).map((reply) => texts(reply));
    expect(theirs.filter((line) => !ours.includes(line))).toEqual([]);
  });
});

function texts(reply: Buffer): string[] {
  return textsOf(readReply(reply)!.node);
}
