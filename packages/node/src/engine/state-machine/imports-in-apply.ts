/** Applies FERRITE.IMPORT. See "Imports" in DESIGN.md. */
import type { Keyspace } from "@ferrite/storage";
import { selectedDatabase } from "../commands/arguments/database.ts";
import { parseSmallInteger } from "../commands/arguments/integer.ts";
import type { WriteCommand } from "../commands/command.ts";
import { SYNTAX_ERROR } from "../commands/error-texts.ts";
import {
  BEFORE_EXPIRY_MS,
  forEachImported,
  importCondition,
  ImportFailures,
} from "../commands/import.ts";
import { extractKeys } from "../commands/registry/key-extraction.ts";
import { hasConditionalImports } from "../replay/level-rules.ts";
import { Argv } from "../resp/argv.ts";
import { SilentReply } from "../resp/reply.ts";
import type { ApplyContext } from "./apply-context.ts";
import { RequestStopped, UNDONE, type AtomicRequests } from "./atomic-requests.ts";
import type { Asker, WriteCheck } from "./write-check.ts";
import type { WriteClient, WriteLookup } from "./write-client.ts";
import type { BatchReader } from "./batch.ts";
import type { ShardState } from "../shards/shard-state.ts";
import { FIRST_SHARD } from "../shards/slot-map.ts";

/** An import that has sent nothing for this long is over. The importer retries for ten minutes during an outage. */
export const IMPORT_IDLE_MS_MAX: number = 15 * 60_000;
export const IMPORTS_MAX = 64;
export const IMPORT_ID_BYTES_MAX = 64;
/** The number of requests that one import can have in flight. */
export const IMPORT_LANES = 8;

export interface RunningImport {
  readonly id: string;
  untilMs: number;
  evictedKeys: number;
  /** The latest sequence number of each lane. It is negative if that request was refused. */
  readonly sequences: number[];
}

/** The imports that are running. */
export class ImportTable {
  #imports: RunningImport[] = [];

  /** Whether expired keys and fields must be kept at this time. */
  keepsExpired(nowMs: number): boolean {
    return this.#imports.some(({ untilMs }) => untilMs >= nowMs);
  }

  /** Returns the import and extends its life, or returns undefined if it is not running. */
  renew(id: string, nowMs: number): RunningImport | undefined {
    this.#imports = this.#imports.filter(({ untilMs }) => untilMs >= nowMs);
    const running = this.#imports.find((each) => each.id === id);
    if (running !== undefined) running.untilMs = nowMs + IMPORT_IDLE_MS_MAX;
    return running;
  }

