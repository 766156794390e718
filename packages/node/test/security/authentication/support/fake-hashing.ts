/** A hashing service that a test can pause, and that records each job's cost. */
import { runHashingJob } from "../../../../src/security/authentication/hashing/hashing-job.ts";
import type { HashingJob } from "../../../../src/security/authentication/hashing/hashing-job.ts";
import type {
  Hashing,
  HashingOrder,
  HashingOutcome,
} from "../../../../src/security/authentication/hashing/hashing-service.ts";

interface Waiting {
  readonly job: HashingJob;
  readonly order: HashingOrder;
  readonly resolve: (outcome: HashingOutcome) => void;
}

export class FakeHashing implements Hashing {
  /** While this is set, jobs are queued instead of being run at once. */
  isHeld = false;
  /** If set, every job returns this outcome. */
  outcome: HashingOutcome | null = null;
  readonly orders: HashingOrder[] = [];
  readonly jobs: HashingJob[] = [];
  /** The digests that the service received, kept so that a test can check that they are wiped. */
  readonly digests: Uint8Array[] = [];
  /** The iteration count of each failed verification, which a client can observe as latency. */
  readonly refusalCosts: number[] = [];
  #waiting: Waiting[] = [];

  run(job: HashingJob, order: HashingOrder): Promise<HashingOutcome> {
    this.jobs.push(job);
    this.orders.push(order);
    this.digests.push(job.digest);
    return new Promise((resolve) => {
      this.#waiting.push({ job, order, resolve });
      if (!this.isHeld) this.release();
    });
  }

  get waitingCount(): number {
    return this.#waiting.length;
  }

  /** Runs all queued jobs. */
  release(): void {
    for (const { job, order, resolve } of this.#waiting.splice(0)) {
      resolve(order.isAnswered?.() === true ? { kind: "answered" } : this.#work(job));
    }
  }

  /** Runs the oldest queued job. */
  releaseOne(): void {
    const rest = this.#waiting.splice(1);
    this.release();
    this.#waiting = rest;
  }

  #work(job: HashingJob): HashingOutcome {
    if (this.outcome !== null) return this.outcome;
    const answer = runHashingJob(job);
    if (job.kind === "verify" && answer.kind === "verified" && answer.index < 0) {
      const spent = job.candidates.reduce((sum, candidate) => sum + candidate.iterations, 0);
      this.refusalCosts.push(spent + job.paddingIterations);
    }
    return answer;
  }
}
