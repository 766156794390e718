/** Distributes key changes and messages during apply. Commands report each change once, in order, and this module notifies all listeners. */
import { byteString } from "../resp/byte-strings.ts";
import {
  DATABASES,
  type Journal,
  type KeyObserver,
  type Keyspace,
  type Restorable,
} from "@ferrite/storage";
import { ENTRIES_RELEASED, KeyEvent } from "../commands/key-event.ts";
import type { Publication } from "../commands/views/pubsub-view.ts";
import type { ApplyTimeSlice } from "./apply-listener.ts";
import type { ChangedKey } from "./spills.ts";
import { ChangeStamps } from "./change-stamps.ts";
import type { ChangeFeed, FeedListener } from "./feed/change-feed.ts";

/** A local listener for key changes, such as WATCH, client-side caching or keyspace notifications. */
export interface KeyChangeListener {
  /** False lets the caller skip all notifications. */
  readonly listens: boolean;
  /** Whether it wants the changed fields of hashes, and the events "overwritten" and "type_changed". */
  wantsDetails?(): boolean;
  /** The key `buffer[start, end)` was modified or deleted. The bytes are valid only during the call. */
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
    fields?: readonly string[],
  ): void;
  /**
   * The key or some hash fields have expired for reads, but their removal is not committed yet (see KeyObserver).
   * Listeners that only need the removal omit this.
   */
  keyOverdue?(
    buffer: Uint8Array,
    start: number,
    end: number,
    fields: number,
    database: number,
  ): void;
  /**
   * The key has had a change that WATCH and tracking ignore, as in Redis, such as that of a consumer group. This and `allWillChange` are
   * called at once, although the request may still be rolled back.
   */
  keyAltered?(buffer: Uint8Array, start: number, end: number, event: string): void;
  /** A database is about to be flushed or swapped. Null means all databases. */
  allWillChange?(database: number | null, swappedWith?: number): void;
  /** A database was flushed or swapped. Null means all databases. */
  allChanged(database: number | null): void;
  /** A received snapshot has replaced the keyspace. The individual changes were not reported. */
  stateReplaced(): void;
  /** It is notified whatever `listens` says. */
  readonly messages?: MessageListener | undefined;
}

/** How many messages scripts and transactions have published with PUBLISH, and with SPUBLISH. */
export type MessageCounts = Record<"plain" | "shard", number>;

/** Receives the messages of scripts and transactions. Those of each kind are numbered from 1 in log order. */
export interface MessageListener {
  /** `isOwn` means that a client of this node has published it. The bytes are valid only during the call. */
  logged(publication: Publication, number: number, isOwn: boolean): void;
  /** A received snapshot covers messages that were not reported, up to this one. */
  skipped(kind: keyof MessageCounts, number: number): void;
}

/** Tracks keys on which clients are blocked. The clients are served after the record that changed the key has finished. */
export interface AwaitedKeys {
  /** False if no client is blocked, which lets the caller skip all notifications. */
  readonly isAwaited: boolean;
  /** See KeyChangeListener. */
  keyChanged(buffer: Uint8Array, start: number, end: number, database: number, event: string): void;
  allChanged(): void;
}

/** Blocked writes, such as BLPOP, whose wait queues (lines) are replicated. */
export interface AwaitedLines extends AwaitedKeys {
  /** A stream's or group's last ID was set, which may change the entries that are new to a group. This alone serves no client. */
  lastIdSet(buffer: Uint8Array, start: number, end: number, database: number): void;
  /** The number of keys whose queues are served next. Lowering it forgets the keys that were added last. */
  readyCount: number;
}

/** Blocked reads, which are local to this node. */
export interface AwaitedReads extends AwaitedKeys {
  /** An awaited key has changed, and some of its blocked readers have not been checked since. */
  readonly hasReady: boolean;
  /** The names of the awaited keys (`nameIn`). */
  keys(): Iterable<string>;
  /** Returns false if `throttle` interrupted it. It must then be called again before anything else is applied. */
  serve(throttle: ApplyTimeSlice | null): boolean;
}

/** Destroying a consumer group does not count as a change of the key, but must wake the group's blocked consumers. */
const GROUP_IS_GONE = "xgroup-destroy";

