import { EventEmitter } from "node:events";
import { pbkdf2Sync } from "node:crypto";
import type { Worker } from "node:worker_threads";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { fastDigest, parseStoredPassword, verifyPassword } from "@ferrite/acl";
import { runHashingJob } from "../../../../src/security/authentication/hashing/hashing-job.ts";
import type { HashingJob } from "../../../../src/security/authentication/hashing/hashing-job.ts";
import {
  CALM_MS,
  GUESSES_MIN,
  HashingService,
  THREAD_IDLE_MS,
} from "../../../../src/security/authentication/hashing/hashing-service.ts";
import type {
  HashingOptions,
  HashingOutcome,
} from "../../../../src/security/authentication/hashing/hashing-service.ts";
import type { HashingRequest } from "../../../../src/security/authentication/hashing/hashing-worker.ts";
import { PasswordHasher } from "../../../../src/security/authentication/password-hasher.ts";
import { silentLogger } from "../../../../src/platform/logging/server-logger.ts";
import { until } from "../../../server/redis/support/until.ts";
import { storedPassword } from "../support/stored-password.ts";

const services: HashingService[] = [];
afterEach(async () => {
  for (const service of services.splice(0)) await service.close();
});

interface Made {
  readonly service: HashingService;
  readonly messages: string[];
}

function makeService(options: Partial<HashingOptions> = {}): Made {
  const messages: string[] = [];
  const note = (_fields: unknown, message: string): void => void messages.push(message);
  const logger = { ...silentLogger, warn: note, error: note };
  const service = new HashingService({ logger, ...options });
  services.push(service);
  return { service, messages };
}

/** A worker thread that the test controls. */
class FakeWorker extends EventEmitter {
  readonly requests: HashingRequest[] = [];
  postMessage(request: HashingRequest): void {
    this.requests.push(structuredClone(request));
    request.job.digest.fill(0);
  }
  answer(): void {
    const request = this.requests.shift()!;
    this.emit("message", { kind: "done", id: request.id, answer: runHashingJob(request.job) });
  }
  ref(): void {}
  unref(): void {}
  terminate(): Promise<number> {
    return Promise.resolve(0);
  }
}

function withFakes(
  options: Partial<HashingOptions> = {},
): Made & { readonly workers: FakeWorker[] } {
  const workers: FakeWorker[] = [];
  const startWorker = (): Worker => {
    const worker = new FakeWorker();
    workers.push(worker);
    return worker as unknown as Worker;
  };
  return { ...makeService({ startWorker, ...options }), workers };
}

/** Creates a hashing job whose digest is filled with `label`, so that tests can tell jobs apart. */
function job(label = 0): HashingJob {
  return { kind: "derive", digest: Buffer.alloc(32, label), salt: Buffer.alloc(16), iterations: 1 };
}

const REMOTE = { lane: "remote", address: "10.0.0.9" } as const;

describe("The hashing thread", () => {
  it("computes and verifies stored hashes, and wipes the digests", async () => {
    const { service, messages } = makeService();
    const hasher = new PasswordHasher(service, () => 1_000).work(Date.now);
    const password = Buffer.from("secret");
    const digest = fastDigest(password);
    const stored = await hasher.hash(digest);
    expect(digest.every((byte) => byte === 0)).toBe(true);
    expect(parseStoredPassword(stored).iterations).toBe(1_000);
    expect(await verifyPassword(password, stored)).toBe(true);
    const candidates = [storedPassword("other", 1_000), stored].map(parseStoredPassword);
    const job = {
      kind: "verify",
      digest: fastDigest(password),
      candidates,
      paddingIterations: 0,
    } as const;
    expect(await service.run(job, { lane: "change", address: "x" })).toEqual({
      kind: "verified",
      index: 1,
    });
    expect(await hasher.verify(fastDigest(password), stored)).toBe(true);
    expect(await hasher.verify(fastDigest(Buffer.from("no")), stored)).toBe(false);
    expect(messages).toEqual([]);
  });

  it("gives each password its own salt (F19)", async () => {
    const hasher = new PasswordHasher(makeService().service, () => 1_000).work(Date.now);
    const stored = new Set<string>();
    for (let count = 0; count < 3; count++) {
      stored.add(await hasher.hash(fastDigest(Buffer.from("same"))));
    }
    expect(stored.size).toBe(3);
  });

  it("returns the right result for each of many concurrent jobs", async () => {
    const { service } = makeService();
    const labels = Array.from({ length: 100 }, (_, index) => index);
    const outcomes = await Promise.all(labels.map((label) => service.run(job(label), REMOTE)));
    for (const label of labels) {
      const hash = pbkdf2Sync(Buffer.alloc(32, label), Buffer.alloc(16), 1, 32, "sha256");
      expect(outcomes[label]).toEqual({ kind: "derived", hash: new Uint8Array(hash) });
    }
    expect(service.waiting).toBe(0);
  });

  it("fails all pending jobs if it crashes, and is then restarted", async () => {
    const { service, messages } = makeService({ restartDelayMs: 1 });
    const impossible = { ...job(), iterations: -1 };
    const outcomes = [impossible, job(1), job(2), job(3)].map((one) => service.run(one, REMOTE));
    expect((await Promise.all(outcomes)).map((outcome) => outcome.kind)).toEqual([
      "failed",
      "failed",
      "failed",
      "failed",
    ]);
    expect(messages).toEqual(["the password hashing thread exited; restarting it"]);
    expect((await service.run(job(4), REMOTE)).kind).toBe("derived");
    expect(service.restarts).toBe(1);
  });
});

