/** Writes keys through the ordinary commands: in batches, several of which are under way at a time. */
import { isDeepStrictEqual } from "node:util";
import { contentsOf, payloadContent } from "@ferrite/node/rdb";
import type { Requester } from "../connection/node-session.ts";
import { refused } from "../connection/node-session.ts";
import { RespError, type RespValue, type Word } from "../connection/resp-value.ts";
import type { ImportReport } from "./import-report.ts";
import { isWrittenWhole, keyRequest, type OnConflict, type Writable } from "./key-request.ts";
import { writeInParts } from "./write-in-parts.ts";

const BATCH_KEYS = 512;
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

  /** Waits while enough is under way. @throws CliError for what the cluster has refused, of this key or one before */
  async write(key: Writable): Promise<void> {
    if (!isWrittenWhole(key)) {
      await this.finish();
      return this.#writeParts(key);
    }
    const request = keyRequest(key, this.#onConflict);
    if (request === null) return;
    this.#batch.push({ key, request });
    this.#batchBytes += request.reduce((bytes, word) => bytes + word.length, 0);
    if (this.#batch.length < BATCH_KEYS && this.#batchBytes < BATCH_BYTES) return;
    this.#send();
    if (this.#underWay.length > BATCHES_UNDER_WAY_MAX) await this.#underWay.shift();
  }

  /** @throws CliError for what the cluster has refused */
  async finish(): Promise<void> {
    this.#send();
    for (const batch of this.#underWay.splice(0)) await batch;
  }

  /** After something went wrong: until the report has all that was written. */
  async settle(): Promise<void> {
    await Promise.allSettled(this.#underWay.splice(0));
  }

  #send(): void {
    const batch = this.#batch;
    if (batch.length === 0) return;
    this.#batch = [];
    this.#batchBytes = 0;
    const work = this.#run(batch);
    // It is waited for later, and thrown there.
    work.catch(() => undefined);
    this.#underWay.push(work);
  }

  async #run(batch: readonly Pending[]): Promise<void> {
    const replies = await this.#session.ask(batch.map(({ request }) => request));
    let refusal: RespError | null = null;
    const conflicts: Writable[] = [];
    for (const [at, { key }] of batch.entries()) {
      const reply = replies[at] ?? null;
      const isThere = reply instanceof RespError && reply.text.startsWith("BUSYKEY");
      if (reply === null || isThere) conflicts.push(key);
      else if (reply instanceof RespError) refusal ??= reply;
      else this.#report.written++;
    }
    if (refusal !== null) throw refused(refusal);
    if (conflicts.length > 0) await this.#compare(conflicts);
  }

  /** A large collection, which is there in part until all is written. */
  async #writeParts(key: Writable): Promise<void> {
    const [isThere] = await this.#session.ask([["EXISTS", key.name]]);
    if (isThere !== 0 && this.#onConflict === "skip") return this.#compare([key]);
    await writeInParts(this.#session, key, { mayBeThere: isThere !== 0 });
    this.#report.written++;
  }

  /** Of what is there already, the same value is no conflict: an import that broke off can be made again. */
  async #compare(keys: readonly Writable[]): Promise<void> {
    // Lengths first: what is there may be much longer than what was to come.
    const lengths = await this.#session.ask(keys.map(({ name }) => ["STRLEN", name]));
    const alike = keys.filter(({ value }, at) => value === null || lengths[at] === value.length);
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

/** The session reads strings as latin1: a character for each byte. */
function isSame(reply: RespValue | undefined, { value, encoded }: Writable): boolean {
  if (typeof reply !== "string") return false;
  if (encoded === null) return reply === value?.toString("latin1");
  const there = payloadContent(Buffer.from(reply, "latin1"));
  return there !== null && isDeepStrictEqual(contentsOf(there), contentsOf(encoded));
}