/** A notification of a request that may still be rolled back. */
interface HeldEvent {
  readonly key: string;
  readonly kind: KeyEvent;
  readonly event: string;
  readonly database: number;
  readonly isChange: boolean;
  readonly fields?: readonly string[] | undefined;
}

/** The events of the commands that replace a whole value. Redis reports "overwritten" before the first kind, and after the second. */
const STORING = /^set$|store$/;
const CARRYING = /^(?:rename_to|copy_to|restore)$/;

type Notice = Omit<HeldEvent, "key">;

/** The memory of a held event besides its key. */
export const HELD_EVENT_BYTES = 96;

export class KeyChanges implements KeyObserver, Restorable {
  /** Supplies the database of the running command. */
  readonly #place: Keyspace;
  /** The fields that have changed since the last report. */
  #elements: string[] = [];
  changeListener: KeyChangeListener | null = null;
  waiting: AwaitedLines | null = null;
  reads: AwaitedReads | null = null;
  /** Part of the replicated state from the feature level that introduces WATCH. */
  readonly stamps: ChangeStamps = new ChangeStamps();
  /** Part of the replicated state, and null unless Redis replicas follow the cluster. */
  feed: ChangeFeed | null = null;
  feedListener: FeedListener | null = null;
  /** Part of the replicated state. */
  messageCounts: MessageCounts = { plain: 0, shard: 0 };
  isCounting = false;
  /** Called when all keys of database 0 are removed. */
  onFlush: (() => void) | null = null;
  /** Whether the changes that WATCH ignores are stamped too, for `hasAlteredSince`. */
  stampsAlterations: () => boolean = () => false;
  /** Collects the changed keys while `debug-spill-bytes` is set. */
  changedKeys: ChangedKey[] | null = null;
  #expiredCount = 0;
  readonly #journal: Journal;
  /** Consecutive held events share one effect of the journal. */
  #held: { readonly events: HeldEvent[]; readonly effect: () => void } | null = null;
  /** The counts that a rollback restores. */
  #readyBefore = 0;
  #expiredBefore = 0;
  #changedBefore = 0;

  constructor(keyspace: Keyspace) {
    this.#place = keyspace;
    this.#journal = keyspace.journal;
  }

