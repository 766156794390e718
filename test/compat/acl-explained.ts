/**
 * The permitted differences from redis-server in ACL replies, each with its reason (see README.md). Masks apply to both
 * replies, and the rest is compared byte for byte.
 */
import type { ReplyNode } from "../../packages/node/test/engine/commands/reply-tree.ts";
import { printReply, readReply } from "../../packages/node/test/engine/commands/reply-tree.ts";
import { explainClusterDifference, maskClientFields } from "./cluster-explained.ts";

interface Mask {
  /** Matches the request, in upper case and joined by spaces. */
  readonly request: RegExp;
  readonly hide: (reply: ReplyNode) => ReplyNode;
  readonly reason: string;
}

const MASKS: readonly Mask[] = [
  {
    request: /^ACL GETUSER /,
    hide: hideFields,
    reason:
      "Ferrite hashes passwords differently, and prints command rules and %RW~* as they were given",
  },
  {
    request: /^ACL LOG\b/,
    hide: (reply) => hideClients(hideEntryIds(reply)),
    reason:
      "entry IDs, times, sockets and buffers are server-specific, and in Ferrite a login waits for its password hash",
  },
  {
    request: /^ACL SETUSER /,
    hide: (reply) => mapTexts(reply, hideSecretModifier),
    reason: "a rule that may hold a password is redacted",
  },
];

/** Returns the reason why the difference is permitted, or null. `words` is the request. */
export function explainAclDifference(
  words: readonly string[],
  redis: Buffer,
  ferrite: Buffer,
): string | null {
  const request = words.join(" ").toUpperCase();
  if (/^(?:KEYS|SCAN|RANDOMKEY)\b/.test(request) && ![redis, ferrite].some(isError)) {
    const theirs = textsOf(redis);
    if (textsOf(ferrite).isSubsetOf(theirs)) return "Ferrite lists only the keys of the user";
  }
  for (const mask of MASKS) {
    if (!mask.request.test(request)) continue;
    const [theirs, ours] = [redis, ferrite].map((reply) =>
      printReply(mask.hide(readReply(reply)!.node)),
    );
    return theirs === ours ? mask.reason : null;
  }
  return explainClusterDifference(words, redis, ferrite);
}

function isError(reply: Buffer): boolean {
  return reply.toString("latin1", 0, 1) === "-";
}

function textsOf(reply: Buffer): ReadonlySet<string> {
  const texts = new Set<string>();
  mapTexts(readReply(reply)!.node, (text) => {
    texts.add(text);
    return text;
  });
  return texts;
}

/** Masks a rule that Redis echoes if it starts like a password or hash, and Ferrite's redacted form of it. */
function hideSecretModifier(text: string): string {
  return text.replace(
    /modifier '(?:[<>#!][^]*|\([^]*[( ][<>#!][^]*|\(\(redacted\)\))': /,
    "modifier 'SECRET': ",
  );
}

/** Masks the passwords but not their number, and the command rules, which `compareUsers` compares by meaning. */
function hideFields(reply: ReplyNode): ReplyNode {
  if (reply.kind !== "aggregate" || reply.items === null) return reply;
  const items = reply.items.map((item, at) => {
    const field = reply.items?.[at - 1];
    const name = field?.kind === "bulk" && at % 2 === 1 ? field.text : null;
    if (name === "flags") return withoutDefaultFlag(item);
    if (name === "passwords") return mapTexts(item, () => "PASSWORD");
    if (name === "commands") return mapTexts(item, () => "COMMANDS");
    if (name === "keys") return mapTexts(item, (text) => text.replace(/(?<=^| )%RW~\*/, "~*"));
    return name === "selectors" && item.kind === "aggregate" && item.items !== null
      ? { ...item, items: item.items.map(hideFields) }
      : item;
  });
  return { ...reply, items };
}

/** Ferrite prints `sanitize-payload`, which has no effect, only if a rule has set it. */
function withoutDefaultFlag(flags: ReplyNode): ReplyNode {
  if (flags.kind !== "aggregate" || flags.items === null) return flags;
  const items = flags.items.filter(
    (flag) => flag.kind !== "bulk" || flag.text !== "sanitize-payload",
  );
  return { ...flags, items };
}

/** The IDs count all denials since the server started, including those of earlier conversations. */
function hideEntryIds(node: ReplyNode): ReplyNode {
  if (node.kind !== "aggregate" || node.items === null) return node;
  const items = node.items.map((item, at, all) => {
    const name = all[at - 1];
    const isId = name?.kind === "bulk" && name.text === "entry-id";
    return isId ? mapTexts(item, () => "ID") : hideEntryIds(item);
  });
  return { ...node, items };
}

/** Masks an ACL LOG entry's times, and client fields that depend on the server or the time. */
function hideClients(reply: ReplyNode): ReplyNode {
  return mapTexts(reply, (text, type) => {
    if (type !== ":" && /^\d+(\.\d+(e-\d+)?)?$/.test(text)) return "AGE";
    return type === ":" && /^\d{13}$/.test(text) ? "TIME" : maskClientFields(text);
  });
}

/** Maps every text in a reply. `map` also receives the text's RESP type. */
function mapTexts(node: ReplyNode, map: (text: string, type: string) => string): ReplyNode {
  if (node.kind === "aggregate") {
    return node.items === null
      ? node
      : { ...node, items: node.items.map((item) => mapTexts(item, map)) };
  }
  return node.text === null ? node : { ...node, text: map(node.text, node.type) };
}
