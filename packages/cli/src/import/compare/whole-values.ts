/** Compares two values that were each read with one command. */
import { isDeepStrictEqual } from "node:util";
import { contentsOf } from "@ferrite/node/rdb";
import type { RespValue, Word } from "../../connection/resp-value.ts";
import { toBytes } from "../key-scan.ts";
import { FOOTER_BYTES } from "../limits.ts";
import { valueParts } from "../value-parts.ts";
import type { DifferenceKind } from "./comparison-report.ts";

/** The clocks of the two sides differ, so a key or field that expires this soon may be gone on one of them. */
export const CLOCK_TOLERANCE_MS = 2000;
/** A large vector set is imported with VADD, which rounds its numbers again. This is relative to the largest one. */
const VECTOR_TOLERANCE = 1e-4;
const JSON_TYPE = "ReJSON-RL";

export function wholeValueCommand(type: string): string {
  if (type === JSON_TYPE) return "JSON.GET";
  return type === "string" ? "GET" : "DUMP";
}

/** The replies are those to `wholeValueCommand`, as latin1. Returns null if the values are equal. */
export function compareWhole(
  type: string,
  theirs: RespValue,
  ours: RespValue,
): DifferenceKind | null {
  if (theirs === ours) return null;
  if (type === "string" && withoutEstimate(theirs) === withoutEstimate(ours)) return null;
  if (type === "string" || theirs === null || ours === null) return "value";
  if (typeof theirs !== "string" || typeof ours !== "string") return "unreadable";
  if (type === JSON_TYPE) return isDeepStrictEqual(parsed(theirs), parsed(ours)) ? null : "value";
  const [one, other] = [theirs, ours].map((payload) => toBytes(payload).subarray(0, -FOOTER_BYTES));
  if (one.equals(other)) return null;
  const contents = [contentsOf(one), contentsOf(other)];
  if (contents.includes(null)) return "unreadable";
  const soonMs = Date.now() + CLOCK_TOLERANCE_MS;
  const [first, second] = contents.map((lines) =>
    type === "hash" ? lines!.filter((line) => !expiresBy(line, soonMs)) : lines,
  );
  if (isDeepStrictEqual(first, second)) return null;
  return type === "vectorset" && hasCloseVectors(one, other) ? null : "value";
}

/** PFCOUNT in Redis caches its result in the header of a HyperLogLog, which PFCOUNT in Ferrite does not. */
function withoutEstimate(value: RespValue): RespValue {
  return typeof value === "string" && value.startsWith("HYLL")
    ? value.slice(0, 8) + value.slice(16)
    : value;
}

/** The line of a hash field begins with its expiry time, which is 0 for none. */
function expiresBy(line: string, timeMs: number): boolean {
  return Number(/^\["([1-9]\d*)"/.exec(line)?.[1] ?? Infinity) <= timeMs;
}

/** Servers print numbers and escapes differently. Integers keep all of their 64 bits. */
function parsed(json: string): unknown {
  const revive = (_: string, value: unknown, context?: { readonly source?: string }): unknown => {
    const digits = context?.source ?? "";
    return /^-?\d{16,20}$/.test(digits) ? BigInt(digits) : value;
  };
  return JSON.parse(toBytes(json).toString(), revive);
}

function hasCloseVectors(one: Buffer, other: Buffer): boolean {
  const [theirs, ours] = [one, other].map(vectorsOf);
  if (theirs.size !== ours.size) return false;
  return [...theirs].every(([element, numbers]) => {
    const copy = ours.get(element);
    const largest = numbers.reduce((max, number) => Math.max(max, Math.abs(number)), 0);
    return (
      copy?.length === numbers.length &&
      numbers.every((number, at) => Math.abs(number - copy[at]) <= VECTOR_TOLERANCE * largest)
    );
  });
}

/** The vectors of a set, by the element's name, quantization and attributes. */
function vectorsOf(encoded: Buffer): ReadonlyMap<string, Float32Array> {
  const text = (word: Word): string => Buffer.from(word).toString("latin1");
  return new Map(
    valueParts(Buffer.alloc(0), encoded).map(([, , , vector, name, quantization, ...options]) => {
      const attributes = options.at(-2) === "SETATTR" ? options.slice(-1) : [];
      const element = JSON.stringify([name, quantization, ...attributes].map(text));
      return [element, new Float32Array(Uint8Array.from(vector as Uint8Array).buffer)];
    }),
  );
}
