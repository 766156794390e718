/**
 * The `ops-per-sec=` limit of users, on this node: a bucket of one second's worth of commands per user, shared by all its
 * connections. It protects the others from one user's burst; it is no accounting.
 */
import type { User } from "@ferrite/acl";
import { TokenBucket } from "../../platform/os/token-bucket.ts";

/** A bucket that nobody has used for so long is full, as a new one is: only such are forgotten. */
const FILLING_MS = 1000;

export class OperationRate {
  /** Used since `#turnedAtMs`. */
  #buckets = new Map<number, TokenBucket>();
  /** Used in the turn before. */
  #older = new Map<number, TokenBucket>();
  #turnedAtMs = -Infinity;

  /** Whether one more command of `user` is within its limit at `nowMs` (any clock that only goes forward). */
  take(user: Pick<User, "id" | "operationsPerSecondMax">, nowMs: number): boolean {
    const rate = user.operationsPerSecondMax;
    if (rate === 0) return true;
    if (Math.abs(nowMs - this.#turnedAtMs) >= FILLING_MS) {
      this.#older = this.#buckets;
      this.#buckets = new Map();
      this.#turnedAtMs = nowMs;
    }
    let bucket = this.#buckets.get(user.id);
    if (bucket === undefined) {
      bucket = this.#older.get(user.id) ?? new TokenBucket({ burst: rate, perSecond: rate }, nowMs);
      this.#buckets.set(user.id, bucket);
    }
    if (bucket.rate.perSecond !== rate) bucket.rate = { burst: rate, perSecond: rate };
    return bucket.take(1, nowMs);
  }
}
