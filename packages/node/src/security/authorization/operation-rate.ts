/**
 * Enforces `ops-per-sec=` on this node. All connections of a user share a token bucket that holds one second's worth of commands.
 * The limit protects other users from bursts and is not meant for accounting.
 */
import type { User } from "@ferrite/acl";
import { TokenBucket } from "../../platform/os/token-bucket.ts";

/** A bucket without a debt that is unused for this long is full, like a new one, so it can be discarded safely. */
const FILLING_MS = 1000;

export class OperationRate {
  /** Buckets used since `#turnedAtMs`. */
  #buckets = new Map<number, TokenBucket>();
  /** Buckets used in the previous period. */
  #older = new Map<number, TokenBucket>();
  #turnedAtMs = -Infinity;

  /**
   * Returns whether a request is within the limit. One that holds `count` commands needs a single token, and later requests wait for the
   * others. `nowMs` may come from any monotonic clock.
   */
  take(user: Pick<User, "id" | "operationsPerSecondMax">, nowMs: number, count = 1): boolean {
    const rate = user.operationsPerSecondMax;
    if (rate === 0) return true;
    if (Math.abs(nowMs - this.#turnedAtMs) >= FILLING_MS) {
      this.#older = this.#buckets;
      this.#buckets = new Map(this.#older.entries().filter(([, bucket]) => bucket.owes(nowMs)));
      this.#turnedAtMs = nowMs;
    }
    let bucket = this.#buckets.get(user.id);
    if (bucket === undefined) {
      bucket = this.#older.get(user.id) ?? new TokenBucket({ burst: rate, perSecond: rate }, nowMs);
      this.#buckets.set(user.id, bucket);
    }
    if (bucket.rate.perSecond !== rate) bucket.rate = { burst: rate, perSecond: rate };
    if (!bucket.take(1, nowMs)) return false;
    bucket.owe(count - 1);
    return true;
  }
}
