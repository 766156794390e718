/** Copies the current value of keys from the source to the cluster. */
import { isKnownValue } from "@ferrite/node/rdb";
import type { Requester } from "../../connection/node-session.ts";
import { itemsOf, RespError, type RespValue, type Word } from "../../connection/resp-value.ts";
import type { ValueKind } from "../../rdb/object-types.ts";
import { keyText } from "../../terminal/key-text.ts";
import type { Sides } from "../compare/comparison.ts";
import type { ImportReport } from "../import-report.ts";
import type { Request, Writable } from "../key-request.ts";
import { writeKeys } from "../key-writer.ts";
import { toBytes, DATABASES, FOOTER_BYTES, type DatabaseKey } from "../keys.ts";
import type { ImportChannel } from "../replay/import-channel.ts";
import { accepted } from "../sessions.ts";
import type { CommandKeys } from "./changed-keys.ts";

/** The limit on values held in memory at a time, except for a single larger value. */
const VALUES_BYTES_MAX = 4 * 1024 * 1024;
/** The assumed size of a value whose size the source does not report. */
const ASSUMED_BYTES: number = 64 * 1024;

interface Facts extends DatabaseKey {
  readonly type: RespValue;
  readonly lengthBytes: number;
}

export interface KeyCopy {
  readonly sides: Sides;
  /** The session with the database of the keys. */
  readonly source: Requester;
  readonly channel: ImportChannel;
  readonly report: ImportReport;
  readonly commandKeys: CommandKeys;
  /** Whether the keys count as written, and not as changed. */
  readonly isFirst?: boolean;
}

/** A key for which it gets no call was not copied. */
export interface CopyObserver {
  /** It is sent just before and after the values are read, in the same pipeline. */
  readonly bracket?: Request;
  /** Decides whether the values that were just read are written. It receives the replies to `bracket`. */
  mayWrite(before?: RespValue, after?: RespValue): Promise<boolean> | boolean;
  /** The key is not at this server. */
  moved?(key: DatabaseKey): void;
  /** A key with a value that Ferrite does not support is deleted in the cluster. */
  copied(key: DatabaseKey, isSupported: boolean): void;
}

/** The keys belong to one database. @throws CliError if either side refused a command */
export async function copyKeys(
  copy: KeyCopy,
  keys: readonly DatabaseKey[],
  observer: CopyObserver,
): Promise<void> {
  const { database } = keys[0];
  copy.sides.cluster.topology.requireDatabase(database);
  if (database >= DATABASES) {
    for (const { name } of keys) copy.report.leaveOutOnce("database", toBytes(name), `${database}`);
    return;
  }
  for (let left = keys; left.length > 0;) {
    const changed: DatabaseKey[] = [];
    for (const group of groupBySize(await readFacts(copy.source, left))) {
      changed.push(...(await copyValues(copy, group, observer)));
    }
    left = changed;
  }
}

async function readFacts(
  source: Requester,
  keys: readonly DatabaseKey[],
): Promise<readonly Facts[]> {
  const names = keys.map(({ name }) => toBytes(name));
  const types = await read(
    source,
    names.map((name) => ["TYPE", name]),
  );
  const lengths = await read(
    source,
    names.map((name, at) =>
      types[at] === "string" ? ["STRLEN", name] : ["MEMORY", "USAGE", name],
    ),
  );
  return keys.map(({ database, name }, at) => {
    const length = types[at] === "none" ? 0 : lengths[at];
    const lengthBytes = typeof length === "number" ? length : ASSUMED_BYTES;
    return { database, name, type: types[at], lengthBytes };
  });
}

