/**
 * Copies the current value of keys from the source to the cluster. This is idempotent, so the change feed only has to
 * name a key.
 */
import { isKnownValue } from "@ferrite/node/rdb";
import { refused, type Requester } from "../../connection/node-session.ts";
import { RespError, type RespValue, type Word } from "../../connection/resp-value.ts";
import { CliError } from "../../errors.ts";
import type { ValueKind } from "../../rdb/object-types.ts";
import { keyText } from "../../terminal/key-text.ts";
import { printable } from "../../terminal/table.ts";
import type { ImportReport } from "../import-report.ts";
import { isWrittenWhole, keyRequest, type Writable } from "../key-request.ts";
import { toBytes } from "../key-scan.ts";
import { FOOTER_BYTES } from "../limits.ts";
import { writeInParts } from "../write-in-parts.ts";

/** The limit on values held in memory at a time, except for a single larger value. */
const VALUES_BYTES_MAX = 4 * 1024 * 1024;

/** The assumed size of a value whose size the source does not report. */
const ASSUMED_BYTES: number = 64 * 1024;

interface Facts {
  readonly name: string;
  readonly kind: ValueKind;
  readonly lengthBytes: number;
  readonly expireAtMs: number | null;
}

export interface KeyCopierOptions {
  /** Both sessions must decode strings as latin1. */
  readonly source: Requester;
  readonly cluster: Requester;
  readonly report: ImportReport;
  /** Whether keys count as copied for the first time or as changed. */
  readonly pass: "first" | "later";
  /** Redis before 7 has only PTTL, which is off by the latency of the reply. */
  readonly hasExpireTime: boolean;
}

export class KeyCopier {
  /** Counts values only. */
  copiedBytes = 0;
  readonly #options: KeyCopierOptions;

  constructor(options: KeyCopierOptions) {
    this.#options = options;
  }

  /** The names are latin1. @throws CliError if either side refused a command */
  async copy(names: readonly string[]): Promise<void> {
    const present: Facts[] = [];
    const gone: string[] = [];
    const facts = await this.#readFacts(names);
    for (const [at, name] of names.entries()) {
      const each = facts[at] ?? null;
      if (each === null) gone.push(name);
      else present.push(each);
    }
    const isKnownHere = this.#options.pass === "later";
    // One DEL for each key, because they may belong to different shards.
    if (isKnownHere && gone.length > 0)
      await this.#write(gone.map((name) => ["DEL", toBytes(name)]));
    for (const group of groupBySize(present)) await this.#copyValues(group);
  }

  /** Returns null for each key that does not exist. */
  async #readFacts(names: readonly string[]): Promise<readonly (Facts | null)[]> {
    const { hasExpireTime } = this.#options;
    const command = hasExpireTime ? "PEXPIRETIME" : "PTTL";
    const requests = names.flatMap((name) => [
      ["TYPE", toBytes(name)],
      [command, toBytes(name)],
    ]);
    const replies = await this.#read(requests);
    const nowMs = Date.now();
    const lengths = await this.#read(
      names.map((name, at) =>
        replies[2 * at] === "string"
          ? ["STRLEN", toBytes(name)]
          : ["MEMORY", "USAGE", toBytes(name)],
      ),
    );
    return names.map((name, at) => {
      const [type, time, length] = [replies[2 * at], replies[2 * at + 1], lengths[at]];
      if (type === "none") return null;
      const kind = type as ValueKind;
      const lengthBytes = typeof length === "number" ? length : ASSUMED_BYTES;
      return { name, kind, lengthBytes, expireAtMs: expiry(time, hasExpireTime ? 0 : nowMs) };
    });
  }

  async #copyValues(group: readonly Facts[]): Promise<void> {
    const { report, pass } = this.#options;
    const values = await this.#read(
      group.map(({ name, kind }) => [kind === "string" ? "GET" : "DUMP", toBytes(name)]),
    );
    const requests: (readonly Word[])[] = [];
    let copied = 0;
    for (const [at, facts] of group.entries()) {
      const value = values[at];
      const name = toBytes(facts.name);
      if (value instanceof RespError && facts.kind !== "string") {
        // The source cannot DUMP this type, such as a probabilistic structure in another Ferrite cluster.
        report.leaveOutOnce(pass === "first" ? "type" : "changed", name, facts.kind);
        requests.push(["DEL", name]);
        continue;
      }
      if (typeof value !== "string") {
        // The key was deleted or changed its type since the first query. The feed will report that change too.
        requests.push(["DEL", name]);
        continue;
      }
      const key = asWritable(facts, toBytes(value));
      if (key === null) {
        report.leaveOutOnce(pass === "first" ? "type" : "changed", name, facts.kind);
        requests.push(["DEL", name]);
        continue;
      }
      copied++;
      this.copiedBytes += value.length;
      if (isWrittenWhole(key)) requests.push(keyRequest(key, "replace") ?? ["DEL", name]);
      else await writeInParts(this.#options.cluster, key, { mayBeThere: true });
    }
    await this.#write(requests);
    if (pass === "first") report.written += copied;
    else report.changed += copied;
  }

  /** @throws CliError if the source refuses a command, which must not be mistaken for a missing key or expiry */
  async #read(requests: readonly (readonly Word[])[]): Promise<readonly RespValue[]> {
    const { source } = this.#options;
    const replies = await source.ask(requests);
    for (const [at, reply] of replies.entries()) {
      const [command, name] = requests[at];
      if (!(reply instanceof RespError) || isHarmless(command, reply)) continue;
      const what = `${command.toString()} of ${keyText(Buffer.from(name))}`;
      throw new CliError("refused", `${source.where} refuses ${what}: ${printable(reply.text)}`);
    }
    return replies;
  }

  async #write(requests: readonly (readonly Word[])[]): Promise<void> {
    const replies = await this.#options.cluster.ask(requests);
    const refusal = replies.find((reply) => reply instanceof RespError);
    if (refusal !== undefined) throw refused(refusal);
  }
}

/** The length is optional, and a key may have changed its type or have one that the source cannot DUMP. */
function isHarmless(command: Word, { text }: RespError): boolean {
  if (command === "STRLEN" || command === "MEMORY") return true;
  return command === "DUMP" ? !/^NOPERM|unknown command/i.test(text) : text.startsWith("WRONGTYPE");
}

/** Returns null for a type that Ferrite does not support. */
function asWritable({ name, kind, expireAtMs }: Facts, bytes: Buffer): Writable | null {
  const key = { name: toBytes(name), kind, expireAtMs };
  if (kind === "string") return { ...key, value: bytes, encoded: null };
  const encoded = bytes.subarray(0, -FOOTER_BYTES);
  return isKnownValue(encoded) ? { ...key, value: null, encoded } : null;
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

/** A negative time means that the key has no expiry or no longer exists. */
function expiry(time: RespValue | undefined, originMs: number): number | null {
  return typeof time === "number" && time >= 0 ? originMs + time : null;
}
