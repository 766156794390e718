/** Reads a value of any type in a form that can be recorded and compared. */
import type { Redis } from "ioredis";

/** Byte strings are represented as Latin-1. */
export type StoredValue = string | number | null | readonly StoredValue[];

/** A field, its value, and when it expires: Unix time in ms, -1 for never. */
export type StoredField = readonly [field: string, value: string, expiresAtMs: number];

/** XINFO fields that describe the memory layout, or that the recorded releases did not report by default. */
const UNRECORDED_FACTS = new Set<StoredValue>([
  "radix-tree-keys",
  "radix-tree-nodes",
  "idmp-duration",
  "idmp-maxsize",
  "pids-tracked",
  "iids-tracked",
  "iids-added",
  "iids-duplicates",
  "active-time",
  "nacked-count",
]);

type Ask = (command: string, ...words: readonly (string | Buffer)[]) => Promise<StoredValue>;

/** Returns null if the key has expired meanwhile. */
export async function readValue(
  client: Redis,
  name: Buffer,
  type: string,
): Promise<StoredValue | null> {
  const ask: Ask = async (command, ...words) => plain(await client.callBuffer(command, ...words));
  switch (type) {
    case "string":
      return ask("GET", name);
    case "list":
      return ask("LRANGE", name, "0", "-1");
    case "set":
      return readSet(ask, name);
    case "zset":
      return ask("ZRANGE", name, "0", "-1", "WITHSCORES");
    case "hash":
      return readHash(ask, name);
    case "stream":
      return recordedFacts(await ask("XINFO", "STREAM", name, "FULL", "COUNT", "0"));
    case "MBbloom--":
      return readChunks(ask, "BF.SCANDUMP", name);
    case "MBbloomCF":
      return readChunks(ask, "CF.SCANDUMP", name);
    case "CMSk-TYPE":
      return [await ask("CMS.INFO", name), await ask("CMS.QUERY", name, "word 0", "word 1", "?")];
    case "TopK-TYPE":
      return [await ask("TOPK.INFO", name), await ask("TOPK.LIST", name, "WITHCOUNT")];
    case "TDIS-TYPE":
      return ask("TDIGEST.QUANTILE", name, "0", "0.1", "0.25", "0.5", "0.75", "0.9", "1");
    case "vectorset":
      return readVectors(ask, name);
    case "ReJSON-RL":
      return ask("JSON.GET", name);
    default:
      return null;
  }
}

/** Each element with its raw vector and its attribute. */
async function readVectors(ask: Ask, name: Buffer): Promise<readonly StoredValue[]> {
  const elements = (await ask("VRANGE", name, "-", "+")) as readonly string[];
  return Promise.all(
    elements.map(async (element) => [
      element,
      await ask("VEMB", name, element, "RAW"),
      await ask("VGETATTR", name, element),
    ]),
  );
}

/** A member that expires is followed by its time. */
async function readSet(ask: Ask, name: Buffer): Promise<readonly StoredValue[]> {
  const members = ((await ask("SMEMBERS", name)) as readonly string[]).toSorted();
  // The users of earlier releases may not run newer commands, so the RDB type says whether any member expires.
  const type = ((await ask("DUMP", name)) as string | null)?.codePointAt(0) ?? 0;
  if (type !== 34 && type !== 35) return members;
  const words = members.map((member) => Buffer.from(member, "latin1"));
  const times = (await ask(
    "SPEXPIRETIME",
    name,
    "MEMBERS",
    `${words.length}`,
    ...words,
  )) as number[];
  return members.map((member, at) => (times[at] < 0 ? member : [member, times[at]]));
}

async function readHash(ask: Ask, name: Buffer): Promise<readonly StoredField[]> {
  const words = (await ask("HGETALL", name)) as readonly string[];
  const pairs = words.flatMap((word, at) => (at % 2 === 0 ? [[word, words[at + 1]] as const] : []));
  if (pairs.length === 0) return [];
  const fields = pairs.map(([field]) => Buffer.from(field, "latin1"));
  const deadlines = (await ask(
    "HPEXPIRETIME",
    name,
    "FIELDS",
    `${fields.length}`,
    ...fields,
  )) as number[];
  return pairs
    .map(([field, value], at): StoredField => [field, value, deadlines[at]])
    .toSorted(([one], [other]) => (one < other ? -1 : 1));
}

/** The bytes of a filter, which are the same in RedisBloom. */
async function readChunks(ask: Ask, command: string, name: Buffer): Promise<StoredValue[]> {
  const chunks: StoredValue[] = [];
  let cursor = 0;
  do {
    const [next, bytes] = (await ask(command, name, `${cursor}`)) as [number, StoredValue];
    cursor = next;
    chunks.push(bytes);
  } while (cursor !== 0);
  return chunks;
}

/** `facts` alternates names and values. */
function recordedFacts(facts: StoredValue): StoredValue {
  const words = facts as readonly StoredValue[];
  return words.flatMap((word, at): StoredValue[] => {
    const name = words[at - (at % 2)];
    if (UNRECORDED_FACTS.has(name)) return [];
    const isNested = at % 2 === 1 && (name === "groups" || name === "consumers");
    return [isNested ? (word as readonly StoredValue[]).map(recordedFacts) : word];
  });
}

/** Releases up to 0.3.0 printed doubles with 17 digits. This gives each its shortest form, which is the same double. */
export function withShortDoubles(type: string, value: StoredValue): StoredValue {
  const shorten = (part: StoredValue): StoredValue => {
    if (typeof part === "string")
      return /^-?\d+(\.\d+)?(e[+-]\d+)?$/.test(part) ? String(Number(part)) : part;
    return Array.isArray(part) ? part.map(shorten) : part;
  };
  // Some recordings have pairs of member and score, and the others alternate them.
  if (type === "zset")
    return (value as readonly StoredValue[])
      .flat()
      .map((part, at) => (at % 2 === 1 ? shorten(part) : part));
  if (type === "TopK-TYPE")
    return (value as readonly StoredValue[]).map((part, at) => (at === 0 ? shorten(part) : part));
  return type === "TDIS-TYPE" || type === "vectorset" ? shorten(value) : value;
}

/** Converts the byte strings in a reply to text. */
export function plain(reply: unknown): StoredValue {
  if (Buffer.isBuffer(reply)) return reply.toString("latin1");
  if (Array.isArray(reply)) return reply.map(plain);
  return reply as number | null;
}
