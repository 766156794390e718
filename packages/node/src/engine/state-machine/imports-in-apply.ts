/** Applies FERRITE.IMPORT. See "Imports" in DESIGN.md. */
import type { Keyspace } from "@ferrite/storage";
import { selectedDatabase } from "../commands/arguments/database.ts";
import { parseSmallInteger } from "../commands/arguments/integer.ts";
import type { WriteCommand } from "../commands/command.ts";
import { SYNTAX_ERROR } from "../commands/error-texts.ts";
import { BEFORE_EXPIRY_MS, forEachImported, ImportFailures } from "../commands/import.ts";
import { extractKeys } from "../commands/registry/key-extraction.ts";
import { Argv } from "../resp/argv.ts";
import { SilentReply } from "../resp/silent-reply.ts";
import type { ApplyContext } from "./apply-context.ts";
import { RequestStopped, type AtomicRequests } from "./atomic-requests.ts";
import type { BatchReader } from "./batch.ts";
import {
  IMPORT_ID_BYTES_MAX,
  IMPORT_LANES,
  IMPORTS_MAX,
  type ImportTable,
} from "./import-table.ts";
import type { Asker, WriteCheck } from "./write-check.ts";
import type { WriteClient, WriteLookup } from "./write-client.ts";

const NOT_RUNNING = "ERR the import has ended, or the cluster has not heard from it for too long";
const NOT_APPLIED = "NOTAPPLIED the request with this sequence number was refused";
const NOT_IMPORTABLE = "ERR only commands that write named keys can be imported";
const NEW_KEY = { idleSeconds: null, frequency: null };

export interface ImportsInApplyParts {
  readonly keyspace: Keyspace;
  readonly commands: WriteLookup;
  readonly check: WriteCheck;
  readonly atomic: AtomicRequests;
  readonly imports: ImportTable;
  /** Positioned at the current record, which names the user. */
  readonly reader: BatchReader;
}

/** Runs the command in the context's arguments. */
type RunWrite = (command: WriteCommand) => void;

/** Keeps nothing of a reply but its error. */
class ErrorReply extends SilentReply {
  text: string | null = null;

  override error(text: string): void {
    this.text ??= text;
  }
}

export class ImportsInApply {
  readonly #parts: ImportsInApplyParts;

  constructor(parts: ImportsInApplyParts) {
    this.#parts = parts;
  }

  /** Runs the subcommand in `context.argv`, and replies to `context.reply`. */
  run(command: WriteCommand, context: ApplyContext, runWrite: RunWrite): void {
    const { imports, check, reader } = this.#parts;
    const { argv, reply, nowMs, client } = context;
    const refusal = check.refusal(reader, nowMs, command, argv);
    if (refusal !== null) {
      client?.writeDenied?.(command, refusal);
      return reply.error(refusal);
    }
    if (argv.length(2) > IMPORT_ID_BYTES_MAX) {
      return reply.error(`ERR the ID of an import has at most ${IMPORT_ID_BYTES_MAX} bytes`);
    }
    const id = argv.latin1(2);
    if (argv.isWord(1, "BEGIN")) {
      if (imports.begin(id, nowMs)) return reply.ok();
      return reply.error(`ERR ${IMPORTS_MAX} imports are running already`);
    }
    const running = imports.renew(id, nowMs);
    if (running === undefined) return reply.error(NOT_RUNNING);
    if (argv.isWord(1, "END")) {
      imports.end(running);
      return reply.integer(running.evictedKeys);
    }
    const [lane, sequence] = [3, 4].map((index) =>
      parseSmallInteger(argv.buffer, argv.starts[index], argv.ends[index]),
    );
    if (!(lane >= 0 && lane < IMPORT_LANES && sequence > 0)) return reply.error(SYNTAX_ERROR);
    const { sequences } = running;
    if (sequence > Math.abs(sequences[lane])) {
      const error = this.#applyAtomically(context, runWrite);
      sequences[lane] = error === null ? sequence : -sequence;
      if (error !== null) return reply.error(error);
    }
    return sequences[lane] === sequence ? reply.ok() : reply.error(NOT_APPLIED);
  }

  /** Returns the error reply if the request was undone. @throws ValueAwaited */
  #applyAtomically(context: ApplyContext, runWrite: RunWrite): string | null {
    const { atomic, reader } = this.#parts;
    atomic.begin(context);
    context.budget!.beginTransaction(reader.recordEnd - reader.recordStart);
    try {
      this.#applyAll(context, runWrite);
    } catch (error) {
      return atomic.stop(context, error);
    }
    atomic.commit();
    return null;
  }

  /** @throws RequestStopped if any command has failed */
  #applyAll(context: ApplyContext, runWrite: RunWrite): void {
    const { argv, reply, nowMs, client } = context;
    const request = new Argv();
    request.copyFrom(argv);
    const errors = new ErrorReply();
    const failures = new ImportFailures();
    // The client's node has not checked these commands, and no table of users has this revision.
    const asker = { recordUserId: this.#parts.reader.recordUserId, aclRevision: -1 };
    context.reply = errors;
    context.line = undefined;
    context.isImported = true;
    try {
      const isValid = forEachImported(request, argv, (at) => {
        errors.text = null;
        this.#applyOne(context, asker, client, runWrite);
        context.nowMs = nowMs;
        if (errors.text !== null) failures.add(at, errors.text);
      });
      const error = isValid ? failures.errorText : SYNTAX_ERROR;
      if (error !== null) throw new RequestStopped(error);
    } finally {
      argv.copyFrom(request);
      context.reply = reply;
      context.nowMs = nowMs;
      context.client = client;
      context.isImported = false;
    }
  }

  #applyOne(
    context: ApplyContext,
    asker: Asker,
    client: WriteClient | undefined,
    runWrite: RunWrite,
  ): void {
    const { commands, check, keyspace } = this.#parts;
    const { argv, reply, nowMs } = context;
    const command = commands.lookup(argv);
    if (command === null) return reply.error("ERR unknown command, or wrong number of arguments");
    const denial = check.refusal(asker, nowMs, command, argv);
    if (denial !== null) {
      if (command.kind === "write") client?.writeDenied?.(command, denial);
      throw new RequestStopped(denial);
    }
    const database = selectedDatabase(argv);
    if (database !== null) {
      keyspace.database = database;
      return;
    }
    const keys = extractKeys(command, argv) ?? [];
    if (command.kind !== "write" || command.flags.includes("noscript") || keys.length === 0) {
      return reply.error(NOT_IMPORTABLE);
    }
    const find = ({ index }: { readonly index: number }): number =>
      keyspace.find(argv.buffer, argv.starts[index], argv.ends[index], BEFORE_EXPIRY_MS);
    // Stream commands record the time, so they get the real one, and an expired stream lives on for that moment.
    const stream = command.group === "stream" ? find(keys[0]) : 0;
    const expireAtMs = stream === 0 ? 0 : keyspace.expireAtMs(stream);
    const isExpired = expireAtMs !== 0 && expireAtMs < nowMs;
    if (isExpired) keyspace.setExpireAt(stream, nowMs);
    if (command.group !== "stream") context.nowMs = BEFORE_EXPIRY_MS;
    runWrite(command);
    if (isExpired) keyspace.setExpireAt(find(keys[0]), expireAtMs);
    // Otherwise eviction would take the keys for the oldest ones.
    for (const key of keys) {
      const ref = find(key);
      if (ref !== 0) keyspace.bringUse(ref, NEW_KEY, nowMs);
    }
  }
}
