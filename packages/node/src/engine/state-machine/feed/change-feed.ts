/** Produces the replication stream during apply. Its ID and length are replicated state. See DESIGN.md. */
import type { Keyspace, Restorable } from "@ferrite/storage";
import type { WriteCommand, WriteContext } from "../../commands/command.ts";
import type { EffectsView, EffectWord } from "../../commands/views/feed-view.ts";
import type { LibrariesView } from "../../commands/views/scripts-view.ts";
import { libraryReaders, type FormReaders } from "../../rdb/file-writer.ts";
import { RespReply } from "../../resp/encoder.ts";
import { encodeRequest } from "../../resp/multibulk.ts";
import { addEffects, addIndexChange, type Effects, type KeyChange } from "./effects.ts";

/** The stream ends when no node has had a replica for this long, in log time. */
export const FEED_IDLE_MS = 3_600_000;
/** The stream also ends when the effects of one entry need more memory than this. */
export const ENTRY_EFFECT_BYTES_MAX: number = 256 * 1024 * 1024;
/** The most that RESP adds to a word. */
const WORD_BYTES = 16;

const MULTI = encodeRequest(["MULTI"]);
const EXEC = encodeRequest(["EXEC"]);
const PING = encodeRequest(["PING"]);
const GETACK = encodeRequest(["REPLCONF", "GETACK", "*"]);

export interface FeedRecord {
  /** The replication ID. */
  readonly id: string;
  /** The number of bytes that the stream has had up to the last finished entry. */
  readonly offset: number;
  readonly renewedAtMs: number;
  /** The setting `repl-json`, which is fixed for one stream. */
  readonly hasJson: boolean;
  /** Likewise `repl-allow-incomplete`. */
  readonly allowsOmissions?: true;
}

/** The local receiver of the stream. It never influences apply. */
export interface FeedListener {
  /** An entry has added `bytes` at `offset` of the stream `id`. They are valid only during the call. */
  appended(id: string, offset: number, bytes: Buffer): void;
  /** The entry has a write that only `readers` can store, besides Ferrite. `nouns` names its kind in the plural. */
  restricted(nouns: string, readers: FormReaders): void;
  /** The stream has ended, or this node has skipped a part of it by installing a snapshot. */
  interrupted(): void;
}

export class ChangeFeed implements EffectsView, Effects, Restorable {
  readonly id: string;
  readonly hasJson: boolean;
  readonly allowsOmissions: boolean;
  offset: number;
  renewedAtMs: number;
  readonly #keyspace: Keyspace;
  readonly #libraries: LibrariesView;
  /** The code of the libraries that replicas have, by name. */
  #codes: ReadonlyMap<string, string>;
  /** The commands of the current entry. Those from `#requestStart` on belong to the current request. */
  readonly #commands: RespReply = new RespReply();
  #requestStart = 0;
  #requestCommands = 0;
  #heldBytes = 0;
  #database = 0;
  #restrictions: [nouns: string, readers: FormReaders][] = [];
  /** What the running command has reported. */
  #changes: KeyChange[] = [];
  #addsRequest = false;
  #expiredElements: Buffer[] = [];

  /** @throws RangeError if the record is malformed */
  constructor(record: FeedRecord, keyspace: Keyspace, libraries: LibrariesView) {
    const isValid = typeof record.id === "string" && Number.isSafeInteger(record.offset);
    if (!isValid || !Number.isFinite(record.renewedAtMs)) throw new RangeError("it is malformed");
    this.id = record.id;
    this.hasJson = record.hasJson;
    this.allowsOmissions = record.allowsOmissions === true;
    this.offset = record.offset;
    this.renewedAtMs = record.renewedAtMs;
    this.#keyspace = keyspace;
    this.#libraries = libraries;
    this.#codes = codesOf(libraries);
  }

  record(): FeedRecord {
    const { id, offset, renewedAtMs, hasJson } = this;
    const record = { id, offset, renewedAtMs, hasJson };
    return this.allowsOmissions ? { ...record, allowsOmissions: true } : record;
  }

  /** A node has a replica. Either command tells all replicas that their source is alive. */
  renew(timeMs: number, wantsOffsets: boolean): void {
    this.renewedAtMs = timeMs;
    this.#commands.raw(wantsOffsets ? GETACK : PING);
  }

  // ---- What apply reports -------------------------------------------------------------------------------------

