/**
 * A blocking request (BLPOP, XREAD BLOCK), which gets its reply when one of its keys has data. Later requests of its connection wait until
 * then.
 */
import type {
  ReadCommand,
  RunnableCommand,
  WriteCommand,
} from "../../../engine/commands/command.ts";
import type { BlockedClient, BlockedRequest } from "../../../cluster/replica/write-path.ts";
import { Argv } from "../../../engine/resp/argv.ts";
import { SilentReply, type Reply } from "../../../engine/resp/reply.ts";
import { readCommandRecord } from "../../../engine/state-machine/command-record.ts";
import type { ClientStream, Withdraw } from "../client/client-stream.ts";
import { countCommand } from "./command-runner.ts";
import { lateRefusal } from "./refusals.ts";
import { encodeMultibulk } from "../../../engine/resp/multibulk.ts";
import { isPaused } from "../../../engine/shards/shard-state.ts";
import { redirectText } from "./slot-routing.ts";

const NOBODY: Reply = new SilentReply();
/** Holds the arguments of a blocked request while it is rechecked. */
const awaitedArgv = new Argv();

function argvOf(request: Buffer): Argv {
  readCommandRecord(request, 0, request.length, awaitedArgv);
  return awaitedArgv;
}

class BlockedAnswer implements BlockedClient {
  readonly #client: ClientStream;
  readonly #command: RunnableCommand;
  readonly #errorsBefore: number;
  readonly #aclRevision: number;
  #reply: Reply | null = null;
  #waiting: { resume(): void } | null = null;
  /** A blocked read whose keys are tracked again when it is served, as since Redis 7.2. */
  trackedRequest: Buffer | null = null;
  /** For a write in a sharded cluster: submits it again, or replies with the error. */
  rerun: ((errorText: string | null) => void) | null = null;
  #isOver = false;
  /** Whether the request did not run and waits for its slot's migration to be decided. */
  #isPaused = false;
  #startedMs = 0;
  /** The arguments of the write that has just run, until it is known whether it blocks. */
  #ranArgv: Argv | null = null;
  /** The arguments and duration of the first attempt, before the request blocked. */
  #begun: { readonly words: readonly Buffer[]; readonly tookMs: number } | null = null;
  /** A copy of the request, if its keys were being charged when it blocked. */
  #measuredRequest: Buffer | null = null;

  constructor(client: ClientStream, command: RunnableCommand) {
    this.#client = client;
    this.#command = command;
    this.#errorsBefore = client.errorCount;
    this.#aclRevision = client.host.guard.users().revision;
  }

  get noTouch(): boolean {
    return this.#client.noTouch;
  }

  get database(): number {
    return this.#client.database;
  }

