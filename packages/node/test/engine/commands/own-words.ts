/**
 * Masks the prose in COMMAND INFO and COMMAND DOCS: summary, complexity, notes and history texts. Their presence and
 * everything else can still be compared with redis-server.
 */
import type { ReplyNode } from "./reply-tree.ts";
import { printReply, readReply } from "./reply-tree.ts";

const OWN_TEXTS = new Set(["summary", "complexity", "notes"]);
const MASKED = "...";

export function isDescription(words: readonly string[]): boolean {
  return /^COMMAND (INFO|DOCS)\b/i.test(words.join(" "));
}

export function withoutOwnWords(raw: Buffer): Buffer {
  const reply = readReply(raw);
  if (reply === null || reply.end !== raw.length) throw new Error("the bytes are not one reply");
  return Buffer.from(printReply(maskNode(reply.node)), "latin1");
}

export function maskNode(node: ReplyNode): ReplyNode {
  if (node.kind !== "aggregate" || node.items === null) return node;
  const items = node.items.map((item, index, all) => {
    const name = index === 0 ? null : textOf(all[index - 1]);
    if (name === "history") return maskHistory(item);
    const isOwnText = name !== null && OWN_TEXTS.has(name) && item.kind === "bulk";
    return isOwnText ? { ...item, text: MASKED } : maskNode(item);
  });
  return { ...node, items };
}

/** Each history item is a pair of a version and a description of the change. */
function maskHistory(node: ReplyNode): ReplyNode {
  if (node.kind !== "aggregate" || node.items === null) return node;
  const items = node.items.map((change) => {
    if (change.kind !== "aggregate" || change.items?.length !== 2) return change;
    const [version, text] = change.items;
    return { ...change, items: [version, text.kind === "bulk" ? { ...text, text: MASKED } : text] };
  });
  return { ...node, items };
}

function textOf(node: ReplyNode): string | null {
  return node.kind === "bulk" ? node.text : null;
}
