import type { WriteCommand } from "../../../engine/commands/command.ts";
import { UNBLOCKED } from "../../../engine/commands/error-texts.ts";
import type { Unblock } from "../../../security/client/client-view.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import { encodeMultibulk } from "../../../engine/resp/multibulk.ts";
import type { Reply } from "../../../engine/resp/reply.ts";
import type { WriteClient } from "../../../engine/state-machine/write-client.ts";
import type { BlockedWriteRequest } from "../write-path.ts";
import type { ElementRequeue } from "./element-requeue.ts";
import { TakenElements } from "./taken-elements.ts";

/** The reason why a client stops waiting without being served. */
type Ending = "left" | "withdrawn" | "timeout" | "error";
type OnEnd = (hasEnded: boolean) => void;

/** The manager of this node's blocked writes. */
export interface BlockedWriteOwner {
  readonly requeue: ElementRequeue;
  joined(write: BlockedWrite, waiterId: number): void;
  /** Removes the write from its wait queues, for the reason in `write.ending`. */
  end(write: BlockedWrite): void;
}

/** A blocking write of a local client, from its proposal through the wait queue to its reply. */
export class BlockedWrite implements WriteClient, BlockedWriteRequest {
  readonly client: WriteClient;
  readonly deadlineMs: number;
  readonly #database: number;
  readonly #owner: BlockedWriteOwner;
  /** Its ID in the wait queues, or null while it is not queued. */
  waiterId: number | null = null;
  /** When it leaves the queue to run again; see `WaitTarget.retryAfterMs`. */
  retryAtMs: number = Infinity;
  /** A claim is in flight: a log entry that confirms that the client is still connected, so that it can be served. */
  isClaiming = false;
  /** The argument index of a key that received data while the claim was in flight, or null. */
  offeredIndex: number | null = null;
  ending: Ending | null = null;
  #onEnd: OnEnd | null = null;
  hasLeft = false;
  /** The elements that were served after the client had disconnected. */
  taken: TakenElements | null = null;
  isOver = false;
  /** The write has finished with an unknown outcome, so this node does not know what it was served. */
  isUnknown = false;

  constructor(
    owner: BlockedWriteOwner,
    client: WriteClient,
    from: { readonly deadlineMs: number; readonly database: number },
  ) {
    this.#owner = owner;
    this.client = client;
    this.deadlineMs = from.deadlineMs;
    this.#database = from.database;
  }

  /** Whether it holds served elements that would be lost if this node died. */
  get holdsElements(): boolean {
    return this.taken !== null && this.taken.missingPortions > 0;
  }

  // ---- Callbacks from apply -----------------------------------------------------------------------------------

  replyForWrite(): Reply {
    return this.hasLeft ? (this.taken ??= new TakenElements()) : this.client.replyForWrite();
  }

  writePaused(): void {
    this.client.writePaused?.();
  }

  /** The client may have left meanwhile. */
  writeResumes(): Reply {
    return this.replyForWrite();
  }

  writeRan(command: WriteCommand, argv: Argv): void {
    this.client.writeRan?.(command, argv);
    if (this.taken !== null) {
      this.#owner.requeue.add(encodeMultibulk(argv), this.taken, this.#database);
    }
  }

  writeWaits(waiterId: number): void {
    this.client.writeWaits?.(waiterId);
    this.#owner.joined(this, waiterId);
  }

  writeDenied(command: WriteCommand, errorText: string): void {
    this.client.writeDenied?.(command, errorText);
  }

  writeRedirected(slot: number, record: Buffer): void {
    if (!this.hasLeft) this.client.writeRedirected?.(slot, record);
  }

  writeApplied(index: number): void {
    this.#finish();
    if (!this.hasLeft) this.client.writeApplied(index);
    this.#notifyEnd(false);
  }

  writeFailed(errorText: string): void {
    this.#finish();
    this.isUnknown = errorText.startsWith("UNKNOWNOUTCOME");
    if (!this.hasLeft) this.client.writeFailed(errorText);
    this.#notifyEnd(false);
  }

  // ---- Cancellation -------------------------------------------------------------------------------------------

  leave(): void {
    this.hasLeft = true;
    if (!this.isOver) this.#owner.requeue.abandoned(this);
    this.end("left", () => undefined);
  }

  withdraw(unanswered: () => void): void {
    this.end("withdrawn", (hasEnded) => {
      if (hasEnded) unanswered();
    });
  }

  readonly unblock: Unblock = (how, done) => {
    if (this.ending === null && !this.isOver) this.end(how, done);
    else done(false);
  };

  end(how: Ending, done: OnEnd): void {
    if (this.ending !== null || this.isOver) return;
    this.ending = how;
    this.#onEnd = done;
    this.#owner.end(this);
  }

  /** The cancellation has failed so far. The client gets its reply now and does not wait for the retry. */
  endFailed(errorText: string): void {
    if (this.ending === "withdrawn") this.#notifyEnd(true);
    else this.writeFailed(errorText);
    this.hasLeft = true;
  }

  /** The cancellation was applied at `index` before the write was served. */
  ended(index: number): void {
    const { client, ending } = this;
    if (ending === null || this.isOver) return;
    this.#finish();
    if (this.hasLeft) return this.#notifyEnd(false);
    if (ending === "error") client.writeFailed(UNBLOCKED);
    else if (ending === "timeout") {
      client.replyForWrite().nullArray();
      client.writeApplied(index);
    }
    this.#notifyEnd(true);
  }

  /** Calls back at most once, because the write may still be served after its cancellation has failed. */
  #notifyEnd(hasEnded: boolean): void {
    const onEnd = this.#onEnd;
    this.#onEnd = null;
    onEnd?.(hasEnded);
  }

  #finish(): void {
    this.isOver = true;
    if (this.hasLeft) this.#owner.requeue.over(this);
  }
}