  /** Stalls the connection, unless the request already has its reply. */
  wait(request: BlockedRequest, withdraw?: Withdraw): void {
    if (this.#isOver) return;
    const leave = (): void => {
      this.#isOver = true;
      request.leave();
    };
    this.#waiting = this.#client.deferCommand(leave, request.unblock, withdraw);
  }

  replyForWrite(): Reply {
    if (this.#isOver) return NOBODY;
    // Push messages that arrived during the wait precede the reply.
    if (this.#reply !== null) this.#client.beforeAnswer();
    // Only the first attempt counts as this client's write. Data that arrives later was written by another client.
    else if (this.#command.kind === "write") this.#client.host.writer = this.#client;
    this.#reply ??= this.#client.nextReply();
    this.#startedMs = this.#client.host.watch.begin(this.#client);
    return this.#reply;
  }

  writePaused(): void {
    this.#endWriting();
  }

  writeWaits(): void {
    this.#endWriting();
    if (this.#ranArgv !== null) this.beginsToWait(this.#ranArgv);
    this.#ranArgv = null;
  }

  /** Records the first attempt, which found no data. */
  beginsToWait(argv: Argv): void {
    const tookMs = performance.now() - this.#startedMs;
    const { watch } = this.#client.host;
    this.#begun = { words: watch.wordsOf(this.#command, argv), tookMs };
    if (watch.chargesKeys) this.#measuredRequest = encodeMultibulk(argv);
  }

  #endWriting(): void {
    const { host } = this.#client;
    if (host.writer === this.#client) host.writer = null;
  }

  writeRan(command: WriteCommand, argv: Argv): void {
    const { watch } = this.#client.host;
    if (watch.monitors.size > 0) watch.show(command, argv, this.#client);
    // If the client has left, no reply was started and there is nothing to time.
    if (!this.#isOver) this.#ranArgv = argv;
  }

  writeApplied(index: number): void {
    this.#endWriting();
    if (!this.#isOver) this.#client.lastWriteIndex = index;
    this.#end();
  }

  writeDenied(command: WriteCommand, errorText: string): void {
    this.#client.host.guard.deniedLate(command, errorText, this.#client);
  }

  /** If the slot stays, the write runs again here, so that later requests of the connection do not overtake it. */
  writeRedirected(slot: number): void {
    if (this.#isOver) return;
    const client = this.#client;
    const { shards } = client.host;
    const { rerun } = this;
    this.#isPaused = rerun !== null && isPaused(shards.slots.stateOf(slot));
    if (!this.#isPaused) return client.currentReply.error(redirectText(client, slot));
    return shards.afterPause(slot, (errorText) => {
      this.#isPaused = false;
      if (this.#isOver) return;
      this.#end();
      rerun!(errorText);
    });
  }

  writeFailed(errorText: string): void {
    this.replyForWrite().error(errorText);
    this.#endWriting();
    this.#end();
  }

  readRefusal(command: ReadCommand, request: Buffer): string | null {
    return lateRefusal(command, argvOf(request), this.#client, this.#aclRevision);
  }

  readAnswered(): void {
    const request = this.trackedRequest;
    if (request !== null)
      this.#client.host.tracking.ran(this.#client, this.#command, argvOf(request));
    this.#end();
  }

  #end(): void {
    if (this.#isOver || this.#isPaused) return;
    this.#isOver = true;
    const client = this.#client;
    this.#recordDuration();
    if (client.errorCount !== this.#errorsBefore) {
      client.host.statistics.of(this.#command).failedCalls++;
    }
    client.flushWhenLarge();
    this.#waiting?.resume();
  }

  /** Records the execution time, excluding the time spent blocked. */
  #recordDuration(): void {
    const { watch } = this.#client.host;
    if (this.#ranArgv !== null) {
      watch.ran(this.#command, this.#ranArgv, this.#client, this.#startedMs);
    } else if (this.#begun !== null) {
      const { words, tookMs } = this.#begun;
      const laterMs = performance.now() - this.#startedMs;
      watch.hasWaited(this.#command, words, this.#client, tookMs + laterMs);
      const request = this.#measuredRequest;
      if (request === null) return;

      watch.chargeKeys(this.#command, argvOf(request), this.#client, tookMs + laterMs);
    }
  }
}

/** Submits a blocking write, or replies with an error. */
export function blockOnWrite(
  client: ClientStream,
  command: WriteCommand,
  bytes: Buffer,
  timeoutMs: number,
): void {
  const { host, userId } = client;
  countCommand(client, command);
  const counts = host.statistics.of(command);
  const answer = new BlockedAnswer(client, command);

  if (host.shards.isSharded) {
    const copy = Buffer.from(bytes);
    const { revision } = host.guard.users();
    const { replyMode } = client;
    answer.rerun = (errorText) => {
      // The first run has used up a CLIENT REPLY SKIP.
      client.replyMode = replyMode;

      const refusal = errorText ?? lateRefusal(command, argvOf(copy), client, revision);
      if (refusal === null) blockOnWrite(client, command, copy, timeoutMs);
      else client.nextReply().error(refusal);
    };
  }
  const request = { buffer: bytes, start: 0, end: bytes.length };
  const { database } = client;
  const blocked = host.writePath.submitBlocking(request, answer, { userId, timeoutMs, database });
  if (typeof blocked === "string") {
    counts.rejectedCalls++;
    return client.nextReply().error(blocked);
  }
  counts.calls++;
  if (client.tracking !== null) host.tracking.ended(client, command);
  answer.wait(blocked, (mayBeGone) => {
    // Returning an element is safer than sending it to a client that may be gone.
    if (mayBeGone && command.waits?.giveBack !== undefined) client.close(true);
    else blocked.withdraw(() => client.close(true));
  });
}

/** Runs a read that waits when it finds nothing. */
export function blockOnRead(
  client: ClientStream,
  command: ReadCommand,
  argv: Argv,
  timeoutMs: number,
): void {
  const { host } = client;
  countCommand(client, command);
  const counts = host.statistics.of(command);
  const refusal = client.consistency === "session" ? host.writePath.readRefusal() : null;
  if (refusal !== null) {
    counts.rejectedCalls++;
    return client.nextReply().error(refusal);
  }
  counts.calls++;
  const answer = new BlockedAnswer(client, command);
  const startedMs = performance.now();
  const blocked = host.writePath.runBlocking(command, argv, answer, timeoutMs);
  if (blocked === null) host.watch.ran(command, argv, client, startedMs);
  else answer.beginsToWait(argv);
  if (host.watch.monitors.size > 0) host.watch.show(command, argv, client);
  if (client.tracking !== null) {
    // Track the keys even if nothing was found yet, so the client gets the invalidation and then the data.
    host.tracking.ran(client, command, argv);
    if (blocked !== null) answer.trackedRequest = encodeMultibulk(argv);
    host.tracking.ended(client, command);
  }
  if (blocked !== null) answer.wait(blocked);
}
