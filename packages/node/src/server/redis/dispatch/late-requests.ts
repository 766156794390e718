/** Requests that hold up their connection until other shards or an index have done their part. */
import type { User } from "@ferrite/acl";
import { KeyspaceError } from "@ferrite/storage";
import {
  queryAllShards,
  queryPorts,
  shardPart,
  type QueryOutcome,
} from "../../../cluster/shards/all-shards-query.ts";
import type { Reader } from "../../../cluster/replica/write-path.ts";
import type {
  GatheredRead,
  ReadCommand,
  RunnableCommand,
  WriteCommand,
} from "../../../engine/commands/command.ts";
import type { CommandTable } from "../../../engine/commands/registry/table.ts";
import type { CallOutcome } from "../../../cluster/shards/shards-view.ts";
import type { ShardActor } from "../../../engine/shards/shard-state.ts";
import { Argv } from "../../../engine/resp/argv.ts";
import { Decoder, LOG_LIMITS } from "../../../engine/resp/decoder.ts";
import { encodeRequest, encodeMultibulk } from "../../../engine/resp/multibulk.ts";
import { SilentReply } from "../../../engine/resp/reply.ts";
import type { SearchProgress } from "../../../search/document-index/document-indexes.ts";
import type { ConnectionHost } from "../client/connection-host.ts";
import {
  COMMAND_THREW,
  commandThrew,
  runCommand,
  countCommand,
  countFailure,
  type ConnectionContext,
} from "./command-runner.ts";
import { lateRefusal } from "./refusals.ts";
import { sharedLevel, SHARDS_NOT_UPGRADED } from "../../../engine/commands/shared-level.ts";
import type { ClientStream } from "../client/client-stream.ts";

const KIND = "read-part";
/** A shard may wait 10 s for an index that is being built. */
const PART_TIMEOUT_MS = 15_000;

type GatheredCommand = ReadCommand & { readonly acrossShards: GatheredRead };

interface PartRequest extends ShardActor {
  /** The client's request in RESP, under the command's own name, because nodes may rename commands differently. */
  readonly request: Uint8Array;
  /** `local` needs no confirmation, and `lease` may rely on clocks. Any other level gets a read index. */
  readonly consistency: string;
  /** In the second round, what `GatheredRead.merge` returned after the first. */
  readonly given?: unknown;
}

export function isGathered(
  command: RunnableCommand,
  host: ConnectionHost,
): command is GatheredCommand {
  return command.kind === "read" && command.acrossShards !== undefined && host.shards.isSharded;
}

export function notInTransaction({ name }: RunnableCommand): string {
  return `ERR ${name.toUpperCase()} covers all shards, so it cannot be part of a transaction`;
}

/**
 * A read that covers all shards (FT.SEARCH, FT.INFO). The client's node sends the request to every shard, each runs it as the same user
 * over the keys of its own slots, and the client's node merges the parts. The connection takes no other request meanwhile.
 */
export function runGathered(
  context: ConnectionContext,
  command: GatheredCommand,
  argv: Argv,
): void {
  const { client } = context;
  const { guard, writePath, shards } = client.host;
  const { errorCount } = client;
  // This counts the command, shows it to monitors, and refuses it like any other read.
  runCommand(context, command, argv, { cost: command.cost, run: () => undefined });
  if (client.errorCount !== errorCount) return;
  const reply = client.currentReply;
  const body: PartRequest = {
    userId: client.access.user!.id,
    aclRevision: guard.users().revision,
    request: encodeRequest([command.name, ...argumentsOf(argv)]),
    consistency: client.consistency,
  };
  const late = holdConnection(client, command);
  /** Returns the value for a second round, or undefined once it has replied. */
  const answer = (outcome: QueryOutcome): unknown => {
    const copy = decodeRequest(body.request)!;
    const refusal = lateRefusal(command, copy, client, body.aclRevision);
    if (refusal !== null) return reply.error(refusal);
    if (!outcome.ok) return reply.error(outcome.errorText);
    const parts = outcome.parts.map((part) => part.body);
    let next: unknown;
    const run: ReadCommand["run"] = (read) => void (next = command.acrossShards.merge(read, parts));
    try {
      writePath.runRead({ cost: command.cost, run }, copy, reply, client);
    } catch (error) {
      commandThrew(client, command, error);
    }
    return next;
  };
  const gather = (request: PartRequest): void => {
    const call = { kind: KIND, body: request, timeoutMs: PART_TIMEOUT_MS };
    queryAllShards(queryPorts(shards), call, (outcome) => {
      if (late.isGone) return;
      client.beforeAnswer();
      const given = answer(outcome);
      if (given !== undefined && request === body) return gather({ ...body, given });
      if (given !== undefined) reply.error("ERR a shard's reply is malformed");
      late.end();
    });
  };
  gather(body);
}

