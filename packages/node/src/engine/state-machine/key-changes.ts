/**
 * Which keys change while an entry is applied, and what happens to them. Commands say it once, in the order in which it happens; who
 * has to know is told here.
 */
import type { KeyObserver } from "@ferrite/storage";
import { KeyEvent } from "../commands/key-event.ts";
import type { ApplyPace } from "./apply-pace.ts";
import { ChangeStamps } from "./change-stamps.ts";

/** Somebody on this node who wants to know: clients that watch or cache keys, wait for them, or are told of events. */
export interface KeyHearer {
  /** Whether there is anybody at all; asked before anything else is done. */
  readonly listens: boolean;
  /** The key `buffer[start, end)` has another value, or is gone. The bytes are valid during the call only. */
  keyChanged(
    buffer: Uint8Array,
    start: number,
    end: number,
    kind: KeyEvent,
    database: number,
  ): void;
  keyEvent(
    buffer: Uint8Array,
    start: number,
    end: number,
    kind: KeyEvent,
    event: string,
    database: number,
  ): void;
  /** See KeyObserver: it is shown as changed before its removal is agreed. Left out by who goes by the removal. */
  keyOverdue?(
    buffer: Uint8Array,
    start: number,
    end: number,
    fields: number,
    database: number,
  ): void;
  /** All keys of a database are gone, or others have taken their places; null: of all. */
  allChanged(database: number | null): void;
  /** The keys are those of a received snapshot: what has changed on the way there was not told. */
  stateReplaced(): void;
}

/** Keys that clients wait for: they are served when the record that has changed them is over. */
export interface AwaitedKeys {
  /** Whether anybody waits at all; asked before anything else is done. */
  readonly isAwaited: boolean;
  /** See KeyHearer. */
  keyChanged(buffer: Uint8Array, start: number, end: number, database: number, event: string): void;
  allChanged(): void;
}

/** Those who wait as the cluster has agreed. */
export interface AwaitedLines extends AwaitedKeys {
  /** Other entries of a stream may be new to its groups. Nobody is served for that alone. */
  lastIdSet(buffer: Uint8Array, start: number, end: number, database: number): void;
}

/** Those who wait on this node only. */
export interface AwaitedReads extends AwaitedKeys {
  /** A key that somebody waits for has changed, and not all of them were looked at since. */
  readonly hasReady: boolean;
  /** False: `pace` had no time for all. It is to be called again before anything else is applied. */
  serve(pace: ApplyPace | null): boolean;
}

/** A group is no value of the key, which stays as it is, but consumers wait for it. */
const GROUP_IS_GONE = "xgroup-destroy";

export class KeyChanges implements KeyObserver {
  /** Whose keys change: that which the command runs in. */
  readonly #place: { readonly database: number };
  hearer: KeyHearer | null = null;
  /** Those who wait for keys as the cluster has agreed. */
  waiting: AwaitedLines | null = null;
  /** Those who wait to read. */
  reads: AwaitedReads | null = null;
  /** When keys changed last. Part of the state, from the feature level on at which somebody needs it. */
  readonly stamps: ChangeStamps = new ChangeStamps();
  isCounting = false;
  /** Is told when all keys of database 0 are gone. */
  onFlush: (() => void) | null = null;
  #expiredCount = 0;

  constructor(place: { readonly database: number }) {
    this.#place = place;
  }

  /** The key `buffer[start, end)` has changed, which Redis calls `event`. */
  changed(buffer: Uint8Array, start: number, end: number, kind: KeyEvent, event: string): void {
    // A key whose time is up is gone from then on, whenever it is removed.
    const { database } = this.#place;
    if (this.isCounting && kind !== KeyEvent.Expired)
      this.stamps.note(buffer, start, end, database);
    const { hearer, waiting, reads } = this;
    if (waiting !== null && waiting.isAwaited)
      waiting.keyChanged(buffer, start, end, database, event);
    if (reads !== null && reads.isAwaited) reads.keyChanged(buffer, start, end, database, event);
    if (hearer === null || !hearer.listens) return;
    hearer.keyChanged(buffer, start, end, kind, database);
    hearer.keyEvent(buffer, start, end, kind, event, database);
  }

  /** `event` has happened to a key that is as it was. */
  happened(buffer: Uint8Array, start: number, end: number, kind: KeyEvent, event: string): void {
    const { hearer, waiting } = this;
    const { database } = this.#place;
    if (event === GROUP_IS_GONE && waiting !== null)
      waiting.keyChanged(buffer, start, end, database, event);
    if (event === "xgroup-setid" || event === "xsetid")
      waiting?.lastIdSet(buffer, start, end, database);
    if (hearer !== null && hearer.listens) {
      hearer.keyEvent(buffer, start, end, kind, event, database);
    }
  }

  /** A move of slots has stored or deleted a hidden key. Indexes follow it, and no blocked client is served. */
  transferred(buffer: Uint8Array, start: number, end: number, event: "restore" | "del"): void {
    this.stamps.note(buffer, start, end);
    const { hearer } = this;
    if (hearer === null || !hearer.listens) return;
    hearer.keyChanged(buffer, start, end, KeyEvent.Transferred, 0);
    hearer.keyEvent(buffer, start, end, KeyEvent.Transferred, event, 0);
  }

  keyMade(buffer: Uint8Array, start: number, end: number): void {
    this.happened(buffer, start, end, KeyEvent.New, "new");
  }

  keyExpired(buffer: Uint8Array, start: number, end: number): void {
    this.#expiredCount++;
    this.changed(buffer, start, end, KeyEvent.Expired, "expired");
  }

  keyOverdue(buffer: Uint8Array, start: number, end: number, fields: number): void {
    this.hearer?.keyOverdue?.(buffer, start, end, fields, this.#place.database);
  }

  /** How many keys whose time was up have gone since this was asked last: by the leader's word, or as a write took their place. */
  takeExpiredCount(): number {
    const count = this.#expiredCount;
    this.#expiredCount = 0;
    return count;
  }

  allChanged(database: number | null): void {
    const { hearer, waiting, reads } = this;
    if ((database ?? 0) === 0) this.onFlush?.();
    if (waiting !== null) waiting.allChanged();
    if (reads !== null) reads.allChanged();
    if (hearer !== null && hearer.listens) hearer.allChanged(database);
  }

  /** Each of two databases has the keys of the other now. */
  exchanged(first: number, second: number): void {
    if (this.isCounting) this.stamps.noteAll();
    this.allChanged(first);
    this.allChanged(second);
  }

  /** This state takes the place of another one, and is heard by the same. */
  replace(other: KeyChanges): void {
    this.hearer = other.hearer;
    this.reads = other.reads;
    if (this.reads !== null) this.reads.allChanged();
    if (this.hearer !== null && this.hearer.listens) this.hearer.stateReplaced();
  }
}
