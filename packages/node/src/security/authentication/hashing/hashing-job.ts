/** The jobs of the hashing thread and their results. They are synchronous so that they stay out of libuv's thread pool. */
import { pbkdf2Sync, timingSafeEqual } from "node:crypto";
import type { StoredPassword } from "@ferrite/acl";

const HASH_BYTES = 32;
/** The salt for dummy iterations. Its value does not matter. */
const PADDING_SALT: Uint8Array = new Uint8Array(16);

/** Finds the stored hash that matches `digest`. The thread receives only the password's SHA-256, never the password. */
export interface VerifyJob {
  readonly kind: "verify";
  readonly digest: Uint8Array;
  readonly candidates: readonly StoredPassword[];
  /** Dummy iterations to run if no candidate matches, so that all refusals take equally long. */
  readonly paddingIterations: number;
}

/** Computes the hash to store for a password. */
export interface DeriveJob {
  readonly kind: "derive";
  readonly digest: Uint8Array;
  readonly salt: Uint8Array;
  readonly iterations: number;
}

export type HashingJob = VerifyJob | DeriveJob;

export type HashingAnswer =
  /** `index` identifies the matching candidate, or is -1. */
  | { readonly kind: "verified"; readonly index: number }
  | { readonly kind: "derived"; readonly hash: Uint8Array };

/** Runs a job and zeroes its digest. 600,000 iterations take a few tenths of a second. */
export function runHashingJob(job: HashingJob): HashingAnswer {
  try {
    if (job.kind === "derive") {
      return { kind: "derived", hash: stretch(job.digest, job.salt, job.iterations) };
    }
    return { kind: "verified", index: findCandidate(job) };
  } finally {
    job.digest.fill(0);
  }
}

function findCandidate(job: VerifyJob): number {
  for (const [index, candidate] of job.candidates.entries()) {
    const hash = stretch(job.digest, candidate.salt, candidate.iterations);
    if (timingSafeEqual(hash, candidate.hash)) return index;
  }
  if (job.paddingIterations > 0) stretch(job.digest, PADDING_SALT, job.paddingIterations);
  return -1;
}

function stretch(digest: Uint8Array, salt: Uint8Array, iterations: number): Uint8Array {
  return pbkdf2Sync(digest, salt, iterations, HASH_BYTES, "sha256");
}
