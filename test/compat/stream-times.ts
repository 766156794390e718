/** Compares stream replies whose times differ because the two servers ran the request at different moments. */
import type { ReplyNode } from "../../packages/node/test/engine/commands/reply-tree.ts";
import { printReply } from "../../packages/node/test/engine/commands/reply-tree.ts";

/** Names of fields whose value is a time. */
const TIMES = new Set(["idle", "seen-time", "inactive", "active-time"]);

/** Whether two replies differ only in times, by at most `toleranceMs`. */
export function isSameButTimes(theirs: ReplyNode, ours: ReplyNode, toleranceMs: number): boolean {
  if (theirs.kind !== "aggregate" || ours.kind !== "aggregate") {
    return printReply(theirs) === printReply(ours);
  }
  const { items } = theirs;
  const { items: others } = ours;
  if (items === null || others === null) return items === others;
  if (theirs.type !== ours.type || items.length !== others.length) return false;
  return items.every((item, index) =>
    isTime(items, index)
      ? (numberOf(item) === -1) === (numberOf(others[index]) === -1) &&
        Math.abs(numberOf(item) - numberOf(others[index])) <= toleranceMs
      : isSameButTimes(item, others[index], toleranceMs),
  );
}

/**
 * A time follows its field name, or is the second-last item of a pending entry (id, optional consumer, time,
 * deliveries).
 */
function isTime(items: readonly ReplyNode[], index: number): boolean {
  const before = items[index - 1];
  if (before?.kind === "bulk" && TIMES.has(before.text ?? "")) return true;
  const isPending = items.length === 3 || items.length === 4;
  return (
    isPending && index === items.length - 2 && isInteger(items[index]) && isInteger(items.at(-1))
  );
}

function isInteger(node: ReplyNode | undefined): boolean {
  return node?.kind === "line" && node.type === ":";
}

function numberOf(node: ReplyNode): number {
  return isInteger(node) && node.kind === "line" ? Number(node.text) : NaN;
}
