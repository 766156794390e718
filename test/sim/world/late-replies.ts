/** Finds requests that failed or were slow while the cluster should have been available. */
import type { ClientRecord } from "../oracle/client-record.ts";

export interface ServedTime {
  /** Only requests that began between `fromMs` and `untilMs` are checked. */
  readonly fromMs: number;
  readonly untilMs: number;
  readonly answerMs: number;
}

export function lateReplies(record: ClientRecord, time: ServedTime): string[] {
  const { fromMs, untilMs, answerMs } = time;
  return record.lists
    .filter(({ startMs, endMs, outcome, isAbandoned }) => {
      if (startMs < fromMs || startMs > untilMs || isAbandoned) return false;
      return outcome !== "ok" || endMs - startMs > answerMs;
    })
    .map(({ input, outcome, startMs, endMs }) => {
      const what = input.kind === "append" ? input.element : "a read";
      return `${what} had the outcome ${outcome} after ${endMs - startMs} ms`;
    });
}