  /** The key `buffer[start, end)` of the selected database has had the keyspace event `event`. A command's keys stay valid until `ran`. */
  note(buffer: Uint8Array, start: number, end: number, event: string): void {
    const key = new Uint8Array(buffer.buffer, buffer.byteOffset + start, end - start);
    if (event === "expired" || event === "evicted") this.add(["UNLINK", key]);
    else if (event === "hexpired") this.add(["HDEL", key, ...this.#expiredElements.splice(0)]);
    else {
      // A member that is added again may have expired without being removed yet.
      if (this.#expiredElements.length > 0 && (event === "sexpired" || event === "sadd"))
        this.add(["SREM", key, ...this.#expiredElements.splice(0)]);
      if (event !== "sexpired")
        this.#changes.push({ key, event, database: this.#keyspace.database });
    }
  }

  /** An expired field or member is removed. An event follows, unless its collection is still being built. */
  elementExpired(buffer: Uint8Array, start: number, end: number): void {
    this.#expiredElements.push(Buffer.from(buffer.subarray(start, end)));
  }

  addRequest(): void {
    this.#addsRequest = true;
  }

  /** A write has finished, possibly within a script or transaction. */
  ran(command: WriteCommand, context: WriteContext): void {
    const changes = this.#changes;
    const addsRequest = this.#addsRequest;
    this.#forgetCommand();
    if (addsRequest || changes.length > 0) addEffects(this, command, context, changes);
    if (command.group === "search") addIndexChange(this, command, context);
    if (command.name.startsWith("function|")) this.followLibraries();
  }

  /** Adds the changes of the function libraries since the last call. */
  followLibraries(): void {
    const before = this.#codes;
    this.#codes = codesOf(this.#libraries);
    // All deletions come first, because a function may have moved to another library.
    for (const [name, code] of before) {
      if (this.#codes.get(name) !== code) this.add(["FUNCTION", "DELETE", name]);
    }
    for (const [name, code] of this.#codes) {
      if (before.get(name) === code) continue;
      this.add(["FUNCTION", "LOAD", Buffer.from(code, "latin1")]);
      this.restrict("function libraries", libraryReaders(code));
    }
  }

  add(words: readonly EffectWord[], database: number = this.#keyspace.database): void {
    for (const { length } of words) this.#heldBytes += WORD_BYTES + length;
    if (this.#heldBytes > ENTRY_EFFECT_BYTES_MAX) return;
    this.#select(database);
    this.#write(words);
    this.#requestCommands++;
  }

  giveUp(): void {
    this.#heldBytes = Infinity;
  }

  restrict(nouns: string, readers: FormReaders): void {
    this.#restrictions.push([nouns, readers]);
  }

  // ---- Requests and entries -----------------------------------------------------------------------------------

  capture(): () => void {
    const mark = this.#commands.mark();
    const restrictions = this.#restrictions.length;
    const requestCommands = this.#requestCommands;
    const heldBytes = this.#heldBytes;
    const database = this.#database;
    const codes = this.#codes;
    return () => {
      this.#commands.truncate(mark);
      this.#restrictions.length = restrictions;
      this.#requestCommands = requestCommands;
      this.#heldBytes = heldBytes;
      this.#database = database;
      this.#codes = codes;
      this.#forgetCommand();
    };
  }

  /** Makes the effects of a request atomic for replicas. */
  endRequest(): void {
    const commands = this.#commands;
    if (this.#requestCommands > 1) {
      commands.raw(MULTI);
      const bytes = commands.peekPending();
      bytes.copyWithin(this.#requestStart + MULTI.length, this.#requestStart);
      bytes.set(MULTI, this.#requestStart);
      commands.raw(EXEC);
    }
    this.#requestStart = commands.pendingBytes;
    this.#requestCommands = 0;
  }

  /** Passes the effects of a finished entry on. Returns false if the stream has ended. */
  endEntry(timeMs: number, listener: FeedListener | null): boolean {
    if (this.#heldBytes > ENTRY_EFFECT_BYTES_MAX) return false;
    if (this.#commands.pendingBytes > 0) this.#passOn(listener);
    if (this.#restrictions.length > 0)
      for (const restriction of this.#restrictions.splice(0)) listener?.restricted(...restriction);
    return timeMs - this.renewedAtMs <= FEED_IDLE_MS;
  }

  #passOn(listener: FeedListener | null): void {
    // A full copy ends between two entries, and leaves its replica in database 0.
    this.#select(0);
    listener?.appended(this.id, this.offset, this.#commands.peekPending());
    this.offset += this.#commands.pendingBytes;
    this.#commands.discard();
    this.#requestStart = this.#requestCommands = this.#heldBytes = 0;
  }

  #select(database: number): void {
    if (database === this.#database) return;
    this.#database = database;
    this.#write(["SELECT", String(database)]);
  }

  #write(words: readonly EffectWord[]): void {
    const commands = this.#commands;
    commands.array(words.length);
    for (const word of words) {
      if (typeof word === "string") commands.bulkText(word);
      else commands.bulk(word);
    }
  }

  #forgetCommand(): void {
    if (this.#changes.length > 0) this.#changes = [];
    this.#addsRequest = false;
    this.#expiredElements.length = 0;
  }
}

function codesOf(libraries: LibrariesView): ReadonlyMap<string, string> {
  return new Map(libraries.all.map(({ name, code }) => [name, code]));
}
