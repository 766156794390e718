/** Requests as one types them, answered by a table of commands over a keyspace of its own. */
import { encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import { Evaluator, type EvaluatorOptions } from "./evaluator.ts";
import { readReply, type ReplyNode } from "./reply-tree.ts";

export type Answer = string | number | boolean | null | readonly Answer[];

export class Asked {
  readonly evaluator: Evaluator;
  protocol: 2 | 3 = 2;

  constructor(options: Partial<EvaluatorOptions> = {}) {
    this.evaluator = new Evaluator({ nowMs: () => 1_800_000_000_000, ...options });
  }

  /** Words are parted by blanks. */
  ask(line: string): Answer {
    return this.send(line.split(" "));
  }

  send(words: readonly (string | Buffer)[]): Answer {
    const reply = this.evaluator.run(encodeRequest(words), this.protocol);
    const read = readReply(reply);
    if (read === null || read.end !== reply.length) throw new Error("no single reply");
    return answerOf(read.node);
  }
}

/** Errors keep their minus; doubles of RESP3 are texts with a comma. */
export function answerOf(node: ReplyNode): Answer {
  if (node.kind === "bulk") return node.text;
  if (node.kind === "aggregate") return node.items?.map(answerOf) ?? null;
  if (node.type === ":") return Number(node.text);
  if (node.type === "#") return node.text === "t";
  if (node.type === "_") return null;
  return node.type === "+" ? node.text : node.type + node.text;
}
