/** Applies FERRITE.IMPORT. See "Imports" in DESIGN.md. */
import { DATABASES, type Keyspace } from "@ferrite/storage";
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
import { confinesImports, hasConditionalImports } from "../replay/level-rules.ts";
import { Argv } from "../resp/argv.ts";
import { SilentReply } from "../resp/reply.ts";
import type { ApplyContext } from "./apply-context.ts";
import { RequestStopped, UNDONE, type AtomicRequests } from "./atomic-requests.ts";
import type { Asker, WriteCheck } from "./write-check.ts";
import type { WriteClient, WriteLookup } from "./write-client.ts";
import type { MemoryQuotas } from "../commands/memory-quotas.ts";
import {
  IMPORT_LANES,
  importedName,
  IMPORTS_MAX,
  mayExpire,
  type ImportTable,
  type RunningImport,
} from "./import-table.ts";
import type { BatchReader } from "./batch.ts";
import type { ShardState } from "../shards/shard-state.ts";
import { FIRST_SHARD } from "../shards/slot-map.ts";

export const IMPORT_ID_BYTES_MAX = 64;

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
  readonly settings: { readonly quotas: MemoryQuotas };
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
  const isConfined = confinesImports(context.featureLevel);
  // The rules of earlier releases put the command into other categories, and each imported command is checked anyway.
  const refusal = isConfined
    ? check.refusal(reader, nowMs, command, argv)
    : check.absenceRefusal(reader.recordUserId, nowMs);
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
    if (imports.begin(id, nowMs, isConfined)) return reply.ok();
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
    const error = applyAtomically(parts, context, running, runWrite);
    sequences[lane] = error === null ? sequence : -sequence;
    if (error !== null) return reply.error(error);
  }
  return sequences[lane] === sequence ? reply.ok() : reply.error(NOT_APPLIED);
}

/** Returns the error reply if the request was undone. @throws ValueAwaited */
function applyAtomically(
  parts: ImportsInApplyParts,
  context: ApplyContext,
  running: RunningImport,
  runWrite: RunWrite,
): string | null {
  const { atomic, reader } = parts;
  context.budget!.beginTransaction(reader.recordEnd - reader.recordStart);
  const written: string[] = [];
  const runAndNote: RunWrite = (command) => {
    runWrite(command);
    for (const name of namesToKeep(parts, command, context.argv)) written.push(name);
  };
  const refusal = atomic.run(context, () => applyAll(parts, context, runAndNote));
  if (refusal !== null) return refusal + UNDONE;
  for (const name of written) running.names?.add(name);
  return null;
}

/** The keys of a finished command that expiry or a quota's eviction could remove. */
function namesToKeep(
  { keyspace, settings }: ImportsInApplyParts,
  command: WriteCommand,
  argv: Argv,
): string[] {
  const selected = keyspace.database;
  const mask = command.databasesOf?.(argv, 1 << selected) ?? 1 << selected;
  const names: string[] = [];
  for (let database = 0; database < DATABASES; database++) {
    if ((mask & (1 << database)) === 0) continue;
    keyspace.database = database;
    for (const { index } of extractKeys(command, argv) ?? []) {
      const key = [argv.buffer, argv.starts[index], argv.ends[index]] as const;
      const ref = keyspace.find(...key, BEFORE_EXPIRY_MS);
      if (ref === 0) continue;
      const mayBeEvicted = (settings.quotas.ofEntry(ref)?.policy ?? "noeviction") !== "noeviction";
      if (mayBeEvicted || mayExpire(keyspace, ref)) names.push(importedName(database, ...key));
    }
  }
  keyspace.database = selected;
  return names;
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
