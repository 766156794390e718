/** Compares the type, expiry time and value of given keys on both sides, independently of their encoding. */
import type { Requester } from "../../connection/node-session.ts";
import { type RespValue, type Word } from "../../connection/resp-value.ts";
import { readAll, readSizes } from "../key-reads.ts";
import { groupBySize, toBytes, FOOTER_BYTES } from "../keys.ts";
import {
  hasPages,
  hasSamePages,
  PAGE_BYTES,
  type SessionPair,
  type LargeValue,
} from "./value-pages.ts";
import { isDeepStrictEqual } from "node:util";
import { contentsOf } from "@ferrite/node/rdb";
import { valueParts } from "../key-request.ts";

/** In the order of the report. */
export const KINDS = {
  missing: "Missing in Ferrite",
  extra: "Only in Ferrite",
  type: "Different type",
  value: "Different value",
  expiry: "Different expiry time",
  unreadable: "Of a type that cannot be compared",
} as const;

export type DifferenceKind = keyof typeof KINDS;

/** The clocks of the two sides differ, so a key or field that expires this soon may be gone on one of them. */
export const CLOCK_TOLERANCE_MS = 2000;
/** A large vector set is imported with VADD, which rounds its numbers again. This is relative to the largest one. */
const VECTOR_TOLERANCE = 1e-4;
const JSON_TYPE = "ReJSON-RL";

function wholeValueCommand(type: string): string {
  if (type === JSON_TYPE) return "JSON.GET";
  return type === "string" ? "GET" : "DUMP";
}

/** The replies are those to `wholeValueCommand`, as latin1. Returns null if the values are equal. */
function compareWhole(type: string, theirs: RespValue, ours: RespValue): DifferenceKind | null {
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
    type === "hash" || type === "set" ? lines!.filter((line) => !expiresBy(line, soonMs)) : lines,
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

/** The line of an element that expires begins with its expiry time. */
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

export interface Facts {
  readonly type: string;
  /** Infinity if the key does not expire. */
  readonly expireAtMs: number;
}

type Value = LargeValue & { readonly name: string };

export interface KeyComparisonOptions {
  /** Whether the source has PEXPIRETIME, which came with Redis 7. With PTTL, expiry times may differ slightly. */
  readonly hasExpireTime: boolean;
  /** Values that would be read in pages are not compared. */
  readonly skipsLarge?: boolean;
}

/**
 * Returns the keys that differ, by their latin1 names.
 * @throws CliError if a side refuses a command
 */
export async function compareKeys(
  sides: SessionPair,
  names: readonly string[],
  { hasExpireTime, skipsLarge = false }: KeyComparisonOptions,
): Promise<ReadonlyMap<string, DifferenceKind>> {
  const keys = names.map(toBytes);
  const [sourceFacts, clusterFacts] = await Promise.all([
    readSizedFacts(sides.source, keys, hasExpireTime),
    readSizedFacts(sides.cluster, keys, true),
  ]);
  const differences = new Map<string, DifferenceKind>();
  const values: Value[] = [];
  for (const [at, name] of names.entries()) {
    const [theirs, ours] = [sourceFacts[at], clusterFacts[at]];
    const kind = factsDifference(theirs, ours, hasExpireTime);
    if (kind !== null) differences.set(name, kind);
    else if (theirs.type !== "none") {
      const isKnown = theirs.sizeBytes !== null && ours.sizeBytes !== null;
      const sizeBytes = isKnown ? Math.max(theirs.sizeBytes!, ours.sizeBytes!) : null;
      if (skipsLarge && (sizeBytes ?? Infinity) > PAGE_BYTES) continue;
      values.push({ name, key: keys[at], type: theirs.type, sizeBytes });
    }
  }
  await compareValues(sides, values, differences);
  const soonMs = Date.now() + CLOCK_TOLERANCE_MS;
  for (const [at, name] of names.entries()) {
    const present = [sourceFacts[at], clusterFacts[at]].filter(({ type }) => type !== "none");
    if (present.every(({ expireAtMs }) => expireAtMs <= soonMs)) differences.delete(name);
  }
  return differences;
}

export async function readFacts(
  side: Requester,
  keys: readonly Buffer[],
  hasExpireTime: boolean,
): Promise<readonly Facts[]> {
  const replies = await readAll(
    side,
    keys.flatMap((key) => [
      ["TYPE", key],
      [hasExpireTime ? "PEXPIRETIME" : "PTTL", key],
    ]),
  );
  const originMs = hasExpireTime ? 0 : Date.now();
  return keys.map((_, at): Facts => {
    const time = replies[2 * at + 1] as number;
    // The time is -2 if the key has vanished since TYPE.
    const type = time === -2 ? "none" : (replies[2 * at] as string);
    return { type, expireAtMs: time < 0 ? Infinity : originMs + time };
  });
}

async function readSizedFacts(side: Requester, keys: readonly Buffer[], hasExpireTime: boolean) {
  const facts = await readFacts(side, keys, hasExpireTime);
  const sizes = await readSizes(
    side,
    keys,
    facts.map(({ type }) => type),
  );
  return facts.map((each, at) => ({ ...each, sizeBytes: sizes[at] }));
}

export function factsDifference(
  theirs: Facts,
  ours: Facts,
  hasExpireTime: boolean,
): DifferenceKind | null {
  const toleranceMs = hasExpireTime ? 0 : CLOCK_TOLERANCE_MS;
  if (theirs.type !== ours.type) {
    if (ours.type === "none") return "missing";
    return theirs.type === "none" ? "extra" : "type";
  }
  if (theirs.expireAtMs === ours.expireAtMs) return null;
  return Math.abs(theirs.expireAtMs - ours.expireAtMs) > toleranceMs ? "expiry" : null;
}

async function compareValues(
  sides: SessionPair,
  values: readonly Value[],
  differences: Map<string, DifferenceKind>,
): Promise<void> {
  const sizeOf = ({ sizeBytes }: Value): number => sizeBytes ?? Infinity;
  const isPaged = (value: Value): boolean => sizeOf(value) > PAGE_BYTES && hasPages(value.type);
  for (const value of values.filter(isPaged)) {
    if (!(await hasSamePages(sides, value))) differences.set(value.name, "value");
  }
  const whole = values.filter((value) => !isPaged(value));
  for (const group of groupBySize(whole, sizeOf)) {
    const requests = group.map(({ type, key }) => [wholeValueCommand(type), key]);
    const [theirs, ours] = await Promise.all(
      [sides.source, sides.cluster].map((side) => readAll(side, requests)),
    );
    for (const [at, { name, type }] of group.entries()) {
      const kind = compareWhole(type, theirs[at], ours[at]);
      if (kind !== null) differences.set(name, kind);
    }
  }
}
