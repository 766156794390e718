/** The pops from several keys that lists and sorted sets share, such as BLPOP and ZMPOP. */
import type { EntryRef, ListSide, ValueType } from "@ferrite/storage";
import type { KeyContext, WriteContext } from "./command.ts";
import { findOfType, OTHER_TYPE } from "./lookup.ts";
import type { WaitTarget } from "./wait-queues.ts";
import { integerAt } from "./arguments/integer.ts";
import { SYNTAX_ERROR } from "./error-texts.ts";
import type { Argv } from "../resp/argv.ts";
import { secondsArgument } from "./timeout.ts";

/** Pops from the collection at argument `index`, and writes the reply. */
export type Pop = (context: WriteContext, index: number, ref: EntryRef) => void;

/**
 * Pops from the first key that has elements not reserved for earlier blocked clients, or else joins the wait queue
 * (`line`). If blocking is not allowed, replies as after a timeout.
 */
function popOrWait(context: WriteContext, type: ValueType, place: WaitTarget, pop: Pop): void {
  const { line, reply } = context;
  for (let index = place.first; index < place.first + place.count; index++) {
    const ref = findOfType(context, index, type);
    if (ref === OTHER_TYPE) return;
    if (ref === 0 || line?.isTaken(index, place.queue) === true) continue;
    pop(context, index, ref);
    return;
  }
  if (line === undefined) reply.nullArray();
  else line.join(place);
}

/** Returns the collection of this type at argument `index`, or 0. It writes no error and records no access. */
export function collectionAt(context: KeyContext, index: number, type: ValueType): EntryRef {
  const { argv, keyspace, nowMs } = context;
  const ref = keyspace.find(argv.buffer, argv.starts[index], argv.ends[index], nowMs);
  return ref !== 0 && keyspace.type(ref) === type ? ref : 0;
}

/** BLPOP, BZPOPMIN and their mirror commands: `key [key ...] timeout` */
export function popFromKeysOrWait(context: WriteContext, { type, queue }: Popped, pop: Pop): void {
  const { argv, reply } = context;
  const timeout = secondsArgument(argv, argv.count - 1, context.featureLevel);
  if (typeof timeout === "string") return reply.error(timeout);
  popOrWait(context, type, { first: 1, count: argv.count - 2, queue }, pop);
}

/** Returns the timeout at argument `index`, or null if it is malformed. */
export function timeoutMsAt(argv: Argv, index: number): number | null {
  const timeout = secondsArgument(argv, index);
  return typeof timeout === "string" ? null : timeout;
}

/** `numkeys key [key ...] side [COUNT count]` */
export interface MultiPop {
  readonly keyCount: number;
  readonly side: ListSide;
  readonly count: number;
}

/** What differs between the pops of lists and those of sorted sets. */
export interface Popped {
  readonly type: ValueType;
  readonly queue: WaitTarget["queue"];
  /** The keywords for the two ends. */
  readonly sides: readonly [start: string, end: string];
  /** Pops from the collection at argument `index`, and writes the elements as an array. */
  take(context: WriteContext, index: number, ref: EntryRef, request: MultiPop): void;
}

/** Parses the arguments from `numkeys` at `index` on, or returns an error text. */
export function parseMultiPop(argv: Argv, index: number, { sides }: Popped): MultiPop | string {
  const keyCount = integerAt(argv, index);
  if (!(keyCount > 0)) return "ERR numkeys should be greater than 0";
  const where = index + keyCount + 1;
  if (where >= argv.count || !sides.some((side) => argv.isWord(where, side))) return SYNTAX_ERROR;
  const side = argv.isWord(where, sides[0]) ? "start" : "end";
  if (where + 1 === argv.count) return { keyCount, side, count: 1 };
  if (!argv.isWord(where + 1, "COUNT") || where + 2 === argv.count) return SYNTAX_ERROR;
  const count = integerAt(argv, where + 2);
  if (!(count > 0)) return "ERR count should be greater than 0";
  return where + 3 === argv.count ? { keyCount, side, count } : SYNTAX_ERROR;
}

export function multiPopArguments({ sides }: Popped): string {
  return `numkeys:integer key... <where: ${sides.join(" | ")}> [COUNT count:integer]`;
}

/** Replies with the key and the popped elements. */
function popSeveral(popped: Popped, request: MultiPop): Pop {
  return (context, index, ref) => {
    const { argv, reply } = context;
    reply.array(2);
    reply.bulkRange(argv.buffer, argv.starts[index], argv.ends[index]);
    popped.take(context, index, ref, request);
  };
}

/** LMPOP and ZMPOP. */
export function multiPop(context: WriteContext, popped: Popped): void {
  const { argv, reply } = context;
  const request = parseMultiPop(argv, 1, popped);
  if (typeof request === "string") return reply.error(request);
  for (let index = 2; index < 2 + request.keyCount; index++) {
    const ref = findOfType(context, index, popped.type);
    if (ref === OTHER_TYPE) return;
    if (ref !== 0) return popSeveral(popped, request)(context, index, ref);
  }
  reply.nullArray();
}

/** BLMPOP and BZMPOP. */
export function multiPopOrWait(context: WriteContext, popped: Popped): void {
  const { argv, reply } = context;
  const request = parseMultiPop(argv, 2, popped);
  if (typeof request === "string") return reply.error(request);
  const timeout = secondsArgument(argv, 1, context.featureLevel);
  if (typeof timeout === "string") return reply.error(timeout);
  const place = { first: 3, count: request.keyCount, queue: popped.queue };
  popOrWait(context, popped.type, place, popSeveral(popped, request));
}

/** Serves a blocked BLMPOP or BZMPOP, whose request was validated before it blocked. */
export function serveMultiPop(popped: Popped): Pop {
  return (context, index, ref) =>
    popSeveral(popped, parseMultiPop(context.argv, 2, popped) as MultiPop)(context, index, ref);
}
