/** COMMAND INFO and COMMAND DOCS of every command we have say what redis-server says of it, in our own words. */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { maskNode } from "../../packages/node/test/engine/commands/own-words.ts";
import type { ReplyNode } from "../../packages/node/test/engine/commands/reply-tree.ts";
import { printReply, readReply } from "../../packages/node/test/engine/commands/reply-tree.ts";
import type { RedisServer } from "./redis-server.ts";
import { missingRedis, startRedis } from "./redis-server.ts";
import { encodeWords } from "./requests.ts";
import { LATER_THAN_REDIS_7_0, sharedCommandNames } from "./shared-commands.ts";
import { TableTarget } from "./table-target.ts";
import type { Session } from "./target.ts";

const missing = missingRedis();

const names = sharedCommandNames();
/** They have got an option since, and so any number of words from 3 on. */
const HAS_GROWN: ReadonlySet<string> = new Set(["zrank", "zrevrank"]);

test("The table has the families that are compared", () => {
  expect(names).toEqual(expect.arrayContaining(["get", "del", "object|encoding", "command|docs"]));
  expect(names.length).toBeGreaterThan(50);
});

describe.skipIf(missing !== null).each([2, 3] as const)("In RESP%d", (protocol) => {
  let redis: RedisServer;
  let theirs: Session;
  let ours: Session;
  beforeAll(async () => {
    redis = await startRedis();
    theirs = await redis.target.open(protocol);
    ours = await new TableTarget().open(protocol);
  });
  afterAll(async () => {
    await theirs.close();
    await redis.stop();
  });

  test.each(names)("%s is described as by redis-server", async (name) => {
    for (const part of HAS_GROWN.has(name) ? ["DOCS"] : ["INFO", "DOCS"]) {
      const request = [encodeWords(["COMMAND", part, name])];
      const [expected] = await theirs.exchange(request);
      const [actual] = await ours.exchange(request);
      expect(withoutSubcommands(part, actual)).toEqual(withoutSubcommands(part, expected));
    }
  });
});

/**
 * Redis lists sub-commands in the order of a hash that differs from start to start, and Ferrite may have fewer of
 * them; each one it has is compared by its own name.
 */
function withoutSubcommands(part: string, raw: Buffer): string {
  const reply = withoutLaterParts(maskNode(readReply(raw)!.node));
  const [first, second] = itemsOf(reply);
  if (part === "INFO") return itemsOf(first).slice(0, -1).map(printReply).join("");
  const fields = itemsOf(second);
  const at = fields.findIndex((field) => field.kind === "bulk" && field.text === "subcommands");
  return (at < 0 ? fields : fields.slice(0, at)).map(printReply).join("");
}

/** Options and changes of versions after 7.0 are in no redis-server 7.0, nor is a history that has only those. */
function withoutLaterParts(node: ReplyNode): ReplyNode {
  if (node.kind !== "aggregate" || node.items === null) return node;
  const items: ReplyNode[] = [];
  for (const item of node.items) {
    if (isOfLaterVersion(item)) continue;
    const kept = withoutLaterParts(item);
    const isEmptied = partsOf(item).length > 0 && partsOf(kept).length === 0;
    if (isEmptied) items.pop();
    else items.push(kept);
  }
  return { ...node, items };
}

/** An argument has its version behind "since", a change has it first. */
function isOfLaterVersion(node: ReplyNode): boolean {
  const texts = partsOf(node).map((part) => (part.kind === "bulk" ? (part.text ?? "") : ""));
  const version = texts.length === 2 ? texts[0] : texts[texts.indexOf("since") + 1];
  return LATER_THAN_REDIS_7_0.test(version ?? "");
}

function partsOf(node: ReplyNode): readonly ReplyNode[] {
  return node.kind === "aggregate" ? (node.items ?? []) : [];
}

function itemsOf(node: ReplyNode): readonly ReplyNode[] {
  if (node.kind !== "aggregate" || node.items === null) {
    throw new Error(`not an array or map: ${printReply(node)}`);
  }
  return node.items;
}
