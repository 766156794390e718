/** Strings, lists and streams to which clients append unique tokens. All are checked as append-only lists. */
import { splitTokens } from "../oracle/history.ts";
import type { SimReply } from "./edge/reply-reader.ts";

export interface GrowingType {
  append(key: string, token: string): readonly string[];
  /** The number of elements after an append, or null if the reply does not give it. */
  lengthIn(reply: SimReply, token: string): number | null;
  readonly read: (key: string) => readonly string[];
  tokensIn(reply: SimReply): readonly string[];
  /** Returns a defect of the reply that is independent of the history, or null. */
  flawIn(reply: SimReply): string | null;
}

const STRING: GrowingType = {
  append: (key, token) => ["APPEND", key, token],
  lengthIn: (reply, token) => integerOf(reply, token.length),
  read: (key) => ["GET", key],
  tokensIn: (reply) => splitTokens(textOf(reply)),
  flawIn: () => null,
};

const LIST: GrowingType = {
  append: (key, token) => ["RPUSH", key, token],
  lengthIn: (reply) => integerOf(reply, 1),
  read: (key) => ["LRANGE", key, "0", "-1"],
  tokensIn: (reply) => itemsOf(reply).map(textOf),
  flawIn: () => null,
};

/** Each entry has one field, with the token. */
const STREAM: GrowingType = {
  append: (key, token) => ["XADD", key, "*", "token", token],
  lengthIn: () => null,
  read: (key) => ["XRANGE", key, "-", "+"],
  tokensIn: (reply) => itemsOf(reply).map((entry) => textOf(itemsOf(itemsOf(entry)[1])[1])),
  flawIn: (reply) => {
    const ids = itemsOf(reply).map((entry) => textOf(itemsOf(entry)[0]));
    const at = ids.findIndex((id, place) => place > 0 && !isAfter(id, ids[place - 1]));
    return at < 0 ? null : `${ids[at]} is not greater than the previous ID ${ids[at - 1]}`;
  },
};

/** There are few keys, so that clients contend. The oracle reads their final values. */
export const GROWING_KEYS: ReadonlyMap<string, GrowingType> = new Map([
  ["a", STRING],
  ["b", STRING],
  ["list", LIST],
  ["stream", STREAM],
]);

export function textOf(reply: SimReply | undefined): string {
  return reply?.kind === "bulk" ? (reply.text ?? "") : "";
}

export function itemsOf(reply: SimReply | undefined): readonly SimReply[] {
  return reply?.kind === "list" ? reply.items : [];
}

function integerOf(reply: SimReply, unit: number): number | null {
  return reply.kind === "integer" ? reply.value / unit : null;
}

function isAfter(id: string, other: string): boolean {
  const [ms, sequence] = id.split("-").map(Number);
  const [otherMs, otherSequence] = other.split("-").map(Number);
  return ms > otherMs || (ms === otherMs && sequence > otherSequence);
}
