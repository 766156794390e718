/** Compares the type, expiry time and value of given keys on both sides, independently of their encoding. */
import type { Requester } from "../../connection/node-session.ts";
import { RespError, type RespValue, type Word } from "../../connection/resp-value.ts";
import { toBytes } from "../key-scan.ts";
import { accepted } from "../source/source-topology.ts";
import type { DifferenceKind } from "./comparison-report.ts";
import { CLOCK_TOLERANCE_MS, compareWhole, wholeValueCommand } from "./whole-values.ts";
import { hasPages, hasSamePages, PAGE_BYTES, type SessionPair } from "./value-pages.ts";

/** The limit on values that are requested from one side at a time. */
const VALUES_BYTES_MAX = 4 * PAGE_BYTES;
/** The number of elements from which the servers estimate the size of a collection. */
const SIZE_SAMPLES = "1000";

export interface Facts {
  readonly type: string;
  /** Infinity if the key does not expire. */
  readonly expireAtMs: number;
}

interface SizedFacts extends Facts {
  /** Null if the server does not report it. */
  sizeBytes: number | null;
}

interface Value {
  readonly name: string;
  readonly key: Buffer;
  readonly type: string;
  readonly sizeBytes: number | null;
}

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

/** Sends a pipeline. @throws CliError if the side refuses a request, which must not be mistaken for a difference */
export async function readAll(
  side: Requester,
  requests: readonly (readonly Word[])[],
): Promise<readonly RespValue[]> {
  const replies = await side.ask(requests);
  return replies.map((reply, at) => accepted(side, requests[at][0] as string, reply));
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

async function readSizedFacts(
  side: Requester,
  keys: readonly Buffer[],
  hasExpireTime: boolean,
): Promise<readonly SizedFacts[]> {
  const facts = (await readFacts(side, keys, hasExpireTime)).map(
    ({ type, expireAtMs }): SizedFacts => ({ type, expireAtMs, sizeBytes: null }),
  );
  const present = [...keys.keys()].filter((at) => facts[at].type !== "none");
  const sizes = await side.ask(
    present.map((at) =>
      facts[at].type === "string"
        ? ["STRLEN", keys[at]]
        : ["MEMORY", "USAGE", keys[at], "SAMPLES", SIZE_SAMPLES],
    ),
  );
  for (const [index, size] of sizes.entries()) {
    if (typeof size === "number") facts[present[index]].sizeBytes = size;
  }
  return facts;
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
  let group: Value[] = [];
  let groupBytes = 0;
  const compareGroup = async (): Promise<void> => {
    const requests = group.map(({ type, key }) => [wholeValueCommand(type), key]);
    const [theirs, ours] = await Promise.all(
      [sides.source, sides.cluster].map((side) => readWhole(side, requests)),
    );
    for (const [at, { name, type }] of group.entries()) {
      const kind = compareWhole(type, theirs[at], ours[at]);
      if (kind !== null) differences.set(name, kind);
    }
    group = [];
    groupBytes = 0;
  };
  for (const value of values) {
    const sizeBytes = value.sizeBytes ?? Infinity;
    if (sizeBytes > PAGE_BYTES && hasPages(value.type)) {
      if (!(await hasSamePages(sides, value))) differences.set(value.name, "value");
      continue;
    }
    if (groupBytes + sizeBytes > VALUES_BYTES_MAX) await compareGroup();
    group.push(value);
    groupBytes += sizeBytes;
  }
  await compareGroup();
}

/** Other errors concern a single key, which has changed its type or cannot be dumped. */
async function readWhole(
  side: Requester,
  requests: readonly (readonly Word[])[],
): Promise<readonly RespValue[]> {
  const replies = await side.ask(requests);
  for (const [at, reply] of replies.entries()) {
    if (reply instanceof RespError && /^NOPERM|unknown command/i.test(reply.text)) {
      accepted(side, requests[at][0] as string, reply);
    }
  }
  return replies;
}
