/** Copies the keys whose writes could not be replayed, and knows which writes of the stream each copy includes. */
import { hasSlot, slotOf } from "@ferrite/node/slots";
import { unreachable } from "../../errors.ts";
import { firstKeys, keyId, KEYS_AT_ONCE, toBytes, type DatabaseKey } from "../keys.ts";
import type { CopyState, Replayer } from "../replay/replayer.ts";
import { infoFields } from "../sessions.ts";
import type { ChangeFeed } from "./change-feed.ts";
import { copyKeys, type CopyObserver, type KeyCopy } from "./key-copier.ts";

/** How often the keys of a migrating slot are tried again. */
const RETRY_INTERVAL_MS = 1000;

/** The value includes all writes up to the offset `from`, and none after `until`. */
interface Copy {
  readonly feed: ChangeFeed;
  readonly replicationId: string;
  readonly from: number;
  readonly until: number;
}

export interface UncertainKeysOptions extends Omit<KeyCopy, "source"> {
  readonly replayer: Replayer;
  readonly onCopied: (key: DatabaseKey) => void;
}

/** A value is read between two replication offsets, so that the replay of a busy key can continue afterwards. */
export class UncertainKeys {
  /** The IDs of keys that have left their primary in a slot migration that has not finished. */
  readonly migrating: Set<string> = new Set();
  readonly #options: UncertainKeysOptions;
  /** The copies that are newer than the replayed stream. */
  readonly #ahead = new Map<string, Copy & { readonly key: DatabaseKey }>();
  #retryAtMs = 0;

  constructor(options: UncertainKeysOptions) {
    this.#options = options;
  }

  get hasCopiesAhead(): boolean {
    return this.#ahead.size > 0;
  }

  /** The state of the key for a write of `feed` that ends at `offset`. */
  stateOf(key: DatabaseKey, feed: ChangeFeed, offset: number): CopyState {
    if (this.#ahead.size === 0 && this.migrating.size === 0) return "before";
    const id = keyId(key);
    if (this.migrating.has(id)) return "unknown";
    const copy = this.#ahead.get(id);
    if (copy === undefined) return "before";
    if (copy.feed !== feed || copy.replicationId !== feed.id) return "unknown";
    if (offset <= copy.from) return "after";
    return offset > copy.until ? "before" : "unknown";
  }

  /** Forgets the copies that the replay has reached. After a failover, the others may hold writes that the source has lost. */
  review(): void {
    for (const [id, { key, feed, replicationId, until }] of this.#ahead) {
      const isLost = feed.isRetired || feed.id !== replicationId;
      if (isLost) this.#options.replayer.doubt(key, "a failover");
      if (isLost || feed.offset >= until) this.#ahead.delete(id);
    }
    if (performance.now() > this.#retryAtMs) this.retryMigrating();
  }

  retryMigrating(): void {
    this.#retryAtMs = performance.now() + RETRY_INTERVAL_MS;
    for (const key of firstKeys(this.migrating, Infinity)) {
      this.#options.replayer.doubt(key, "a slot migration");
    }
  }

  /** Copies the oldest uncertain keys. Returns false if none could be read. @throws CliError */
  async copySome(feeds: readonly ChangeFeed[]): Promise<boolean> {
    const { uncertain } = this.#options.replayer;
    const keys = firstKeys(uncertain, KEYS_AT_ONCE);
    const { size } = uncertain;
    const owners = Map.groupBy(keys, ({ name }) => {
      const slot = slotOf(toBytes(name));
      return feeds.find(({ slots }) => hasSlot(slots, slot));
    });
    for (const [feed, own] of owners) {
      if (feed === undefined) for (const key of own) this.#postpone(key);
      // The snapshot would overwrite the copy with an older value.
      if (feed === undefined || !feed.isLoaded) continue;
      for (const [database, group] of Map.groupBy(own, (key) => key.database)) {
        await this.#copy(feed, database, group);
      }
    }
    return uncertain.size < size;
  }

  async #copy(feed: ChangeFeed, database: number, keys: readonly DatabaseKey[]): Promise<void> {
    const { sides, replayer, onCopied } = this.#options;
    let copy: Copy;
    const observer: CopyObserver = {
      bracket: ["INFO", "replication"],
      mayWrite(before, after) {
        const infos = [before, after].map((info) => infoFields(info as string));
        const [from, until] = infos.map((info) => Number(info.get("master_repl_offset")));
        copy = { feed, replicationId: feed.id, from, until };
        // Another history may belong to a server that has lost its keys, which must not be copied as deletions.
        return infos.every((info) => info.get("master_replid") === feed.id) && from >= feed.offset;
      },
      moved: (key) => this.#postpone(key),
      copied: (key) => {
        replayer.uncertain.delete(keyId(key));
        this.migrating.delete(keyId(key));
        this.#ahead.set(keyId(key), { ...copy, key });
        onCopied(key);
      },
    };
    const source = sides.source.at(feed.primary, database);
    // The keys stay uncertain if the source is unreachable, which the check of the links reports.
    await copyKeys({ ...this.#options, source }, keys, observer).catch((error: unknown) => {
      if (!unreachable(error).message.startsWith(source.where)) throw error;
    });
  }

  #postpone(key: DatabaseKey): void {
    this.#options.replayer.uncertain.delete(keyId(key));
    this.migrating.add(keyId(key));
  }
}
