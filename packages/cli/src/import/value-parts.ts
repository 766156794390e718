/** Splits a large collection into several commands, because applying it as one log entry would block all other clients. */
import {
  readStoredVector,
  readValue,
  ValueInput,
  type ValueVisitor,
  type VectorElement,
  type VectorSetFacts,
} from "@ferrite/node/rdb";
import type { Word } from "../connection/resp-value.ts";

/** The VADD options, indexed by quantization type. */
const QUANTIZATIONS: readonly string[] = ["NOQUANT", "Q8", "BIN"];

const PART_WORDS = 1000;
const PART_BYTES = 256 * 1024;

/** `encoded` is the RDB type and value of anything but a string or stream. @throws RdbValueError if it is corrupt */
export function valueParts(name: Buffer, encoded: Buffer): readonly (readonly Word[])[] {
  const parts = new Parts(name);
  readValue(encoded[0], new ValueInput(encoded.subarray(1), Infinity), parts);
  return [...parts.commands, ...parts.expiries];
}

class Parts implements ValueVisitor {
  readonly commands: Word[][] = [];
  readonly expiries: Word[][] = [];
  readonly #name: Buffer;
  #command = "";
  #vectors: VectorSetFacts | null = null;
  #bytes = 0;

  constructor(name: Buffer) {
    this.#name = name;
  }

  list(): void {
    this.#command = "RPUSH";
  }

  element(buffer: Buffer, start: number, end: number): void {
    this.#add(Buffer.from(buffer.subarray(start, end)));
  }

  set(): void {
    this.#command = "SADD";
  }

  member(member: Buffer): void {
    this.#add(member);
  }

  sortedSet(): void {
    this.#command = "ZADD";
  }

  scored(member: Buffer, score: number): void {
    this.#add(scoreText(score), member);
  }

  hash(): void {
    this.#command = "HSET";
  }

  field(name: Buffer, value: Buffer, expireAtMs: number): void {
    this.#add(name, value);
    if (expireAtMs === 0) return;
    this.expiries.push(["HPEXPIREAT", this.#name, String(expireAtMs), "FIELDS", "1", name]);
  }

  vectorSet(facts: VectorSetFacts): void {
    this.#vectors = facts;
  }

  /** Reconstructs the original vector as closely as its quantization allows. */
  vectorElement({ name, attribute, vector, norm, range }: VectorElement): void {
    const { dimensions, quantization, links } = this.#vectors!;
    const numbers = new Float32Array(dimensions);
    readStoredVector({ buffer: vector, vectorStart: 0, quantization, norm, range }, numbers);
    const options = [QUANTIZATIONS[quantization] ?? "", ...(links === 0 ? [] : ["M", `${links}`])];
    const attributes = attribute.length === 0 ? [] : ["SETATTR", attribute];
    const bytes = Buffer.from(numbers.buffer);
    this.commands.push(["VADD", this.#name, "FP32", bytes, name, ...options, ...attributes]);
  }

  json(text: Buffer): void {
    this.commands.push(["JSON.SET", this.#name, "$", text]);
  }

  #add(...words: readonly Word[]): void {
    let last = this.commands.at(-1);
    if (last === undefined || last.length > PART_WORDS || this.#bytes > PART_BYTES) {
      last = [this.#command, this.#name];
      this.commands.push(last);
      this.#bytes = 0;
    }
    last.push(...words);
    for (const word of words) this.#bytes += word.length;
  }

  string(): void {}
  stream(): void {}
  entry(): void {}
  streamFacts(): void {}
  group(): void {}
  pending(): void {}
  consumer(): void {}
  consumerPending(): void {}
  released(): void {}
}

/** `String` formats a number so that parsing returns the same value. */
function scoreText(score: number): string {
  if (Number.isFinite(score)) return String(score);
  return score > 0 ? "inf" : "-inf";
}
