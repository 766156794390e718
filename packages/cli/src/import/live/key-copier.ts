/** Copies the current value of keys from the source to the cluster. */
import { isKnownValue } from "@ferrite/node/rdb";
import type { Requester } from "../../connection/node-session.ts";
import { RespError, type RespValue } from "../../connection/resp-value.ts";
import type { ValueKind } from "../../rdb/object-types.ts";
import type { Sides } from "../compare/comparison.ts";
import type { ImportReport } from "../import-report.ts";
import type { Request, Writable } from "../key-request.ts";
import { writeKeys } from "../key-writer.ts";
import { isRedirect, readAll, readSizes } from "../key-reads.ts";
import { groupBySize, toBytes, DATABASES, FOOTER_BYTES, type DatabaseKey } from "../keys.ts";
import type { ImportChannel } from "../import-channel.ts";
import type { CommandKeys } from "./changed-keys.ts";

/** The assumed size of a value whose size the source does not report. */
const ASSUMED_BYTES: number = 64 * 1024;

interface Facts {
  readonly key: DatabaseKey;
  readonly name: Buffer;
  readonly type: RespValue;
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
  /** A key with a value that Ferrite does not support is left out, and deleted in the cluster. */
  copied(key: DatabaseKey, isLeftOut: boolean): void;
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
    const names = left.map(({ name }) => toBytes(name));
    const types = await readAll(
      copy.source,
      names.map((name) => ["TYPE", name]),
    );
    const sizes = await readSizes(copy.source, names, types);
    const facts = left.map((key, at) => ({ key, name: names[at], type: types[at], at }));
    for (const group of groupBySize(facts, ({ at }) => sizes[at] ?? ASSUMED_BYTES)) {
      changed.push(...(await copyValues(copy, group, observer)));
    }
    left = changed;
  }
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
    [[type === "string" ? "GET" : "DUMP"], ...commands].map((words) => [...words, name]),
  );
  const bracket = observer.bracket === undefined ? [] : [observer.bracket];
  const replies = await readAll(source, [...bracket, ...reads, ...bracket]);
  const originMs = sides.hasExpireTime ? 0 : Date.now();
  if (!(await observer.mayWrite(replies[0], replies.at(-1)))) return [];
  const changed: DatabaseKey[] = [];
  const copies: (Writable & { readonly key: DatabaseKey; readonly isLeftOut: boolean })[] = [];
  let next = bracket.length;
  for (const { key, name, type } of group) {
    const own = replies.slice(next, (next += commands.length + 1));
    const [reply, typeNow, time, marks] = own;
    if (own.some(isRedirect)) observer.moved?.(key);
    else if (typeNow !== type || (type === "string" && reply instanceof RespError))
      changed.push(key);
    else {
      const contents = contentsIn(type as ValueKind, reply);
      const hasValue = (contents.value ?? contents.encoded) !== null;
      const isLeftOut = !hasValue && reply !== null;
      if (isLeftOut) report.leaveOutOnce(isFirst ? "type" : "changed", name, contents.kind);
      if (hasValue) report[isFirst ? "written" : "changed"]++;
      const expireAtMs = typeof time === "number" && time >= 0 ? originMs + time : null;
      const isBlessed = hasValue && Array.isArray(marks) ? marks.includes("NO-EVICT") : undefined;
      copies.push({ ...key, ...contents, name, expireAtMs, isBlessed, key, isLeftOut });
    }
  }
  await writeKeys(channel, copies, "replace");
  for (const { key, isLeftOut } of copies) observer.copied(key, isLeftOut);
  return changed;
}

/** `reply` is that of GET or DUMP. The result has no value if the key is gone, or if Ferrite does not support its type. */
function contentsIn(
  kind: ValueKind,
  reply: RespValue,
): Pick<Writable, "kind" | "value" | "encoded"> {
  const bytes = typeof reply === "string" ? toBytes(reply) : null;
  if (kind === "string" || bytes === null) return { kind, value: bytes, encoded: null };
  const encoded = bytes.subarray(0, -FOOTER_BYTES);
  return { kind, value: null, encoded: isKnownValue(encoded) ? encoded : null };
}
