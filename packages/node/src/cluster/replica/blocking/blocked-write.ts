import type { WriteCommand } from "../../../engine/commands/command.ts";
import { UNBLOCKED } from "../../../engine/commands/error-texts.ts";
import type { Unblock } from "../../../engine/commands/views/client-view.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import { encodeMultibulk } from "../../../engine/resp/multibulk.ts";
import type { Reply } from "../../../engine/resp/reply.ts";
import type { WriteClient } from "../../../engine/state-machine/write-client.ts";
import type { BlockedWriteRequest } from "../write-path.ts";
import type { GiveBacks } from "./give-backs.ts";
import { TakenElements } from "./taken-elements.ts";

/** Why a client waits no more although nothing has come for it. */
type Ending = "left" | "withdrawn" | "timeout" | "error";
type OnEnd = (hasEnded: boolean) => void;

/** What becomes of a write that waits is decided by all of them together. */
export interface BlockedWriteOwner {
  readonly giveBacks: GiveBacks;
  joined(write: BlockedWrite, waiterId: number): void;
  /** It is to wait no more: `ending` says why. */
  end(write: BlockedWrite): void;
}

/** A write of a client of this node that waits for keys: on its way to the log, then in line, until it is answered. */
export class BlockedWrite implements WriteClient, BlockedWriteRequest {
  readonly client: WriteClient;
  readonly deadlineMs: number;
  readonly #database: number;
  readonly #owner: BlockedWriteOwner;
  /** In line; null before, and when it waits no more. */
  waiterId: number | null = null;
  /** When it leaves the queue to run again; see `WaitingPlace.retryAfterMs`. */
  retryAtMs: number = Infinity;
  /** A claim is on its way. */
  isClaiming = false;
  /** What has something for it since that claim was made: the argument, or null. */
  offeredIndex: number | null = null;
  ending: Ending | null = null;
  #onEnd: OnEnd | null = null;
  hasLeft = false;
  /** What it was given after its client had left. */
  taken: TakenElements | null = null;
  isOver = false;
  /** It is over, and this node does not know what it was given: only others have its reply. */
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

  /** It was given something that may be lost with this node. */
  get holdsElements(): boolean {
    return this.taken !== null && this.taken.missingPortions > 0;
  }

  // ---- Its command in the log ---------------------------------------------------------------------------------

  replyForWrite(): Reply {
    return this.hasLeft ? (this.taken ??= new TakenElements()) : this.client.replyForWrite();
  }

  writeRan(command: WriteCommand, argv: Argv): void {
    this.client.writeRan?.(command, argv);
    if (this.taken !== null) {
      this.#owner.giveBacks.add(encodeMultibulk(argv), this.taken, this.#database);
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
    this.#tellEnd(false);
  }

  writeFailed(errorText: string): void {
    this.#finish();
    this.isUnknown = errorText.startsWith("UNKNOWNOUTCOME");
    if (!this.hasLeft) this.client.writeFailed(errorText);
    this.#tellEnd(false);
  }

  // ---- When nothing has come for it ---------------------------------------------------------------------------

  leave(): void {
    this.hasLeft = true;
    if (!this.isOver) this.#owner.giveBacks.abandoned(this);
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

  /** It could not be taken out of line so far. Its client does not wait for that. */
  endFailed(errorText: string): void {
    if (this.ending === "withdrawn") this.#tellEnd(true);
    else this.writeFailed(errorText);
    this.hasLeft = true;
  }

  /** It is out of line, at log position `index`, and nobody has served it. */
  ended(index: number): void {
    const { client, ending } = this;
    if (ending === null || this.isOver) return;
    this.#finish();
    if (this.hasLeft) return this.#tellEnd(false);
    if (ending === "error") client.writeFailed(UNBLOCKED);
    else if (ending === "timeout") {
      client.replyForWrite().nullArray();
      client.writeApplied(index);
    }
    this.#tellEnd(true);
  }

  /** Once: it may be served after its end has failed. */
  #tellEnd(hasEnded: boolean): void {
    const onEnd = this.#onEnd;
    this.#onEnd = null;
    onEnd?.(hasEnded);
  }

  #finish(): void {
    this.isOver = true;
    if (this.hasLeft) this.#owner.giveBacks.over(this);
  }
}
