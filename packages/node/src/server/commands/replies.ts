/** Writes the replies of edge commands: nested values, and replies that have to wait. */
import type { Reply } from "../../engine/resp/reply.ts";
import type { Unblock } from "../../security/client/client-view.ts";
import type { LateAnswer, LaterContext } from "./edge-command.ts";

/** A number is an integer, and a string is sent as UTF-8. A function writes any other kind of reply. */
export type ReplyValue =
  | null
  | boolean
  | number
  | string
  | Uint8Array
  | ((reply: Reply) => void)
  | readonly ReplyValue[]
  | ReplyFields;

/** A map, which is a flat array in RESP2. Undefined fields are omitted. */
export interface ReplyFields {
  readonly [name: string]: ReplyValue | undefined;
}

export function replyValue(reply: Reply, value: ReplyValue): void {
  if (value === null) reply.nullBulk();
  else if (typeof value === "boolean") reply.boolean(value);
  else if (typeof value === "number") reply.integer(value);
  else if (typeof value === "string") reply.bulkText(value);
  else if (typeof value === "function") value(reply);
  else if (value instanceof Uint8Array) reply.bulk(value);
  else if (Array.isArray(value)) {
    reply.array(value.length);
    for (const element of value) replyValue(reply, element);
  } else {
    mapOf(Object.entries(value))(reply);
  }
}

/** For a map whose keys are data. An object would reorder keys that look like numbers. */
export function mapOf(
  pairs: readonly (readonly [ReplyValue, ReplyValue | undefined])[],
): (reply: Reply) => void {
  const present = pairs.filter(([, value]) => value !== undefined);
  return (reply) => {
    reply.map(present.length);
    for (const each of present.flat()) replyValue(reply, each!);
  };
}

export function setOf(elements: readonly ReplyValue[]): (reply: Reply) => void {
  return (reply) => {
    reply.set(elements.length);
    for (const element of elements) replyValue(reply, element);
  };
}

/** A set of simple strings, as Redis lists flags and categories. */
export function wordSet(words: readonly string[]): ReplyValue {
  return setOf(words.map((word) => (reply) => reply.simple(word)));
}

export function doubleOf(value: number): ReplyValue {
  return (reply) => reply.double(value);
}

/** Returns the original bytes of a byte string, such as a user's name. */
export function bytesOf(text: string): Buffer {
  return Buffer.from(text, "latin1");
}

export function okOrError(errorText: string | null): (reply: Reply) => void {
  return (reply) => (errorText === null ? reply.ok() : reply.error(errorText));
}

/**
 * Blocks the connection until the returned function is called with a callback that writes the reply. That call does
 * nothing if the client has disconnected. The request's arguments are invalid by then, so copy them first. For
 * `unblock`, see `LaterContext.defer`.
 */
export function answerLater(context: LaterContext, unblock?: Unblock): LateAnswer {
  const { reply } = context;
  let isGone = false;
  const waiting = context.defer(() => void (isGone = true), unblock);
  return (write) => {
    if (isGone) return;
    write(reply);
    waiting.resume();
  };
}
