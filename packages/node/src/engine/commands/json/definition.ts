/**
 * Builds the specification of a JSON command. Its behaviour is a function that returns the whole reply or throws, so a refusal
 * always precedes both the first change and the first byte of the reply.
 */
import { LEVEL_0_2 } from "../../feature-level.ts";
import { isInteger, numberOf, type JsonNumber } from "../../json/value.ts";
import type { Argv } from "../../resp/argv.ts";
import type { Reply } from "../../resp/reply.ts";
import { INT64_MAX } from "../arguments/integer.ts";
import { read, write, type SharedFacts } from "../builders.ts";
import { basicCost } from "../costs.ts";
import type { CommandFacts, ReadCommand, WriteCommand } from "../command.ts";
import type { Estimate } from "../views/budget-view.ts";
import { DECLARED_BYTE_NS, JsonRequest, JsonWrite, refusalText } from "./request.ts";

/** A `string` is a byte string and is sent as a bulk string. */
export type Result =
  | null
  | JsonNumber
  | string
  | Uint8Array
  | { readonly simple: string }
  | Result[];

export const OK: Result = { simple: "OK" };

interface Facts<Request> extends Partial<SharedFacts> {
  readonly summary: string;
  readonly run: (request: Request) => Result;
}

export const JSON_FACTS: Pick<CommandFacts, "complexity" | "since" | "group" | "needsLevel"> = {
  complexity: "O(N) for a document of N bytes, plus the values that the path visits",
  since: "8.0.0",
  group: "json",
  needsLevel: LEVEL_0_2,
};

export function jsonRead(name: string, { run, ...facts }: Facts<JsonRequest>): ReadCommand {
  return read(name, JSON_FACTS, {
    cost: basicCost,
    ...facts,
    run: (context) => execute(new JsonRequest(context), run),
  });
}

export function jsonWrite(
  name: string,
  { run, event = name, ...facts }: Facts<JsonWrite> & { readonly event?: string },
): WriteCommand {
  return write(name, JSON_FACTS, {
    flags: ["denyoom"],
    cost: (estimate) => addEditCost(estimate, 1, estimate.argv.count, estimate.valueBytes(1)),
    ...facts,
    run: (context) => execute(new JsonWrite(context, event), run),
  });
}

/** Adds the cost of applying the arguments after the key at `index`, up to `end`, to a document of `keptBytes`. */
export function addEditCost(
  estimate: Estimate,
  index: number,
  end: number,
  keptBytes: number,
): void {
  const { ends } = estimate.argv;
  const bytes = keptBytes + ends[end - 1] - ends[index];
  estimate.work(bytes * DECLARED_BYTE_NS);
  estimate.expect(index, { elements: 0, bytes });
}

/** Whether the argument is missing or is the usual spelling of the root. */
export function isRootAt(argv: Argv, index: number): boolean {
  return index >= argv.count || (argv.length(index) === 1 && "$.".includes(argv.latin1(index)));
}

function execute<Request extends JsonRequest>(
  request: Request,
  run: (request: Request) => Result,
): void {
  const { reply } = request.context;
  let result: Result;
  try {
    request.charge(40);
    result = run(request);
  } catch (error) {
    const text = refusalText(error);
    request.abandon();
    return reply.error(text);
  }
  request.finish();
  send(reply, result);
}

function send(reply: Reply, result: Result): void {
  if (result === null) return reply.nullBulk();
  if (typeof result === "string") return reply.bulk(Buffer.from(result, "latin1"));
  if (result instanceof Uint8Array) return reply.bulk(result);
  if (Array.isArray(result)) {
    reply.array(result.length);
    for (const element of result) send(reply, element);
  } else if (typeof result === "object" && "simple" in result) {
    reply.simple(result.simple);
  } else if (isInteger(result) && result <= INT64_MAX) {
    reply.integer(result);
  } else {
    reply.double(numberOf(result)!);
  }
}