describe("The queue of hashing jobs", () => {
  it("runs password changes first, then local and remote logins alternately, and rehashes last (S25)", async () => {
    const { service, workers } = withFakes();
    const done: number[] = [];
    const order = (label: number, lane: "change" | "local" | "remote" | "background"): void => {
      void service
        .run(job(label), { lane, address: `address-${label}` })
        .then(() => done.push(label));
    };
    // The first two jobs go straight to the worker thread, so only the later jobs are ordered by the queue.
    order(90, "remote");
    order(91, "remote");
    order(40, "background");
    for (const label of [30, 31, 32]) order(label, "remote");
    for (const label of [20, 21]) order(label, "local");
    for (const label of [10, 11]) order(label, "change");
    expect(service.waiting).toBe(10);
    while (service.waiting > 0) {
      workers[0].answer();
      await Promise.resolve();
    }
    await until(() => done.length === 10);
    expect(done.slice(0, 4)).toEqual([90, 91, 10, 11]);
    expect(new Set(done.slice(4, 8))).toEqual(new Set([20, 21, 30, 31]));
    expect(done.slice(8)).toEqual([32, 40]);
  });

  it("skips a job that is no longer needed when its turn comes", async () => {
    const { service, workers } = withFakes();
    let isDone = false;
    const first = [1, 2].map((label) => service.run(job(label), REMOTE));
    const digest = Buffer.alloc(32, 3);
    const order = { ...REMOTE, isAnswered: () => isDone };
    const outcome = service.run({ ...job(), digest }, order);
    const last = service.run(job(4), REMOTE);
    isDone = true;
    for (let count = 0; count < 3; count++) workers[0].answer();
    expect(await outcome).toEqual({ kind: "answered" });
    const kinds = (await Promise.all([...first, last])).map(({ kind }) => kind);
    expect(kinds).toEqual(["derived", "derived", "derived"]);
    expect(service.waiting).toBe(0);
  });

  it("rejects jobs of one kind when their queue is full, without affecting other kinds (limit: auth-queue-max)", async () => {
    const { service } = withFakes({ queueMax: 3 });
    const outcomes: Promise<HashingOutcome>[] = [];
    for (let label = 0; label < 7; label++) outcomes.push(service.run(job(label), REMOTE));
    // Two jobs are in the thread, three are queued, and two are rejected.
    expect(await outcomes[5]).toEqual({ kind: "busy" });
    expect(await outcomes[6]).toEqual({ kind: "busy" });
    expect(service.waiting).toBe(5);
    void service.run(job(), { lane: "change", address: "10.0.0.9" });
    void service.run(job(), { lane: "local", address: "unix" });
    expect(service.waiting).toBe(7);
  });

  it("evicts a job of a flooding address in favour of a job from another address", async () => {
    const { service } = withFakes({ queueMax: 3 });
    const outcomes: Promise<HashingOutcome>[] = [];
    for (let label = 0; label < 5; label++) outcomes.push(service.run(job(label), REMOTE));
    void service.run(job(), { lane: "remote", address: "10.0.0.7" });
    expect(await outcomes[4]).toEqual({ kind: "busy" });
  });
});

