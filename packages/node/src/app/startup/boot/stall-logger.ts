/** Logs event loop stalls with their likely cause. They explain most elections that the network did not cause. */
import type { Logger } from "pino";
import { LogLimiter } from "../../../platform/logging/log-limiter.ts";

const LOG_INTERVAL_MS = 10_000;

const BY_WORK =
  "the event loop stalled on this node's own work: check SLOWLOG GET on every node for a slow " +
  "command";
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
}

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
    const text = workedMs >= lateMs / 2 ? BY_WORK : BY_MACHINE;
    const passed = this.#limiter.pass(text, monotonicMs());
    if (passed === null) return;
    logger.warn({ lateMs: Math.round(lateMs), processorMs: Math.round(workedMs), ...passed }, text);
  }
}

export function processCpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}
