/** Log messages about the node's state: that it is ready, that it has stalled, and that its clock differs from cluster time. */
import type { Logger } from "pino";
import { CLOCK_OFFSET_MS_MAX } from "../../cluster/replica/clocks/majority-clock.ts";
import { LogLimiter } from "../../platform/logging/log-limiter.ts";
import type { LongRun } from "../../server/monitoring/user-accounts.ts";

const LOG_INTERVAL_MS = 10_000;

const BY_WORK =
  "the event loop stalled on this node's own work: check SLOWLOG GET on every node for a slow " +
  "command";
const BY_USER =
  "the event loop stalled on a slow request of this user: `ferrite doctor` names the request, and " +
  "the user's work-limit stops such requests earlier";
const BY_MACHINE =
  "the event loop stalled because the operating system did not run the process: check for CPU " +
  "throttling, swapping or a paused VM";

export interface StallLoggerOptions {
  readonly logger: Pick<Logger, "warn">;
  /** Stalls of at least half this time are logged, because followers then begin to check on the leader. */
  readonly electionTimeoutMs: number;
  readonly monotonicMs: () => number;
  /** The CPU time that this process has used. */
  readonly processorMs: () => number;
  readonly lastLongRun?: () => LongRun | null;
}

/** Logs event loop stalls with their likely cause. They explain most elections that the network did not cause. */
export class StallLogger {
  readonly #options: StallLoggerOptions;
  readonly #limiter = new LogLimiter(LOG_INTERVAL_MS);
  #processorMs: number;

  constructor(options: StallLoggerOptions) {
    this.#options = options;
    this.#processorMs = options.processorMs();
  }

  /** Called whenever the tick timer fires, with its delay. */
  fired(lateMs: number): void {
    const { logger, electionTimeoutMs, monotonicMs, processorMs } = this.#options;
    const beforeMs = this.#processorMs;
    this.#processorMs = processorMs();
    if (lateMs < electionTimeoutMs / 2) return;
    const workedMs = this.#processorMs - beforeMs;
    // On a busy machine, a slow request gets only a part of the CPU.
    const run = this.#options.lastLongRun?.() ?? null;
    const isByUser =
      run !== null && run.tookMs >= lateMs / 2 && monotonicMs() - run.endedMs <= lateMs;
    const text = isByUser ? BY_USER : workedMs >= lateMs / 2 ? BY_WORK : BY_MACHINE;
    const passed = this.#limiter.pass(text, monotonicMs());
    if (passed === null) return;
    const times = { lateMs: Math.round(lateMs), processorMs: Math.round(workedMs) };
    const user = isByUser ? { user: Buffer.from(run.user, "latin1").toString() } : {};
    logger.warn({ ...times, ...user, ...passed }, text);
  }
}

export function processCpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/**
 * The wording of Redis, which scripts and test containers wait for. The ports open earlier, because clients handle
 * LOADING better than a refused connection, so no earlier message may resemble this one.
 */
const SERVING = "Ready to accept connections";
const LOOK_INTERVAL_MS = 50;

export interface ServingNoticePorts {
  /** Resolves with null when the initial users are known, or with the error that prevents it. */
  readonly booted: Promise<Error | null>;
  /** The error that PING returns, or null if clients are served. */
  readonly refusal: () => string | null;
  readonly logger: Logger;
}

/** Logs the message once, as soon as clients are served. Returns a function that stops the polling. */
export function announceServing({ booted, refusal, logger }: ServingNoticePorts): () => void {
  let isOver = false;
  let timer: NodeJS.Timeout | undefined;
  const end = (): void => {
    isOver = true;
    clearInterval(timer);
  };
  const look = (): void => {
    if (refusal() !== null) return;
    end();
    logger.info({}, SERVING);
  };
  void booted.then((problem) => {
    if (isOver || problem !== null) return;
    timer = setInterval(look, LOOK_INTERVAL_MS);
    look();
  });
  return end;
}

export const CLOCK_NOTICE_INTERVAL_MS = 5000;

const AHEAD =
  "the cluster's time is ahead of this node's clock: either this clock is slow, or the " +
  "cluster's time was once set too far ahead and never goes back";
const BEHIND =
  "this node's clock is ahead of the cluster's time; keys expire by the cluster's time";

/** Logs when cluster time, which determines key expiry, drifts far from this node's clock, and when it returns. */
export class ClockNotice {
  readonly #logger: Pick<Logger, "warn" | "info">;
  #logged: string | null = null;

  constructor(logger: Pick<Logger, "warn" | "info">) {
    this.#logger = logger;
  }

  /** `offsetMs` is cluster time minus this node's time. */
  look(offsetMs: number): void {
    const way = offsetMs > 0 ? AHEAD : BEHIND;
    const text = Math.abs(offsetMs) > CLOCK_OFFSET_MS_MAX ? way : null;
    if (text === this.#logged) return;
    this.#logged = text;
    if (text === null)
      this.#logger.info({ offsetMs }, "this node's clock agrees with the cluster's time again");
    else this.#logger.warn({ offsetMs }, text);
  }
}
