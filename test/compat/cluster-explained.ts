/**
 * The permitted differences of a running node from redis-server, beyond those of `explained.ts`: facts about the
 * process, connection or cluster. Masks apply to both replies, and the rest is compared byte for byte.
 */
import { printReply, readReply } from "../../packages/node/test/engine/commands/reply-tree.ts";
import type { ReplyNode } from "../../packages/node/test/engine/commands/reply-tree.ts";
import { explainDifference } from "./explained.ts";

interface Mask {
  /** Matches the request, in upper case and joined by spaces. */
  readonly request: RegExp;
  readonly hide: (text: string) => string;
  readonly reason: string;
}

/** Fields of CLIENT INFO and CLIENT LIST that depend on the server or the time. */
const CLIENT_FIELDS =
  /\b(id|addr|laddr|fd|age|idle|qbuf|qbuf-free|argv-mem|rbs|rbp|obl|oll|omem|omem-shared|omem-unshared|tot-mem|events|tot-net-in|tot-net-out|tot-cmds)=\S*/g;

/** Masks those fields, and drops the counters of Redis's event loop, which Ferrite lacks. */
export function maskClientFields(text: string): string {
  return text
    .replace(CLIENT_FIELDS, "$1=N")
    .replace(/ (read-events|avg-pipeline-len-\w+)=\S+/g, "");
}

const MASKS: readonly Mask[] = [
  {
    request: /^HELLO\b/,
    hide: (text) =>
      text
        .replace(/\$\d\r\n8\.\d+\.0/, "V")
        .replace(/(\$2\r\nid\r\n):\d+/, "$1:N")
        .replace(/(\$4\r\nrole\r\n)\$\d+\r\n(master|replica)/, "$1R")
        .replace(/(\$7\r\nmodules\r\n)[^]*/, "$1M"),
    reason:
      "the versions differ, connections are numbered by each server, and a follower's role is replica",
  },
  {
    request: /^CLIENT ID$/,
    hide: (text) => text.replace(/^:\d+/, ":N"),
    reason: "connections are numbered by each server",
  },
  {
    request: /^CLIENT (INFO|LIST)\b/,
    hide: (text) => maskClientFields(text).replace(/^[$=]\d+/, (length) => `${length[0]}N`),
    reason: "sockets and buffers are server-specific",
  },
  {
    request: /^ACL CAT$/,
    hide: (text) =>
      text
        .replace(/^\*\d+/, "*N")
        .replace(/\$\d\r\n(array|json|search|bloom|cuckoo|cms|topk|tdigest)\r\n/g, ""),
    reason: "Redis 8's modules are built in, and have the categories that Redis 8 gives them",
  },
  {
    request: /^MODULE LIST$/,
    hide: (text) => text.replace(/^\*[^]*/, "M"),
    reason: "Redis 8's modules are built in, and are listed so that clients detect them",
  },
  {
    request: /^TIME$/,
    hide: (text) => text.replace(/\$\d+\r\n\d+/g, "T"),
    reason: "the two were asked at different moments",
  },
  {
    request: /^WAIT\b/,
    hide: (text) => text.replace(/^:\d+/, ":N"),
    reason: "the single redis-server has no replicas",
  },
  {
    request: /^RANDOMKEY$/,
    hide: (text) => text.replace(/^\$\d+\r\n[^]*$/, "K"),
    reason: "the key is random",
  },
  {
    request: /^CONFIG SET MAXMEMORY $/,
    hide: () => "",
    reason: "redis-server reads an empty size as 0, but Ferrite requires a number",
  },
  {
    request: /^MEMORY USAGE\b/,
    hide: (text) => text.replace(/^:\d+/, ":N"),
    reason: "entries have a different memory layout",
  },
  {
    request: /^MEMORY STATS$/,
    hide: (text) => text.replace(/^[*%]\d+\r\n\$14\r\npeak\.allocated[^]*$/, "M"),
    reason: "the memory figures and their fields are server-specific",
  },
];

/** These replies are compared as sets, because Redis returns them in hash order. */
const UNORDERED = /^(COMMAND LIST|CONFIG GET)\b/;

/** Returns the reason why the difference is permitted, or null. `words` is the request. */
export function explainClusterDifference(
  words: readonly string[],
  redis: Buffer,
  ferrite: Buffer,
): string | null {
  const request = words.join(" ").toUpperCase();
  for (const mask of MASKS) {
    if (!mask.request.test(request)) continue;
    const theirs = mask.hide(redis.toString("latin1"));
    return theirs === mask.hide(ferrite.toString("latin1")) ? mask.reason : null;
  }
  if (UNORDERED.test(request)) {
    return sortedText(redis) === sortedText(ferrite) ? "the order has no meaning" : null;
  }
  return explainDifference(words, redis, ferrite);
}

function sortedText(raw: Buffer): string {
  const node: ReplyNode = readReply(raw)!.node;
  if (node.kind !== "aggregate" || node.items === null) return printReply(node);
  return `${node.type}${node.items.map(printReply).toSorted().join("")}`;
}
