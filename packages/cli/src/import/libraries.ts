/** Writes keys in pipelined batches, and function libraries, with ordinary commands. */
import { isDeepStrictEqual } from "node:util";
import { contentsOf, payloadContent } from "@ferrite/node/rdb";
import type { Requester } from "../connection/node-session.ts";
import { RespError, itemsOf, type RespValue, type Word } from "../connection/resp-value.ts";
import { convertAutomaticIds } from "./automatic-ids.ts";
import type { ImportReport } from "./import-report.ts";
import {
  isWrittenWhole,
  keyRequest,
  refusedKey,
  writeInParts,
  type OnConflict,
  type Writable,
} from "./key-request.ts";
import { ChannelWriter } from "./replay/import-channel.ts";

const ENDS_ALL =
  "the source deleted all of its libraries; the imported ones are kept, because a flush would " +
  "also delete unrelated libraries";
const NO_LIBRARY = "ERR Library not found";
const NAME = /^#!\S.*?\sname=(\S+)/i;

/** `cluster` must decode strings as latin1. @throws CliError "unreachable" */
export async function writeLibraries(
  cluster: Requester,
  codes: readonly Buffer[],
  { report, onConflict }: { readonly report: ImportReport; readonly onConflict: OnConflict },
): Promise<void> {
  const replace = onConflict === "replace" ? ["REPLACE"] : [];
  for (const code of codes) {
    // Every primary of a cluster has the same libraries.
    if (report.seenLibraries.has(code.toString("latin1"))) continue;
    report.seenLibraries.add(code.toString("latin1"));
    const command = ["FUNCTION", "LOAD", ...replace, code];
    if (await runLibraryCommand(cluster, command, report)) report.libraries++;
  }
}

/** Returns whether the command changed anything. A refusal goes into the report. @throws CliError "unreachable" */
export async function runLibraryCommand(
  cluster: Requester,
  command: readonly Word[],
  report: ImportReport,
): Promise<boolean> {
  if (endsAll(command)) {
    report.leaveOutLibrary(null, ENDS_ALL);
    return false;
  }
  const [reply] = await cluster.ask([command]);
  if (!(reply instanceof RespError)) return true;
  // The DELETE was resent, or the library was never imported. Either way it is gone.
  if (reply.text === NO_LIBRARY) return false;
  const code = Buffer.from(command.at(-1) ?? "").toString("latin1");
  // An identical library is no conflict, so that an interrupted import can be repeated.
  if (await hasLibrary(cluster, code)) return false;
  const remedy = /^ERR Library .* already exists/.test(reply.text)
    ? " (`--on-conflict replace` overwrites it)"
    : "";
  report.leaveOutLibrary(libraryName(code), reply.text + remedy);
  return false;
}

/** Whether the command is FUNCTION FLUSH, or FUNCTION RESTORE with the FLUSH policy. */
function endsAll(command: readonly Word[]): boolean {
  const [, name = "", ...rest] = command.map((word) => word.toString().toLowerCase());
  return name === "flush" || (name === "restore" && rest.at(-1) === "flush");
}

/**
 * Returns the code of each library. A refusal by a source that supports functions goes into the report. @throws
 * CliError "unreachable"
 */
export async function readLibraries(
  source: Requester,
  report: ImportReport,
): Promise<readonly Buffer[]> {
  const [reply = null] = await source.ask([["FUNCTION", "LIST", "WITHCODE"]]);
  if (!(reply instanceof RespError)) {
    return codesOf(reply).map((code) => Buffer.from(code, "latin1"));
  }
  // Redis before 7.0 has no functions.
  if (!/unknown command/i.test(reply.text)) report.leaveOutLibrary(null, reply.text);
  return [];
}

async function hasLibrary(cluster: Requester, code: string): Promise<boolean> {
  const name = libraryName(code);
  if (name === null) return false;
  const [reply = null] = await cluster.ask([["FUNCTION", "LIST", "LIBRARYNAME", name, "WITHCODE"]]);
  return codesOf(reply).includes(code);
}

/** The code of each library, as latin1. */
function codesOf(reply: RespValue): readonly string[] {
  return itemsOf(reply).flatMap((library) => {
    const fields = itemsOf(library);
    const code = fields[fields.indexOf("library_code") + 1];
    return typeof code === "string" ? [code] : [];
  });
}

function libraryName(code: string): string | null {
  return NAME.exec(code)?.[1] ?? null;
}

const BATCH_KEYS = 2048;
const BATCH_BYTES = 1024 * 1024;
const BATCHES_UNDER_WAY_MAX = 4;

interface Pending {
  readonly key: Writable;
  readonly request: readonly Word[];
}

