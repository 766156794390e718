/** Parses a raw reply into a tree, so that its parts can be sorted or compared. */

export type ReplyNode =
  /** A single-line reply has the type `+`, `-`, `:`, `,`, `#` or `_`. */
  | { readonly kind: "line"; readonly type: string; readonly text: string }
  /** A bulk reply has the type `$` or `=`. Its text is null for `$-1`. */
  | { readonly kind: "bulk"; readonly type: string; readonly text: string | null }
  /** An aggregate has the type `*`, `~`, `%` or `>`. Its items are null for `*-1`. A map alternates keys and values. */
  | {
      readonly kind: "aggregate";
      readonly type: string;
      readonly items: readonly ReplyNode[] | null;
    };

const AGGREGATES = "*~%>";

/** Returns the reply that starts at `from` and its end offset, or null if it is incomplete. */
export function readReply(
  bytes: Buffer,
  from = 0,
): { readonly node: ReplyNode; readonly end: number } | null {
  const lineEnd = bytes.indexOf("\r\n", from);
  if (lineEnd < 0) return null;
  const type = String.fromCharCode(bytes[from]);
  const text = bytes.toString("latin1", from + 1, lineEnd);
  const next = lineEnd + 2;
  if (type === "$" || type === "=") return readBulk(bytes, next, { type, length: Number(text) });
  if (!AGGREGATES.includes(type)) return { node: { kind: "line", type, text }, end: next };
  if (text === "-1") return { node: { kind: "aggregate", type, items: null }, end: next };
  const items: ReplyNode[] = [];
  const count = Number(text) * (type === "%" ? 2 : 1);
  let end = next;
  for (let index = 0; index < count; index++) {
    const item = readReply(bytes, end);
    if (item === null) return null;
    items.push(item.node);
    end = item.end;
  }
  return { node: { kind: "aggregate", type, items }, end };
}

function readBulk(
  bytes: Buffer,
  from: number,
  { type, length }: { readonly type: string; readonly length: number },
): { readonly node: ReplyNode; readonly end: number } | null {
  if (length < 0) return { node: { kind: "bulk", type, text: null }, end: from };
  if (bytes.length < from + length + 2) return null;
  const text = bytes.toString("latin1", from, from + length);
  return { node: { kind: "bulk", type, text }, end: from + length + 2 };
}

/** Encodes a parsed reply as RESP again, in a latin1 string. */
export function printReply(node: ReplyNode): string {
  if (node.kind === "line") return `${node.type}${node.text}\r\n`;
  if (node.kind === "bulk") {
    if (node.text === null) return `${node.type}-1\r\n`;
    return `${node.type}${node.text.length}\r\n${node.text}\r\n`;
  }
  if (node.items === null) return `${node.type}-1\r\n`;
  const count = node.items.length / (node.type === "%" ? 2 : 1);
  return `${node.type}${count}\r\n${node.items.map(printReply).join("")}`;
}

/** Sorts the innermost arrays and sets of a reply whose order is unspecified. */
export function sortReply(raw: Buffer): Buffer {
  const reply = readReply(raw);
  if (reply === null || reply.end !== raw.length) throw new Error("the bytes are not one reply");
  return Buffer.from(printReply(sortNode(reply.node)), "latin1");
}

function sortNode(node: ReplyNode): ReplyNode {
  if (node.kind !== "aggregate" || node.items === null) return node;
  const isInnermost = node.items.every((item) => item.kind !== "aggregate");
  if (!isInnermost) return { ...node, items: node.items.map(sortNode) };
  if (node.type === "%") return node;
  const items = node.items.toSorted((a, b) => (printReply(a) < printReply(b) ? -1 : 1));
  return { ...node, items };
}