  capture(): () => void {
    const journal = this.#journal;
    this.stamps.hold();
    if (this.feed !== null) journal.preserve(this.feed);
    this.#readyBefore = this.waiting?.readyCount ?? 0;
    this.#expiredBefore = this.#expiredCount;
    this.#changedBefore = this.changedKeys?.length ?? 0;
    journal.afterEnd(this.#endRequest);
    return this.#restore;
  }

  readonly #restore = (): void => {
    this.stamps.dropHeld();
    if (this.waiting !== null) this.waiting.readyCount = this.#readyBefore;
    this.#expiredCount = this.#expiredBefore;
    this.changedKeys?.splice(this.#changedBefore);
  };

  readonly #endRequest = (): void => {
    this.stamps.release();
    if (this.#elements.length > 0) this.#elements = [];
    this.#held = null;
  };

  /** Reports a change of the key `buffer[start, end)`. `event` is the name of Redis's keyspace event. */
  changed(buffer: Uint8Array, start: number, end: number, kind: KeyEvent, event: string): void {
    // An expired key is logically gone from its expiry time on, so its later removal is not stamped.
    const { database } = this.#place;
    if (this.isCounting && kind !== KeyEvent.Expired)
      this.stamps.note(buffer, start, end, database);
    this.changedKeys?.push({ key: Buffer.from(buffer.subarray(start, end)), database });
    this.feed?.note(buffer, start, end, event);
    const { changeListener, waiting, reads } = this;
    if (waiting !== null && waiting.isAwaited)
      waiting.keyChanged(buffer, start, end, database, event);
    if (reads !== null && reads.isAwaited) reads.keyChanged(buffer, start, end, database, event);
    const journal = this.#journal;
    // Only some nodes have a listener, but all must charge the same memory.
    if (journal.isOpen) journal.copiedBytes += HELD_EVENT_BYTES + end - start;
    if (changeListener === null || !changeListener.listens) return;
    if (changeListener.wantsDetails?.() === true)
      return this.#notifyInDetail(buffer, start, end, { kind, event, database, isChange: true });
    if (journal.holdsEffects)
      return this.#hold(buffer, start, end, { kind, event, database, isChange: true });
    changeListener.keyChanged(buffer, start, end, kind, database);
    changeListener.keyEvent(buffer, start, end, kind, event, database);
  }

  /** See `WriteContext.changedElements`. */
  get elements(): string[] | null {
    return this.changeListener?.wantsDetails?.() === true ? this.#elements : null;
  }

  #notifyInDetail(buffer: Uint8Array, start: number, end: number, change: Notice): void {
    const keyspace = this.#place;
    const { kind, event, database } = change;
    const elements = this.#elements.splice(0);
    const notices = [{ ...change, fields: kind === KeyEvent.Hash ? elements : undefined }];
    const { replacedType } = keyspace;
    if (replacedType !== null && (STORING.test(event) || CARRYING.test(event))) {
      const type = keyspace.type(keyspace.find(buffer, start, end, 0));
      const rest = { database, isChange: false, fields: undefined };
      const replaced = [
        { kind: KeyEvent.Overwritten, event: "overwritten", ...rest },
        { kind: KeyEvent.TypeChanged, event: "type_changed", ...rest },
      ].slice(0, type === replacedType ? 1 : 2);
      notices.splice(CARRYING.test(event) ? 1 : 0, 0, ...replaced);
    }
    for (const notice of notices) {
      if (this.#journal.holdsEffects) this.#hold(buffer, start, end, notice);
      else this.#notify(buffer, start, end, notice);
    }
  }

  #notify(buffer: Uint8Array, start: number, end: number, notice: Notice): void {
    const { kind, event, database, isChange, fields } = notice;
    if (isChange) this.changeListener?.keyChanged(buffer, start, end, kind, database);
    this.changeListener?.keyEvent(buffer, start, end, kind, event, database, fields);
  }

  /** Reports an event that does not count as a change of the key. */
  happened(buffer: Uint8Array, start: number, end: number, kind: KeyEvent, event: string): void {
    const { changeListener, waiting } = this;
    const { database } = this.#place;
    if (kind === KeyEvent.Stream || kind === KeyEvent.Silent) {
      if (this.stampsAlterations()) this.stamps.note(buffer, start, end, DATABASES + database);
      changeListener?.keyAltered?.(buffer, start, end, event);
      if (kind === KeyEvent.Silent) return;
      this.feed?.note(buffer, start, end, event);
    }
    if (event === GROUP_IS_GONE || event === ENTRIES_RELEASED)
      waiting?.keyChanged(buffer, start, end, database, event);
    if (event === ENTRIES_RELEASED) return;
    if (event === "xgroup-setid" || event === "xsetid")
      waiting?.lastIdSet(buffer, start, end, database);
    if (changeListener === null || !changeListener.listens) return;
    if (this.#journal.holdsEffects)
      this.#hold(buffer, start, end, { kind, event, database, isChange: false });
    else changeListener.keyEvent(buffer, start, end, kind, event, database);
  }

  /** Whether the key of the selected database may have changed in any way since there were `count` changes. */
  hasAlteredSince(count: number, buffer: Uint8Array, start: number, end: number): boolean {
    const { database } = this.#place;
    return [database, DATABASES + database].some((place) =>
      this.stamps.hasChangedSince(count, buffer, start, end, place),
    );
  }

  /**
   * Slot migration has stored or deleted a key that clients cannot see, because this shard does not own its slot.
   * Search indexes are updated, but no blocked client is served.
   */
  transferred(buffer: Uint8Array, start: number, end: number, event: "restore" | "del"): void {
    this.stamps.note(buffer, start, end);
    this.changedKeys?.push({ key: Buffer.from(buffer.subarray(start, end)), database: 0 });
    const { changeListener } = this;
    if (changeListener === null || !changeListener.listens) return;
    const kind = KeyEvent.Transferred;
    if (this.#journal.holdsEffects)
      return this.#hold(buffer, start, end, { kind, event, database: 0, isChange: true });
    changeListener.keyChanged(buffer, start, end, kind, 0);
    changeListener.keyEvent(buffer, start, end, kind, event, 0);
  }

  /** Reports a message of a script or transaction, in order with its key events. */
  published({ isShard, channel, message }: Publication, isOwn: boolean): void {
    const held = { isShard, channel: Buffer.from(channel), message: Buffer.from(message) };
    this.#journal.afterCommit(() => {
      const number = ++this.messageCounts[isShard ? "shard" : "plain"];
      this.changeListener?.messages?.logged(held, number, isOwn);
    });
  }