/** Makes this node compute its shard's parts for other nodes and for itself. */
export function serveGatheredReads(host: ConnectionHost, table: CommandTable): void {
  host.shards.calls.serve(KIND, (given, reply) => {
    const body = (given ?? {}) as PartRequest;
    const argv = body.request instanceof Uint8Array ? decodeRequest(body.request) : null;
    const command = argv && table.lookup(argv);
    const hasActor = Number.isInteger(body.userId) && Number.isInteger(body.aclRevision);
    if (argv === null || command === null || !hasActor || !isGathered(command, host)) {
      return reply(failure("ERR a shard received a malformed request"));
    }
    const attempt = (earlier: SearchProgress | null): void => {
      const run = (): void => {
        const outcome = runPart(host, command, argv, body);
        if (outcome !== null) reply(outcome);
      };
      if (host.documents === null || command.searches !== true) return run();
      void host.documents.offer(run, earlier)?.then(attempt);
    };
    if (body.consistency === "local") return attempt(null);
    host.writePath.confirmRead(
      (errorText) => (errorText === null ? attempt(null) : reply(failure(errorText))),
      body.consistency === "lease" ? "lease" : "linearizable",
    );
  });
}

class PartReply extends SilentReply {
  errorText: string | null = null;

  override error(text: string): void {
    this.errorText = text;
  }
}

/** Returns null if the command waits for the index. */
function runPart(
  host: ConnectionHost,
  command: GatheredCommand,
  argv: Argv,
  actor: PartRequest,
): CallOutcome | null {
  const user = host.guard.userOfActor(actor, command, argv);
  if (typeof user === "string") return failure(user);
  const reply = new PartReply();
  let part: unknown;
  const run: ReadCommand["run"] = (read) => {
    const found = command.acrossShards.part(read, actor.given);
    read.documents?.awaitValues?.();
    part = found;
  };
  try {
    host.writePath.runRead({ cost: command.cost, run }, argv, reply, readerFor(host, user));
  } catch (error) {
    if (error instanceof KeyspaceError && error.isOfThisNode) throw error;
    host.logger.error({ command: command.name, err: error }, COMMAND_THREW);
    return failure(`ERR the command failed on shard ${host.shards.slots.record!.id}; see its log`);
  }
  if (reply.errorText !== null) return failure(reply.errorText);
  return part === undefined ? null : shardPart(host.shards.slots, part);
}

function readerFor({ guard, shards }: ConnectionHost, user: User): Reader {
  const searchableKeys: Reader["searchableKeys"] = (command, index) => {
    const mayRead = guard.searchableKeysOf(user, command, index);
    const { slots } = shards;
    if (!slots.hasHiddenKeys) return mayRead;
    return (key) =>
      !slots.hides(Buffer.from(key, "latin1"), 0, key.length) && (mayRead?.(key) ?? true);
  };
  return {
    noTouch: false,
    database: 0,
    searchableKeys,
    searchablePrefixes: (...question) => guard.searchablePrefixesOf(user, ...question),
  };
}

function argumentsOf({ buffer, starts, ends, count }: Argv): Uint8Array[] {
  return Array.from({ length: count - 1 }, (_, at) =>
    buffer.subarray(starts[at + 1], ends[at + 1]),
  );
}

/** Null unless the bytes are exactly one request. */
function decodeRequest(bytes: Uint8Array): Argv | null {
  const request = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const argv = new Argv();
  const end = new Decoder(LOG_LIMITS).decode(request, 0, request.length, argv);
  return end === request.length && argv.count > 0 ? argv : null;
}

function failure(errorText: string): CallOutcome {
  return { ok: false, errorText, isSent: true };
}

/**
 * Runs FUNCTION LOAD, FT.CREATE and the like in a sharded cluster. Shard 0 executes them, and the reply waits until all
 * shards have the result.
 * Only when nothing else of the connection is unanswered.
 */
