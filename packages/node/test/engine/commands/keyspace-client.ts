/** Runs requests against a private keyspace and returns the replies as plain values. */
import { encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import { Evaluator, type EvaluatorOptions } from "./evaluator.ts";
import { readReply, type ReplyNode } from "./reply-tree.ts";

export type Answer = string | number | boolean | null | readonly Answer[];

export class KeyspaceClient {
  readonly evaluator: Evaluator;
  protocol: 2 | 3 = 2;

  constructor(options: Partial<EvaluatorOptions> = {}) {
    this.evaluator = new Evaluator({ nowMs: () => 1_800_000_000_000, ...options });
  }

  /** Splits the line at spaces. */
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

/** Errors keep their "-" prefix, and RESP3 doubles their ",". */
export function answerOf(node: ReplyNode): Answer {
  if (node.kind === "bulk") return node.text;
  if (node.kind === "aggregate") return node.items?.map(answerOf) ?? null;
  if (node.type === ":") return Number(node.text);
  if (node.type === "#") return node.text === "t";
  if (node.type === "_") return null;
  return node.type === "+" ? node.text : node.type + node.text;
}