/** Returns the keys that have changed their type since it was read. */
async function copyValues(
  { source, sides, channel, report, commandKeys, isFirst = false }: KeyCopy,
  group: readonly Facts[],
  observer: CopyObserver,
): Promise<readonly DatabaseKey[]> {
  const blessing = commandKeys.has("bless") ? [["BLESS", "GET"]] : [];
  // Redis before 7 has only PTTL, which is off by the latency of the reply.
  const commands = [["TYPE"], [sides.hasExpireTime ? "PEXPIRETIME" : "PTTL"], ...blessing];
  const reads = group.flatMap(({ name, type }) =>
    [[type === "string" ? "GET" : "DUMP"], ...commands].map((words) => [...words, toBytes(name)]),
  );
  const bracket = observer.bracket === undefined ? [] : [observer.bracket];
  const replies = await read(source, [...bracket, ...reads, ...bracket]);
  const originMs = sides.hasExpireTime ? 0 : Date.now();
  if (!(await observer.mayWrite(replies[0], replies.at(-1)))) return [];
  const changed: DatabaseKey[] = [];
  const copies: (Writable & { readonly key: DatabaseKey; readonly isSupported: boolean })[] = [];
  let next = bracket.length;
  for (const { database, name: text, type } of group) {
    const [key, name, kind] = [{ database, name: text }, toBytes(text), type as ValueKind];
    const own = replies.slice(next, (next += commands.length + 1));
    const [reply, typeNow, time, marks = null] = own;
    if (own.some((one) => one instanceof RespError && isRedirect(one))) observer.moved?.(key);
    else if (typeNow !== type || (kind === "string" && reply instanceof RespError))
      changed.push(key);
    else {
      const bytes = typeof reply === "string" ? toBytes(reply) : null;
      const dumped = kind === "string" ? null : (bytes?.subarray(0, -FOOTER_BYTES) ?? null);
      const value = kind === "string" ? bytes : null;
      const encoded = dumped !== null && isKnownValue(dumped) ? dumped : null;
      const isSupported = (value ?? encoded) !== null || reply === null;
      if (!isSupported) report.leaveOutOnce(isFirst ? "type" : "changed", name, kind);
      else if (reply !== null) report[isFirst ? "written" : "changed"]++;
      const expireAtMs = typeof time === "number" && time >= 0 ? originMs + time : null;
      const isBlessed =
        marks === null || (value ?? encoded) === null
          ? undefined
          : itemsOf(marks).includes("NO-EVICT");
      copies.push({
        key,
        isSupported,
        database,
        name,
        kind,
        value,
        encoded,
        expireAtMs,
        isBlessed,
      });
    }
  }
  await writeKeys(channel, copies, "replace");
  for (const { key, isSupported } of copies) observer.copied(key, isSupported);
  return changed;
}

/** @throws CliError if the source refuses a command, which must not be mistaken for a missing key or expiry */
async function read(
  source: Requester,
  requests: readonly Request[],
): Promise<readonly RespValue[]> {
  const replies = await source.ask(requests);
  for (const [at, reply] of replies.entries()) {
    const [command] = requests[at];
    if (!(reply instanceof RespError) || isRedirect(reply) || isHarmless(command, reply)) continue;
    accepted(
      source,
      `${command.toString()} of ${keyText(Buffer.from(requests[at].at(-1)!))}`,
      reply,
    );
  }
  return replies;
}

export function isRedirect({ text }: RespError): boolean {
  return /^(?:MOVED|ASK|TRYAGAIN) /.test(text);
}

/** The length is optional, and a key may have changed its type or have one that the source cannot DUMP. */
function isHarmless(command: Word, { text }: RespError): boolean {
  if (command === "STRLEN" || command === "MEMORY") return true;
  if (command === "BLESS") return /no such key/i.test(text);
  return command === "DUMP"
    ? !/^(?:NOPERM|LOADING|BUSY|CLUSTERDOWN|MASTERDOWN)|unknown command/i.test(text)
    : text.startsWith("WRONGTYPE");
}

function* groupBySize(keys: readonly Facts[]): Generator<readonly Facts[]> {
  let group: Facts[] = [];
  let bytes = 0;
  for (const key of keys) {
    if (group.length > 0 && bytes + key.lengthBytes > VALUES_BYTES_MAX) {
      yield group;
      group = [];
      bytes = 0;
    }
    group.push(key);
    bytes += key.lengthBytes;
  }
  if (group.length > 0) yield group;
}
