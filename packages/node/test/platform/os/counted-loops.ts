/** Event loops whose clocks count reads, so that a time slice ends at the same step on any machine. */
import { eventLoop, type EventLoop, type LoopTimer } from "../../../src/platform/os/event-loop.ts";

/** Each clock read takes `readMs`. Immediates and timers are real. */
export function countedLoop(readMs = 1 / 256): EventLoop {
  let reads = 0;
  return { ...eventLoop, nowMs: () => ++reads * readMs };
}

/** Each clock read takes a millisecond, and timers fire only in `pass`. */
export class SlowLoop implements EventLoop {
  time = 0;
  turns = 0;
  readonly planned: { readonly atMs: number; readonly run: () => void }[] = [];

  nowMs(): number {
    return ++this.time;
  }

  soon(run: () => void): void {
    setImmediate(() => {
      this.turns++;
      run();
    });
  }

  after(delayMs: number, run: () => void): LoopTimer {
    const call = { atMs: this.time + delayMs, run };
    this.planned.push(call);
    const close = (): void => {
      if (this.planned.includes(call)) this.planned.splice(this.planned.indexOf(call), 1);
    };
    return { refresh: () => undefined, close };
  }

  /** Advances time and runs the timers that are due. */
  pass(milliseconds: number): void {
    this.time += milliseconds;
    const due = this.planned.filter(({ atMs }) => atMs <= this.time);
    for (const call of due) this.planned.splice(this.planned.indexOf(call), 1);
    for (const { run } of due) run();
  }
}
