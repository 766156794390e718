import type { Reply } from "../../resp/reply.ts";
import type { WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import type { BloomFilter, BloomOutcome } from "./bloom-filter.ts";

/**
 * Adds the arguments from `first` on and answers with what became of each. Behind one for which there is no room there are no
 * others.
 */
export function addItems(
  context: WriteContext,
  filter: BloomFilter,
  first: number,
  event: string,
): void {
  const { argv, reply } = context;
  const outcomes: BloomOutcome[] = [];
  for (let index = first; index < argv.count; index++) {
    const outcome = filter.add(argv.buffer, argv.starts[index], argv.ends[index]);
    outcomes.push(outcome);
    if (typeof outcome === "string") break;
  }
  if (outcomes.includes(true)) context.changed(1, KeyEvent.Module, event);
  reply.array(outcomes.length);
  for (const outcome of outcomes) replyOutcome(reply, outcome);
}

export function replyOutcome(reply: Reply, outcome: BloomOutcome): void {
  if (typeof outcome === "string") reply.error(outcome);
  else reply.boolean(outcome);
}