  /** Delays a notification until the request commits. */
  #hold(buffer: Uint8Array, start: number, end: number, rest: Notice): void {
    if (this.#held === null || !this.#journal.isLastEffect(this.#held.effect)) this.#beginHolding();
    const { kind, event, database, isChange, fields } = rest;
    const key = byteString(buffer, start, end);
    this.#held!.events.push({ key, kind, event, database, isChange, fields });
  }

  #beginHolding(): void {
    const events: HeldEvent[] = [];
    const effect = (): void => {
      for (const held of events)
        this.#notify(Buffer.from(held.key, "latin1"), 0, held.key.length, held);
    };
    this.#held = { events, effect };
    this.#journal.afterCommit(effect);
  }

  keyMade(buffer: Uint8Array, start: number, end: number): void {
    this.happened(buffer, start, end, KeyEvent.New, "new");
  }

  keyExpired(buffer: Uint8Array, start: number, end: number): void {
    this.#expiredCount++;
    this.changed(buffer, start, end, KeyEvent.Expired, "expired");
  }

  elementExpired(buffer: Uint8Array, start: number, end: number): void {
    this.feed?.elementExpired(buffer, start, end);
    this.elements?.push(byteString(buffer, start, end));
  }

  keyOverdue(buffer: Uint8Array, start: number, end: number, fields: number): void {
    this.changeListener?.keyOverdue?.(buffer, start, end, fields, this.#place.database);
  }

  /** The number of expired keys removed since the last call, either by an expiry entry or by a write that replaced them. */
  takeExpiredCount(): number {
    const count = this.#expiredCount;
    this.#expiredCount = 0;
    return count;
  }

  /** A database was flushed. Null means all databases. */
  allChanged(database: number | null): void {
    this.feed?.add([database === null ? "FLUSHALL" : "FLUSHDB", "ASYNC"]);
    this.#notifyAll(database);
  }

  #notifyAll(database: number | null): void {
    const { changeListener, waiting, reads } = this;
    if ((database ?? 0) === 0) this.onFlush?.();
    if (waiting !== null) waiting.allChanged();
    if (reads !== null) reads.allChanged();
    if (changeListener === null || !changeListener.listens) return;
    this.#journal.afterCommit(() => changeListener.allChanged(database));
  }

  /** Two databases were swapped. */
  exchanged(first: number, second: number): void {
    if (this.isCounting) this.stamps.noteAll();
    this.feed?.add(["SWAPDB", String(first), String(second)]);
    this.#notifyAll(first);
    this.#notifyAll(second);
  }

  /** Passes the effects of a finished entry on to replicas. */
  endEntry(timeMs: number): void {
    if (this.feed?.endEntry(timeMs, this.feedListener) === false) this.endFeed();
  }

  /** The next replica starts a stream with another ID, so all replicas need a full copy. */
  endFeed(): void {
    this.feed = null;
    this.feedListener?.interrupted();
  }

  /** Takes over the listeners of the state that this one replaces. */
  replace(other: KeyChanges): void {
    this.changeListener = other.changeListener;
    this.feedListener = other.feedListener;
    this.feedListener?.interrupted();
    this.reads = other.reads;
    if (this.reads !== null) this.reads.allChanged();
    if (this.changeListener !== null && this.changeListener.listens)
      this.changeListener.stateReplaced();
    for (const kind of ["plain", "shard"] as const) {
      const count = this.messageCounts[kind];
      if (count !== other.messageCounts[kind]) this.changeListener?.messages?.skipped(kind, count);
    }
  }
}