  /** Returns false if too many imports are running. */
  begin(id: string, nowMs: number): boolean {
    if (this.renew(id, nowMs) !== undefined) return true;
    if (this.#imports.length === IMPORTS_MAX) return false;
    const sequences = Array.from({ length: IMPORT_LANES }, () => 0);
    this.#imports.push({ id, untilMs: nowMs + IMPORT_IDLE_MS_MAX, evictedKeys: 0, sequences });
    return true;
  }

  end(ended: RunningImport): void {
    this.#imports = this.#imports.filter((each) => each !== ended);
  }

  countEvicted(keys: number): void {
    for (const running of this.#imports) running.evictedKeys += keys;
  }

  /** Null if there is no import. */
  record(): readonly RunningImport[] | null {
    return this.#imports.length === 0 ? null : this.#imports.map(copyOf);
  }

  /** @throws RangeError for a malformed record */
  restore(record: readonly RunningImport[] | null): void {
    const imports = (record ?? []).map(copyOf);
    for (const { id, untilMs, evictedKeys, sequences } of imports) {
      const areNumbers = [untilMs, evictedKeys, ...sequences].every(Number.isFinite);
      if (typeof id === "string" && sequences.length === IMPORT_LANES && areNumbers) continue;
      throw new RangeError("an import is malformed");
    }
    this.#imports = imports;
  }
}

function copyOf({ id, untilMs, evictedKeys, sequences }: RunningImport): RunningImport {
  return { id, untilMs, evictedKeys, sequences: [...sequences] };
}

const NOT_RUNNING = "ERR the import has ended, or the cluster has not heard from it for too long";
const NOT_APPLIED = "NOTAPPLIED the request with this sequence number was refused";
const NOT_IMPORTABLE = "ERR only commands that write named keys can be imported";
const ONLY_IN_APPLY = "ERR FERRITE.IMPORT IF is only allowed within FERRITE.IMPORT APPLY";
const NEW_KEY = { idleSeconds: null, frequency: null };

export interface ImportsInApplyParts {
  readonly keyspace: Keyspace;
  readonly table: WriteLookup;
  readonly check: WriteCheck;
  readonly atomic: AtomicRequests;
  readonly imports: ImportTable;
  readonly shards: ShardState;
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

/** Runs the subcommand in `context.argv`, and replies to `context.reply`. */
export function applyImport(
  parts: ImportsInApplyParts,
  command: WriteCommand,
  context: ApplyContext,
  runWrite: RunWrite,
): void {
  const { imports, check, reader } = parts;
  const { argv, reply, nowMs, client } = context;
  const refusal = check.refusal(reader, nowMs, command, argv);
  if (refusal !== null) {
    client?.writeDenied?.(command, refusal);
    return reply.error(refusal);
  }
  if (command.name === importCondition.name) return reply.error(ONLY_IN_APPLY);
  if (argv.length(2) > IMPORT_ID_BYTES_MAX) {
    return reply.error(`ERR the ID of an import has at most ${IMPORT_ID_BYTES_MAX} bytes`);
  }
  const id = argv.latin1(2);
  if (argv.isWord(1, "BEGIN") || argv.isWord(1, "UNDO")) {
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
    const error = applyAtomically(parts, context, runWrite);
    sequences[lane] = error === null ? sequence : -sequence;
    if (error !== null) return reply.error(error);
  }
  return sequences[lane] === sequence ? reply.ok() : reply.error(NOT_APPLIED);
}

/** Returns the error reply if the request was undone. @throws ValueAwaited */
function applyAtomically(
  parts: ImportsInApplyParts,
  context: ApplyContext,
  runWrite: RunWrite,
): string | null {
  const { atomic, reader } = parts;
  context.budget!.beginTransaction(reader.recordEnd - reader.recordStart);
  const refusal = atomic.run(context, () => applyAll(parts, context, runWrite));
  return refusal === null ? null : refusal + UNDONE;
}

/** @throws RequestStopped if any command has failed */
function applyAll(parts: ImportsInApplyParts, context: ApplyContext, runWrite: RunWrite): void {
  const { argv, reply, nowMs, client } = context;
  const request = new Argv();
  request.copyFrom(argv);
  const errors = new ErrorReply();
  const failures = new ImportFailures();
  // The client's node has not checked these commands, and no table of users has this revision.
  const asker = { recordUserId: parts.reader.recordUserId, aclRevision: -1 };
  context.reply = errors;
  context.line = undefined;
  context.importedAtMs = nowMs;
  let skipsNext = false;
  try {
    const isValid = forEachImported(request, argv, (at) => {
      errors.text = null;
      skipsNext = !skipsNext && applyOne(parts, context, asker, client, runWrite) === "skipNext";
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
    context.importedAtMs = undefined;
  }
}

function applyOne(
  parts: ImportsInApplyParts,
  context: ApplyContext,
  asker: Asker,
  client: WriteClient | undefined,
  runWrite: RunWrite,
): "skipNext" | void {
  const { table, check, keyspace } = parts;
  const { argv, reply, nowMs } = context;
  const command = table.lookup(argv);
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
  if (command.name === importCondition.name && hasConditionalImports(context.featureLevel))
    return isUnchanged(parts, context) ? undefined : "skipNext";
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

/**
 * Evaluates FERRITE.IMPORT IF with the stamps of WATCH, which may report a change that has not happened. Shards count their changes
 * separately, and a flush stamps nothing. A malformed number makes the condition false.
 */
function isUnchanged({ shards, keyspace }: ImportsInApplyParts, context: ApplyContext): boolean {
  const { argv, changes } = context;
  const [shardId, count, exists] = [3, 4, 5].map((index) => Number(argv.latin1(index)));
  const key = [argv.buffer, argv.starts[2], argv.ends[2]] as const;
  return (
    shardId === (shards.record?.id ?? FIRST_SHARD) &&
    count <= changes.stamps.count &&
    exists === Number(keyspace.find(...key, BEFORE_EXPIRY_MS) !== 0) &&
    !changes.hasAlteredSince(count, ...key)
  );
}
