/**
 * A read that covers all shards (FT.SEARCH, FT.INFO). The client's node sends the request to every shard, each runs it as the same user
 * over the keys of its own slots, and the client's node merges the parts. The connection takes no other request meanwhile.
 */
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
} from "../../../engine/commands/command.ts";
import type { CommandTable } from "../../../engine/commands/registry/table.ts";
import type { CallOutcome } from "../../../cluster/shards/shards-view.ts";
import type { ShardActor } from "../../../engine/shards/shard-state.ts";
import { Argv } from "../../../engine/resp/argv.ts";
import { Decoder } from "../../../engine/resp/decoder.ts";
import { LOG_LIMITS } from "../../../engine/resp/limits.ts";
import { encodeRequest } from "../../../engine/resp/multibulk.ts";
import { SilentReply } from "../../../engine/resp/silent-reply.ts";
import type { SearchProgress } from "../../../search/document-index/document-indexes.ts";
import type { ConnectionHost } from "../client/connection-host.ts";
import { COMMAND_THREW, commandThrew } from "./command-defect.ts";
import { lateRefusal, runCommand, type ConnectionContext } from "./command-runner.ts";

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
  return (
    command.kind === "read" && command.acrossShards !== undefined && host.view.shards.isSharded
  );
}

export function notInTransaction({ name }: RunnableCommand): string {
  return `ERR ${name.toUpperCase()} covers all shards, so it cannot be part of a transaction`;
}

export function runGathered(
  context: ConnectionContext,
  command: GatheredCommand,
  argv: Argv,
): void {
  const { client } = context;
  const { guard, statistics, view, writePath } = client.host;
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
  let isGone = false;
  const waiting = client.deferCommand(() => (isGone = true));
  /** Returns the value for a second round, or undefined once it has replied. */
  const answer = (outcome: QueryOutcome): unknown => {
    const copy = decode(body.request)!;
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
    queryAllShards(queryPorts(view.shards), call, (outcome) => {
      if (isGone) return;
      client.beforeAnswer();
      const given = answer(outcome);
      if (given !== undefined && request === body) return gather({ ...body, given });
      if (given !== undefined) reply.error("ERR a shard's reply is malformed");
      if (client.errorCount !== errorCount) statistics.of(command).failedCalls++;
      client.flushWhenLarge();
      waiting.resume();
    });
  };
  gather(body);
}

/** Makes this node compute its shard's parts for other nodes and for itself. */
export function serveGatheredReads(host: ConnectionHost, table: CommandTable): void {
  host.view.shards.calls.serve(KIND, (given, reply) => {
    const body = (given ?? {}) as PartRequest;
    const argv = body.request instanceof Uint8Array ? decode(body.request) : null;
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
    return failure(
      `ERR the command failed on shard ${host.view.shards.slots.record!.id}; see its log`,
    );
  }
  if (reply.errorText !== null) return failure(reply.errorText);
  return part === undefined ? null : shardPart(host.view.shards.slots, part);
}

function readerFor({ guard, view }: ConnectionHost, user: User): Reader {
  const searchableKeys: Reader["searchableKeys"] = (command, index) => {
    const mayRead = guard.searchableKeysOf(user, command, index);
    const { slots } = view.shards;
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
function decode(bytes: Uint8Array): Argv | null {
  const request = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const argv = new Argv();
  const end = new Decoder(LOG_LIMITS).decode(request, 0, request.length, argv);
  return end === request.length && argv.count > 0 ? argv : null;
}

function failure(errorText: string): CallOutcome {
  return { ok: false, errorText, isSent: true };
}