export class KeyWriter {
  readonly #session: Requester;
  readonly #report: ImportReport;
  readonly #onConflict: OnConflict;
  #batch: Pending[] = [];
  #batchBytes = 0;
  #underWay: Promise<void>[] = [];

  constructor(session: Requester, report: ImportReport, onConflict: OnConflict) {
    this.#session = session;
    this.#report = report;
    this.#onConflict = onConflict;
  }

  /** Waits while too many batches are in flight. @throws CliError if the cluster refused one of these keys or an earlier one */
  async write(keys: readonly Writable[]): Promise<void> {
    for (const key of keys) {
      if (key.kind === "stream") await convertAutomaticIds(key);
      if (!isWrittenWhole(key)) {
        await this.finish();
        await this.#writeParts(key);
        continue;
      }
      const request = keyRequest(key, this.#onConflict);
      if (request === null) continue;
      this.#batch.push({ key, request });
      this.#batchBytes += key.name.length + (key.value ?? key.encoded!).length;
      if (this.#batch.length < BATCH_KEYS && this.#batchBytes < BATCH_BYTES) continue;
      this.#send();
      if (this.#underWay.length > BATCHES_UNDER_WAY_MAX) await this.#underWay.shift();
    }
  }

  /** @throws CliError if the cluster refused a write */
  async finish(): Promise<void> {
    this.#send();
    for (const batch of this.#underWay.splice(0)) await batch;
  }

  /** After a failure, waits for the pending batches, so that the report is accurate. */
  async settle(): Promise<void> {
    await Promise.allSettled(this.#underWay.splice(0));
  }

  #send(): void {
    const batch = this.#batch;
    if (batch.length === 0) return;
    this.#batch = [];
    this.#batchBytes = 0;
    const work = this.#run(batch);
    // The error is rethrown when the batch is awaited.
    work.catch(() => undefined);
    this.#underWay.push(work);
  }

  async #run(batch: readonly Pending[]): Promise<void> {
    const replies = await this.#session.ask(batch.map(({ request }) => request));
    let refusal: Error | null = null;
    const conflicts: Writable[] = [];
    for (const [at, { key }] of batch.entries()) {
      const reply = replies[at] ?? null;
      const isThere = reply instanceof RespError && reply.text.startsWith("BUSYKEY");
      if (reply === null || isThere) conflicts.push(key);
      else if (reply instanceof RespError) refusal ??= refusedKey(key.name, reply);
      else this.#report.written++;
    }
    if (refusal !== null) throw refusal;
    if (conflicts.length > 0) await this.#compare(conflicts);
  }

  /** Writes a large collection, which is partially visible until it is complete unless it goes through a channel. */
  async #writeParts(key: Writable): Promise<void> {
    if (this.#session instanceof ChannelWriter) {
      await this.#session.replaceInParts(key);
      this.#report.written++;
      return;
    }
    const [isThere] = await this.#session.ask([["EXISTS", key.name]]);
    if (isThere !== 0 && this.#onConflict === "skip") return this.#compare([key]);
    await writeInParts(this.#session, key, { mayBeThere: isThere !== 0 });
    this.#report.written++;
  }

  /** An existing key with the same value and expiry time is no conflict, so that an interrupted import can be repeated. */
  async #compare(keys: readonly Writable[]): Promise<void> {
    // Compare lengths first, because the existing value may be much longer than the imported one.
    const lengths = await this.#session.ask(keys.map(({ name }) => ["STRLEN", name]));
    const expiries = await this.#session.ask(keys.map(({ name }) => ["PEXPIRETIME", name]));
    const alike = keys.filter(
      ({ value, expireAtMs }, at) =>
        (value === null || lengths[at] === value.length) &&
        expiries[at] === Math.min(expireAtMs ?? -1, Number.MAX_SAFE_INTEGER),
    );
    const values = await this.#session.ask(
      alike.map(({ name, value }) => [value === null ? "DUMP" : "GET", name]),
    );
    const same = new Set(alike.filter((key, at) => isSame(values[at], key)));
    for (const key of keys) {
      if (same.has(key)) this.#report.unchanged++;
      else this.#report.leaveOut("conflict", key.name);
    }
  }
}

/** The session decodes strings as latin1, one character per byte. */
function isSame(reply: RespValue | undefined, { value, encoded }: Writable): boolean {
  if (typeof reply !== "string") return false;
  if (encoded === null) return reply === value?.toString("latin1");
  const there = payloadContent(Buffer.from(reply, "latin1"));
  return there !== null && isDeepStrictEqual(contentsOf(there), contentsOf(encoded));
}
