/**
 * Lowers the priority of a worker thread. Node.js sets only process priorities, but Linux accepts a thread ID in place
 * of a process ID.
 */
import { readlinkSync } from "node:fs";
import { constants, setPriority } from "node:os";

/** With `least`, the thread runs almost only on an idle core. With `less`, it gets a tenth of a normal thread's share. */
export type ThreadPriority = "least" | "less";

const PRIORITIES: Readonly<Record<ThreadPriority, number>> = {
  least: constants.priority.PRIORITY_LOW,
  less: constants.priority.PRIORITY_BELOW_NORMAL,
};

/** Applies to the calling thread. Returns the reason for a failure, or null. */
export function lowerThreadPriority(to: ThreadPriority): string | null {
  if (process.platform !== "linux") return `not possible on ${process.platform}`;
  try {
    // The link's target is "<process id>/task/<thread id>" of the reading thread.
    const threadId = Number(readlinkSync("/proc/thread-self").split("/").at(-1));
    if (!Number.isSafeInteger(threadId) || threadId <= 0) return "the thread's id is not known";
    setPriority(threadId, PRIORITIES[to]);
    return null;
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}
