/** A canonical form of a value's contents, for comparing values regardless of their encoding. */
import type { EntryFields } from "./stream-reader.ts";
import { RdbValueError, ValueInput } from "./value-input.ts";
import { readValue } from "./value-reader.ts";
import type {
  StreamConsumer,
  StreamFacts,
  StreamGroup,
  StreamPending,
  ValueVisitor,
  VectorElement,
  VectorSetFacts,
} from "./value-visitor.ts";

/** `encoded` is the type and value. Returns null if it is corrupt or of an unknown type. */
export function contentsOf(encoded: Buffer): readonly string[] | null {
  const contents = new Contents();
  try {
    readValue(encoded[0], new ValueInput(encoded.subarray(1), Infinity), contents);
  } catch (error) {
    if (error instanceof RdbValueError) return null;
    throw error;
  }
  return contents.isOrdered ? contents.lines : contents.lines.toSorted();
}

class Contents implements ValueVisitor {
  readonly lines: string[] = [];
  isOrdered = true;

  string(value: Buffer): void {
    this.#add("string", value);
  }

  list(): void {
    this.lines.push("list");
  }

  element(buffer: Buffer, start: number, end: number): void {
    this.#add("", buffer.subarray(start, end));
  }

  set(): void {
    this.#unordered("set");
  }

  member(member: Buffer): void {
    this.#add("", member);
  }

  sortedSet(): void {
    this.#unordered("zset");
  }

  scored(member: Buffer, score: number): void {
    this.#add(String(score), member);
  }

  hash(): void {
    this.#unordered("hash");
  }

  field(name: Buffer, value: Buffer, expireAtMs: number): void {
    this.#add(String(expireAtMs), name, value);
  }

  stream(): void {
    this.lines.push("stream");
  }

  entry(id: Buffer, fields: EntryFields): void {
    this.#add("entry", id, ...fields.toBuffers());
  }

  streamFacts({ length, lastId }: StreamFacts): void {
    this.#add(`length ${length}`, lastId);
  }

  group({ name, lastId }: StreamGroup): void {
    this.#add("group", name, lastId);
  }

  pending({ id, deliveries }: StreamPending): void {
    this.#add(`pending ${deliveries}`, id);
  }

  consumer({ name }: StreamConsumer): void {
    this.#add("consumer", name);
  }

  consumerPending(id: Buffer): void {
    this.#add("has", id);
  }

  released(id: Buffer): void {
    this.#add("released", id);
  }

  vectorSet({ dimensions, quantization }: VectorSetFacts): void {
    this.#unordered(`vectorset ${dimensions} ${quantization}`);
  }

  vectorElement({ name, attribute, vector, norm, range }: VectorElement): void {
    this.#add(`${norm} ${range}`, name, attribute, vector);
  }

  json(text: Buffer): void {
    this.#add("json", text);
  }

  #unordered(kind: string): void {
    this.lines.push(kind);
    this.isOrdered = false;
  }

  #add(what: string, ...parts: readonly Buffer[]): void {
    this.lines.push(JSON.stringify([what, ...parts.map((part) => part.toString("latin1"))]));
  }
}