describe("The priority of the hashing thread", () => {
  const wrong = (): HashingJob => ({
    kind: "verify",
    digest: Buffer.alloc(32),
    candidates: [],
    paddingIterations: 1,
  });

  function withClock() {
    const clock = { nowMs: 0 };
    const made = withFakes({ nowMs: () => clock.nowMs });
    /** Runs a job, and returns whether the thread was asked to lower its priority. */
    const hash = (one: HashingJob): boolean => {
      void made.service.run(one, REMOTE);
      const worker = made.workers.at(-1)!;
      const { lowersPriority } = worker.requests[0];
      worker.answer();
      return lowersPriority;
    };
    const guess = (): boolean[] => Array.from({ length: GUESSES_MIN }, () => hash(wrong()));
    return { ...made, clock, hash, guess };
  }

  it("stays normal for ordinary jobs and occasional wrong passwords", () => {
    const { hash, clock, workers } = withClock();
    for (let count = 0; count < 10; count++) {
      expect([hash(wrong()), hash(wrong()), hash(job()), hash(job())]).not.toContain(true);
      clock.nowMs += CALM_MS;
    }
    expect(workers).toHaveLength(1);
  });

  it("is lowered after repeated wrong guesses, until the thread is replaced after a quiet period (S25)", () => {
    const { hash, guess, clock, workers, service, messages } = withClock();
    expect(guess()).not.toContain(true);
    expect(hash(job())).toBe(true);
    clock.nowMs += CALM_MS - 1;
    hash(wrong());
    clock.nowMs += CALM_MS - 1;
    hash(job());
    expect(workers).toHaveLength(1);
    clock.nowMs += 1;
    expect(hash(job())).toBe(false);
    expect(workers).toHaveLength(2);
    workers[0].emit("exit", 1);
    expect([service.restarts, messages]).toEqual([0, []]);
    expect([...guess(), hash(job())]).toEqual([false, false, false, true]);
  });

  it("is not restored by replacing the thread while password guesses are still pending, regardless of how long they take", async () => {
    const { guess, clock, workers, service } = withClock();
    guess();
    const starved = service.run(wrong(), REMOTE);
    clock.nowMs += 10 * CALM_MS;
    void service.run(wrong(), REMOTE);
    expect(workers).toHaveLength(1);
    workers[0].answer();
    expect(await starved).toEqual({ kind: "verified", index: -1 });
  });

  it("is also lowered in a thread that replaces a crashed one", async () => {
    const { service, workers } = withFakes({ restartDelayMs: 1, nowMs: () => 0 });
    for (let count = 0; count <= GUESSES_MIN; count++) {
      void service.run(wrong(), REMOTE);
      workers[0].answer();
    }
    workers[0].emit("exit", 1);
    await until(() => workers.length === 2);
    void service.run(wrong(), REMOTE);
    expect(workers[1].requests[0].lowersPriority).toBe(true);
  });
});

describe("A hashing service", () => {
  it("starts its thread only when a job arrives or start() is called", () => {
    const { service, workers } = withFakes();
    expect(workers.length).toBe(0);
    service.start();
    service.start();
    void service.run(job(), REMOTE);
    expect(workers.length).toBe(1);
  });

  it("stops an idle thread but not a working one, and starts another for the next job", async () => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const { service, workers, messages } = withFakes();
    const first = service.run(job(), REMOTE);
    const terminate = vi.spyOn(workers[0], "terminate");
    vi.advanceTimersByTime(2 * THREAD_IDLE_MS);
    workers[0].answer();
    expect((await first).kind).not.toBe("failed");
    vi.advanceTimersByTime(THREAD_IDLE_MS - 1);
    expect(terminate).not.toHaveBeenCalled();
    vi.advanceTimersByTime(1);
    expect(terminate).toHaveBeenCalledOnce();
    workers[0].emit("exit", 1);
    void service.run(job(), REMOTE);
    expect([workers.length, service.restarts, messages]).toEqual([2, 0, []]);
  });

  it("backs off after each thread crash, and resets the delay after a success", async () => {
    const delays: unknown[] = [];
    const error = (fields: Record<string, unknown>): void => void delays.push(fields["delayMs"]);
    const logger = { ...silentLogger, error };
    const { service, workers } = withFakes({ logger, restartDelayMs: 1, restartDelayMsMax: 4 });
    service.start();
    for (let lost = 1; lost <= 4; lost++) {
      workers.at(-1)!.emit("exit", 1);
      await until(() => workers.length === lost + 1);
    }
    const outcome = service.run(job(), REMOTE);
    workers.at(-1)!.answer();
    expect((await outcome).kind).toBe("derived");
    workers.at(-1)!.emit("error", new Error("out of memory"));
    workers.at(-1)!.emit("exit", 1);
    expect(delays).toEqual([1, 2, 4, 4, 1]);
  });

  it("warns once if the thread cannot lower its priority", () => {
    const { service, workers, messages } = withFakes();
    service.start();
    workers[0].emit("message", { kind: "priorityKept", reason: "EACCES" });
    workers[0].emit("message", { kind: "priorityKept", reason: "EACCES" });
    expect(messages.length).toBe(1);
    expect(messages[0]).toContain("normal priority");
  });

  it("fails pending and later jobs once it is closed", async () => {
    const { service } = withFakes();
    const waiting = [1, 2, 3, 4].map((label) => service.run(job(label), REMOTE));
    await service.close();
    expect(new Set((await Promise.all(waiting)).map((outcome) => outcome.kind))).toEqual(
      new Set(["failed"]),
    );
    const digest = Buffer.alloc(32, 7);
    expect(await service.run({ ...job(), digest }, REMOTE)).toEqual({ kind: "failed" });
    expect(digest.every((byte) => byte === 0)).toBe(true);
  });
});
