/**
 * This node's blocked readers (XREAD BLOCK). They change nothing, so they are not replicated. Each is served when this node applies the
 * write that it waits for.
 */
import { NameMap, NameSet } from "../../../engine/commands/registry/name-map.ts";
import type { AwaitedRead, ReadCommand } from "../../../engine/commands/command.ts";
import { nameIn } from "../../../engine/commands/arguments/database.ts";
import { UNBLOCKED } from "../../../engine/commands/error-texts.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import {
  SERVED_AT_ONCE_MIN,
  type ApplyTimeSlice,
} from "../../../engine/state-machine/apply-listener.ts";
import { asBuffer } from "../../../engine/state-machine/batch.ts";
import type { AwaitedReads } from "../../../engine/state-machine/key-changes.ts";
import { ReleasingMap } from "../../../engine/state-machine/releasing-map.ts";
import type { ReadRunner } from "../reads/read-runner.ts";
import type { BlockedClient, BlockedRequest } from "../write-path.ts";
import type { ReplicaContext } from "../context/context.ts";

interface BlockedRead {
  readonly id: number;
  readonly command: ReadCommand;
  readonly client: BlockedClient;
  readonly awaited: readonly AwaitedRead[];
  readonly deadlineMs: number;
}

export class BlockedReads implements AwaitedReads {
  readonly #runner: ReadRunner;
  readonly #replica: ReplicaContext;
  readonly #reads = new ReleasingMap<number, BlockedRead>();
  #lastId = 0;
  /** By key name (`nameIn`), in arrival order. */
  readonly #byKey = new NameMap<Map<BlockedRead, Buffer>>(new ReleasingMap());
  #ready = new NameSet();
  #serving: Generator<void> | null = null;
  /** A lower bound of the earliest timeout. */
  dueAtMs: number = Infinity;

  constructor(runner: ReadRunner, replica: ReplicaContext) {
    this.#runner = runner;
    this.#replica = replica;
  }

  keys(): Iterable<string> {
    return this.#byKey.keys();
  }

  /** Returns null if the read has replied at once. */
  run(
    command: ReadCommand,
    argv: Argv,
    client: BlockedClient,
    timeoutMs: number,
  ): BlockedRequest | null {
    const reply = client.replyForWrite();
    const awaited = this.#runner.runOrWait(
      command,
      argv,
      reply,
      client,
      this.#replica.clock.nowMs(),
    );
    if (awaited === null) {
      client.readAnswered();
      return null;
    }
    const deadlineMs = this.#replica.monotonicMs() + timeoutMs;
    const read = { id: ++this.#lastId, command, client, awaited, deadlineMs };
    this.#add(read);
    return {
      leave: () => void this.#remove(read),
      unblock: (how, done) => {
        const hasEnded = this.#remove(read);
        if (hasEnded && how === "error") client.writeFailed(UNBLOCKED);
        else if (hasEnded) answerNothing(read);
        done(hasEnded);
      },
    };
  }

  tick(): void {
    const nowMs = this.#replica.monotonicMs();
    // No timeouts fire while serving is interrupted: a reader of `$` would permanently miss an entry that arrived in time.
    if (nowMs < this.dueAtMs || this.#serving !== null) return;
    this.dueAtMs = Infinity;
    for (const read of this.#reads.values()) {
      if (read.deadlineMs > nowMs) this.dueAtMs = Math.min(this.dueAtMs, read.deadlineMs);
      else if (this.#remove(read)) answerNothing(read);
    }
  }

  /** Fails all blocked reads. */
  stop(): void {
    for (const read of this.#reads.values()) {
      this.#remove(read);
      read.client.writeFailed("CLUSTERDOWN this node is stopping");
    }
  }

  // ---- From apply ---------------------------------------------------------------------------------------------

  get isAwaited(): boolean {
    return this.#reads.size > 0;
  }

  get hasReady(): boolean {
    return this.#ready.size > 0 || this.#serving !== null;
  }

  keyChanged(buffer: Uint8Array, start: number, end: number, database: number): void {
    const key = nameIn(database, asBuffer(buffer).toString("latin1", start, end));
    if (this.#byKey.has(key)) this.#ready.add(key);
  }

  allChanged(): void {
    for (const key of this.#byKey.keys()) this.#ready.add(key);
  }

  serve(throttle: ApplyTimeSlice | null): boolean {
    const wasInterrupted = this.#serving !== null;
    const serving = (this.#serving ??= this.#serveReady());
    for (let count = 1; serving.next().done !== true; count++) {
      if (count >= SERVED_AT_ONCE_MIN && throttle?.isOver() === true) return false;
    }
    this.#serving = null;
    // Fires the postponed timeouts now, because the next tick may find serving interrupted again.
    if (wasInterrupted) this.tick();
    return true;
  }

  /** Yields after each client. */
  *#serveReady(): Generator<void> {
    const keys = this.#ready;
    this.#ready = new NameSet();
    // Readers that block from now on have already seen the change.
    const lastId = this.#lastId;
    const nowMs = this.#replica.clock.nowMs();
    for (const key of keys) {
      for (const [read, request] of this.#byKey.get(key) ?? []) {
        if (read.id > lastId) break;
        this.#answer(read, request, nowMs);
        yield;
      }
    }
  }

  /** Replies if the read now has a result or is no longer permitted. */
  #answer(read: BlockedRead, request: Buffer, nowMs: number): void {
    const { command, client } = read;
    const refusal = client.readRefusal(command, request);
    if (refusal !== null) {
      this.#remove(read);
      client.writeFailed(refusal);
    } else if (this.#runner.serve(command, request, client.replyForWrite(), client, nowMs)) {
      this.#remove(read);
      client.readAnswered();
    }
  }

  #add(read: BlockedRead): void {
    this.#reads.set(read.id, read);
    this.dueAtMs = Math.min(this.dueAtMs, read.deadlineMs);
    for (const { key, request } of read.awaited) {
      const name = nameIn(read.client.database, key);
      const reads = this.#byKey.get(name) ?? new Map<BlockedRead, Buffer>();
      // A key that is named twice uses the request of its first occurrence.
      if (!reads.has(read)) reads.set(read, request);
      this.#byKey.set(name, reads);
    }
  }

  /** Returns false if the read was already removed. */
  #remove(read: BlockedRead): boolean {
    if (!this.#reads.delete(read.id)) return false;
    for (const { key } of read.awaited) {
      const name = nameIn(read.client.database, key);
      const reads = this.#byKey.get(name);
      reads?.delete(read);
      if (reads?.size === 0) this.#byKey.delete(name);
    }
    return true;
  }
}

function answerNothing({ client }: BlockedRead): void {
  client.replyForWrite().nullArray();
  client.readAnswered();
}
