/** A semantic cache index over a keyspace that real commands change, as on a node. */
import type { Worker } from "node:worker_threads";
import { Keyspace, type KeyspaceApi } from "@ferrite/storage";
import { SemanticCacheIndex } from "../../../src/search/semantic-cache/cache-index.ts";
import {
  cacheEntryKey,
  type CacheNamespace,
} from "../../../src/search/semantic-cache/cache-namespace.ts";
import { writeCacheEntry } from "../../../src/search/semantic-cache/entry-record.ts";
import type { SemanticCacheLimits } from "../../../src/search/semantic-cache/limits.ts";
import type { EventLoop } from "../../../src/platform/os/event-loop.ts";
import { silentLogger } from "../../../src/platform/logging/server-logger.ts";
import { KeyEvents } from "../../../src/server/redis/key-events.ts";
import { Evaluator } from "../../engine/commands/evaluator.ts";
import { countedLoop } from "../../platform/os/counted-loops.ts";

export interface CacheOptions {
  readonly limits?: Partial<SemanticCacheLimits>;
  /** The worker to use. It defaults to the real worker thread. */
  readonly startWorker?: () => Worker;
  readonly loop?: EventLoop;
}

export class IndexedCache {
  nowMs = 1_700_000_000_000;
  readonly evaluator: Evaluator = new Evaluator({ nowMs: () => this.nowMs });
  readonly keyEvents: KeyEvents = new KeyEvents();
  readonly warnings: string[] = [];
  readonly index: SemanticCacheIndex;

  constructor({ limits = {}, ...others }: CacheOptions = {}) {
    this.evaluator.changes.changeListener = this.keyEvents;
    const note = (_fields: unknown, message: string): void => void this.warnings.push(message);
    this.index = new SemanticCacheIndex({
      state: this,
      keyEvents: this.keyEvents,
      logger: { ...silentLogger, warn: note, error: note },
      // Even small namespaces go to the worker, unless a test overrides this limit.
      limits: { nearNumbersMax: 0, ...limits },
      loop: countedLoop(),
      ...others,
    });
  }

  get keyspace(): KeyspaceApi {
    return this.evaluator.keyspace;
  }

  logicalNowMs(): number {
    return this.nowMs;
  }

  /** Runs a command, and returns the bytes of its reply. */
  run(...words: readonly (string | Buffer)[]): Buffer {
    const parts = words.map((word) => Buffer.from(word as string, "latin1"));
    return this.evaluator.run(
      Buffer.concat([
        Buffer.from(`*${parts.length}\r\n`),
        ...parts.flatMap((part) => [Buffer.from(`$${part.length}\r\n`), part, Buffer.from("\r\n")]),
      ]),
    );
  }

  /** Stores a cache entry and returns its key. */
  write(place: CacheNamespace, id: string, embedding: readonly number[], question = "?"): string {
    const key = cacheEntryKey(place, id);
    this.run("SET", key, replyBytes(embedding, question));
    return key;
  }

  /** Replaces the state as a snapshot would. `keys` alternates keys and values. */
  replaceState(keys: readonly (string | Buffer)[]): void {
    const { evaluator, nowMs } = this;
    evaluator.keyspace = new Keyspace({ hashSeed: 7 });
    for (let at = 0; at < keys.length; at += 2) {
      const [key, value] = [Buffer.from(keys[at] as string), Buffer.from(keys[at + 1] as string)];
      evaluator.keyspace.setString(
        { buffer: key, start: 0, end: key.length },
        { buffer: value, start: 0, end: value.length },
        { expireAtMs: 0, nowMs },
      );
    }
    evaluator.keyspace.observer = evaluator.changes;
    if (this.keyEvents.listens) this.keyEvents.stateReplaced();
  }

  /** Removes expired keys, as the leader would. */
  removeExpired(): void {
    const { keyspace } = this.evaluator;
    const keys: Buffer[] = [];
    keyspace.collectExpired(this.nowMs, { limit: 1000, examineMax: 1000 }, (ref) => {
      const start = keyspace.keyStart(ref);
      const end = start + keyspace.keyLength(ref);
      keys.push(Buffer.from(keyspace.keyBuffer(ref).subarray(start, end)));
    });
    for (const key of keys) keyspace.remove(key, 0, key.length, this.nowMs);
  }
}

export function replyBytes(embedding: readonly number[], question = "?"): Buffer {
  return writeCacheEntry({
    embedding: Float32Array.from(embedding),
    question,
    answer: "!",
    partEnds: [],
    tokens: 0,
    milliseconds: 0,
  });
}
