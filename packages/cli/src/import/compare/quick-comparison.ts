/** Compares keys by their type, expiry time, length and ends, which takes the same short time for a value of any size. */
import { isDeepStrictEqual } from "node:util";
import type { Requester } from "../../connection/node-session.ts";
import { RespError, type RespValue, type Word } from "../../connection/resp-value.ts";
import { toBytes, type DatabaseKey } from "../key-scan.ts";
import type { Sides } from "./comparison.ts";
import { readFacts, type Facts, factsDifference } from "./key-comparison.ts";

/** The commands that are compared for each type. Their key is the second word. */
const PROBES: ReadonlyMap<string, readonly string[]> = new Map([
  ["string", ["STRLEN", "GETRANGE 0 255"]],
  ["list", ["LLEN", "LINDEX 0", "LINDEX -1"]],
  ["set", ["SCARD"]],
  ["zset", ["ZCARD", "ZRANGE 0 0", "ZRANGE -1 -1"]],
  ["hash", ["HLEN"]],
  ["stream", ["XLEN", "XREVRANGE + - COUNT 1"]],
  ["vectorset", ["VCARD"]],
]);

/** Returns the keys that may differ. Only a full comparison can say whether they do. @throws CliError */
export async function findSuspects(
  sides: Sides,
  keys: readonly DatabaseKey[],
): Promise<readonly DatabaseKey[]> {
  const { source, cluster, hasExpireTime } = sides;
  const suspects: DatabaseKey[] = [];
  for (const [database, group] of Map.groupBy(keys, (key) => key.database)) {
    const names = group.map(({ name }) => toBytes(name));
    const [theirs, ours] = await Promise.all([
      source.of(database).then((client) => readSummaries(client, names, hasExpireTime)),
      cluster.of(database).then((client) => readSummaries(client, names, true)),
    ]);
    const isSuspect = (at: number): boolean =>
      factsDifference(theirs[at], ours[at], hasExpireTime) !== null ||
      theirs[at].probes.some((reply) => reply instanceof RespError) ||
      !isDeepStrictEqual(theirs[at].probes, ours[at].probes);
    suspects.push(...group.filter((_, at) => isSuspect(at)));
  }
  return suspects;
}

async function readSummaries(
  side: Requester,
  names: readonly Buffer[],
  hasExpireTime: boolean,
): Promise<readonly (Facts & { readonly probes: readonly RespValue[] })[]> {
  const facts = await readFacts(side, names, hasExpireTime);
  const requests = facts.map(({ type }, at) =>
    (PROBES.get(type) ?? []).map((probe) =>
      (probe.split(" ") as Word[]).toSpliced(1, 0, names[at]),
    ),
  );
  const replies = await side.ask(requests.flat());
  let next = 0;
  return facts.map((each, at) => ({
    ...each,
    probes: replies.slice(next, (next += requests[at].length)),
  }));
}
