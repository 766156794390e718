import { runAfter } from "../../platform/os/event-loop.ts";
/** The audit log's clock, which tests can replace. */
export interface AuditClock {
  /** Unix time in nanoseconds, at the best available resolution. It goes backward if the system clock is set back. */
  nowNanoseconds(): bigint;
  monotonicMs(): number;
  /** Schedules `run` once and returns a cancel function. The timer does not keep the process alive. */
  after(delayMs: number, run: () => void): () => void;
}

/** A larger difference between the wall clock and the counter means that the clock was stepped, not rounded or slewed. */
const STEP_NANOSECONDS = 20_000_000n;

/** Uses the high-resolution counter, and resynchronizes it whenever the wall clock is stepped. */
export class SystemAuditClock implements AuditClock {
  /** Unix time minus the counter, in nanoseconds. */
  #offset: bigint = nowByOrigin() - process.hrtime.bigint();

  nowNanoseconds(): bigint {
    const wall = BigInt(Date.now()) * 1_000_000n;
    const fine = process.hrtime.bigint() + this.#offset;
    const ahead = fine - wall;
    if (ahead > -STEP_NANOSECONDS && ahead < STEP_NANOSECONDS) return fine;
    this.#offset += wall - fine;
    return wall;
  }

  monotonicMs(): number {
    return performance.now();
  }

  readonly after = runAfter;
}

/** Returns Unix nanoseconds with microsecond resolution. `Date.now()` has only milliseconds. */
function nowByOrigin(): bigint {
  return BigInt(Math.round((performance.timeOrigin + performance.now()) * 1000)) * 1000n;
}

/** RFC 3339 with nine digits: `2026-01-02T03:04:05.678901234Z`. */
export function timestampText(nanoseconds: bigint): string {
  const milliseconds = nanoseconds / 1_000_000n;
  const rest = nanoseconds % 1_000_000n;
  const seconds = new Date(Number(milliseconds)).toISOString().slice(0, -1);
  return `${seconds}${rest.toString().padStart(6, "0")}Z`;
}
