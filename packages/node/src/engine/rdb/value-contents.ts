/** A canonical form of a value's contents, for comparing values regardless of their encoding. */
import { RdbValueError, ValueInput } from "./value-input.ts";
import { readValue } from "./value-reader.ts";
import type { ValueVisitor } from "./value-visitor.ts";

/** `encoded` is the type and value. Returns null if it is corrupt or of an unknown type. */
export function contentsOf(encoded: Buffer): readonly string[] | null {
  const lines: string[] = [];
  let isOrdered = true;
  const add = (what: string, ...parts: readonly Buffer[]): void => {
    lines.push(JSON.stringify([what, ...parts.map((part) => part.toString("latin1"))]));
  };
  const unordered = (kind: string): void => {
    lines.push(kind);
    isOrdered = false;
  };
  const contents: ValueVisitor = {
    string: (value) => add("string", value),
    list: () => lines.push("list"),
    element: (buffer, start, end) => add("", buffer.subarray(start, end)),
    set: () => unordered("set"),
    member: (member, expireAtMs) => add(String(expireAtMs), member),
    sortedSet: () => unordered("zset"),
    scored: (member, score) => add(String(score), member),
    hash: () => unordered("hash"),
    field: (name, value, expireAtMs) => add(String(expireAtMs), name, value),
    stream: () => lines.push("stream"),
    entry: (id, fields) => add("entry", id, ...fields.toBuffers()),
    streamFacts: ({ length, lastId }) => add(`length ${length}`, lastId),
    group: ({ name, lastId }) => add("group", name, lastId),
    pending: ({ id, deliveries }) => add(`pending ${deliveries}`, id),
    consumer: ({ name }) => add("consumer", name),
    consumerPending: (id) => add("has", id),
    released: (id) => add("released", id),
    vectorSet: ({ dimensions, quantization }) =>
      unordered(`vectorset ${dimensions} ${quantization}`),
    vectorElement: ({ name, attribute, vector, norm, range }) =>
      add(`${norm} ${range}`, name, attribute, vector),
    json: (text) => add("json", text),
    sketch: (type, bytes) => add(`sketch ${type}`, bytes),
  };
  try {
    readValue(encoded[0], new ValueInput(encoded.subarray(1), Infinity), contents);
  } catch (error) {
    if (error instanceof RdbValueError) return null;
    throw error;
  }
  return isOrdered ? lines : lines.toSorted();
}
