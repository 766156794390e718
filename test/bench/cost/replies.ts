/** Checks a row's replies, so that no row counts a refusal or a request that finds nothing. */
import {
  ReplyReader,
  type ReplyValue,
} from "../../../packages/node/src/engine/resp/reply-reader.ts";
import { BenchError } from "../errors.ts";
import type { Script } from "./script.ts";

const SHOWN_CHARACTERS = 300;

/** The elements of a list are sorted, because the servers order those of sets and hashes differently. */
function textOf(reply: ReplyValue): string {
  if (reply.kind === "nil") return "(nil)";
  if ("items" in reply) return `[${reply.items.map(textOf).toSorted().join(" ")}]`;
  if (reply.kind === "error") throw new BenchError(`got the error reply ${reply.text}`);
  return reply.text;
}

function textsOf(replies: Buffer): string[] {
  const texts: string[] = [];
  new ReplyReader(Infinity, (reply) => texts.push(textOf(reply))).feed(replies);
  return texts;
}

/**
 * `ours` and `theirs` have the replies to each pipeline of the script. None may be an error. After the setup, none may be nil, and each
 * must match the pattern or, without one, equal the reply of Redis.
 */
export function checkReplies(
  { setup }: Pick<Script, "setup">,
  ours: readonly Buffer[],
  theirs: readonly Buffer[],
  pattern?: RegExp,
): void {
  const setupPipelines = setup.flat().length;
  for (const [at, replies] of ours.entries()) {
    const isRepeated =
      at > setupPipelines && [ours, theirs].every((all) => all[at].equals(all[at - 1]));
    if (isRepeated) continue;
    const texts = textsOf(replies);
    const expected = replies.equals(theirs[at]) ? texts : textsOf(theirs[at]);
    if (at < setupPipelines) continue;
    for (const [index, text] of texts.entries()) {
      if (text === "(nil)") throw new BenchError("got a nil reply");
      if (pattern?.test(text) ?? text === expected[index]) continue;
      const [got, wanted] = [text, String(pattern ?? expected[index])].map((each) =>
        each.slice(0, SHOWN_CHARACTERS),
      );
      throw new BenchError(`got the reply ${got} instead of ${wanted}`);
    }
  }
}