export function runSharedWrite(client: ClientStream, command: WriteCommand, argv: Argv): void {
  const { guard, statistics, watch, tracking, shards } = client.host;
  const { name } = command;
  countCommand(client, command);
  statistics.of(command).calls++;
  if (watch.monitors.size > 0) watch.show(command, argv, client);
  if (client.tracking !== null) tracking.ended(client, command);
  const first = name.split("|").length;
  const words = Array.from({ length: argv.count - first }, (_, index) =>
    Buffer.from(argv.bytes(first + index)),
  );
  const shared = { name, arguments: words };
  const actor = { userId: client.access.user!.id, aclRevision: guard.users().revision };
  const reply = client.nextReply();
  // The earlier feature level check covered only this shard. Shard 0 would log the command even if some members cannot
  // run it.
  const { slots } = shards;
  if (slots.isSecondary && (command.needsLevel ?? 0) > sharedLevel(slots.record!.map)) {
    reply.error(SHARDS_NOT_UPGRADED);
    countFailure(client, command);
    return;
  }
  let isGone = false;
  const waiting = client.deferCommand(() => (isGone = true));
  shards.runShared(shared, actor, (outcome) => {
    if (isGone) return;
    client.beforeAnswer();
    if (!outcome.ok) {
      reply.error(outcome.errorText);
      countFailure(client, command);
    } else if (outcome.text === null) reply.ok();
    else reply.bulkText(outcome.text);
    waiting.resume();
  });
}

/** Runs a command that may query the index. Returns null if it has replied, or a promise of the data with which to run it again. */
interface Index {
  offer(run: () => void, found?: unknown): Promise<unknown> | null;
}

/**
 * A read that may have to wait for an index (VSIM, FT.SEARCH). It runs again when the index has what it asked for. Its connection takes
 * no other request meanwhile, so that it does not find what the client wrote after it.
 * Runs the search now, or when the index has candidates.
 */
export function runSearch(context: ConnectionContext, command: ReadCommand, argv: Argv): void {
  const { documents, elements } = context.client.host;
  const index: Index | null = command.group === "search" ? documents : elements;
  if (index === null) return runCommand(context, command, argv);
  const { client } = context;
  // CLIENT CACHING applies to every run of the request.
  const isCachingGiven = client.tracking?.isCachingGiven === true;
  const begun = index.offer(() => runCommand(context, command, argv));
  if (begun === null) return;
  // The arguments are copied, because the read buffer is reused.
  const copy = decodeRequest(encodeMultibulk(argv))!;
  const { guard, writePath, replica, tracking, watch } = client.host;
  const aclRevision = guard.users().revision;
  const { currentReply: reply } = client;
  const late = holdConnection(client, command);
  const run = (): void => {
    client.beforeAnswer();
    const refusal = lateRefusal(command, copy, client, aclRevision);
    if (refusal !== null) return reply.error(refusal);
    // Keys may have expired while it waited.
    const nowMs = Math.max(client.readsAtMs ?? 0, replica.logicalNowMs());
    const startedMs = watch.begin(client);
    try {
      writePath.runRead(command, copy, reply, client, nowMs);
    } catch (error) {
      commandThrew(client, command, error);
    }
    if (watch.chargesKeys)
      watch.chargeKeys(command, copy, client, performance.now() - startedMs, 0);
    if (client.tracking === null) return;
    // Track the keys again. A change during the wait has already used up the earlier registration.
    client.tracking.isCachingGiven = isCachingGiven;
    tracking.ran(client, command, copy);
    tracking.ended(client, command);
  };
  const attempt = (found: unknown): void => {
    if (late.isGone) return;
    const search = index.offer(run, found);
    if (search === null) late.end();
    else void search.then(attempt);
  };
  void begun.then(attempt);
}

/** Stalls the connection until `end` is called after the reply. An error reply counts as a failed call. */
function holdConnection(
  client: ClientStream,
  command: RunnableCommand,
): { isGone: boolean; end(): void } {
  const { errorCount } = client;
  const end = (): void => {
    if (client.errorCount !== errorCount) client.host.statistics.of(command).failedCalls++;
    client.flushWhenLarge();
    waiting.resume();
  };
  const late = { isGone: false, end };
  const waiting = client.deferCommand(() => (late.isGone = true));
  return late;
}
