/** COMMAND INFO and COMMAND DOCS of every shared command match redis-server's, apart from the descriptive texts. */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { maskNode } from "../../packages/node/test/engine/commands/own-words.ts";
import type { ReplyNode } from "../../packages/node/test/engine/commands/reply-tree.ts";
import { printReply, readReply } from "../../packages/node/test/engine/commands/reply-tree.ts";
import type { RedisServer } from "./redis-server.ts";
import { missingRedis, startRedis } from "./redis-server.ts";
import { encodeWords } from "./requests.ts";
import { NEWER_VERSION, sharedCommandNames } from "./shared-commands.ts";
import { TableTarget } from "./table-target.ts";
import type { Session } from "./target.ts";

const missing = missingRedis();

const names = sharedCommandNames();

/** Flags of COMMAND INFO that differ on purpose, by command. README.md gives the reasons. */
const OTHER_FLAGS: readonly (readonly [names: RegExp, flags: readonly string[]])[] = [
  [/^[ps]?subscribe$|^hp?expire(at)?$/, ["denyoom"]],
  [/^cluster\|/, ["loading"]],
  [/^wait(aof)?$/, ["noscript"]],
  [/^sinterstore$/, ["OW", "RW"]],
];

test("the list of commands to compare has more than 50 entries, including subcommands", () => {
  expect(names).toEqual(expect.arrayContaining(["get", "del", "object|encoding", "command|docs"]));
  expect(names.length).toBeGreaterThan(50);
});

describe.skipIf(missing !== null).each([2, 3] as const)("In RESP%d,", (protocol) => {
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

  test.each(names)(
    "%s has the same COMMAND INFO and COMMAND DOCS as in redis-server",
    async (name) => {
      for (const part of ["INFO", "DOCS"]) {
        const request = [encodeWords(["COMMAND", part, name])];
        const [expected] = await theirs.exchange(request);
        const [actual] = await ours.exchange(request);
        expect(comparable(name, part, actual)).toEqual(comparable(name, part, expected));
      }
    },
  );
});

/**
 * Returns the comparable part of a reply, which omits the subcommands. Redis lists them in an order that changes with every start,
 * and Ferrite may have fewer. Each subcommand that Ferrite has is compared in a separate test.
 */
function comparable(name: string, part: string, raw: Buffer): string {
  const flags = OTHER_FLAGS.find(([names]) => names.test(name))?.[1] ?? [];
  const reply = withoutFlags(maskNode(readReply(raw)!.node), flags);
  const [first, second] = itemsOf(reply);
  if (part === "INFO") return itemsOf(first).slice(0, -1).map(printReply).join("");
  const fields = itemsOf(second);
  const at = fields.findIndex((field) => field.kind === "bulk" && field.text === "subcommands");
  return (at < 0 ? fields : fields.slice(0, at)).map(printReply).join("");
}

function withoutFlags(node: ReplyNode, flags: readonly string[]): ReplyNode {
  if (node.kind !== "aggregate" || node.items === null) return node;
  const kept = node.items.filter((item) => item.kind !== "line" || !flags.includes(item.text));
  return {
    ...node,
    items: kept.filter((item) => !isNewer(item)).map((item) => withoutFlags(item, flags)),
  };
}

/** Whether it describes an argument or a change of a later version. */
function isNewer(node: ReplyNode): boolean {
  const items = node.kind === "aggregate" ? (node.items ?? []) : [];
  return items.some((item) => item.kind === "bulk" && NEWER_VERSION.test(item.text ?? ""));
}

function itemsOf(node: ReplyNode): readonly ReplyNode[] {
  if (node.kind !== "aggregate" || node.items === null) {
    throw new Error(`not an array or map: ${printReply(node)}`);
  }
  return node.items;
}
