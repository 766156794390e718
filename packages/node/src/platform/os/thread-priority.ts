/**
 * Gives way to the other threads of the process. Node sets priorities of processes only, but on Linux a thread is what
 * the kernel schedules, and its id is taken where a process id is.
 */
import { readlinkSync } from "node:fs";
import { constants, setPriority } from "node:os";

/** `least`: it runs when nobody else wants the core. `less`: it gets a tenth of what the others get. */
export type ThreadPriority = "least" | "less";

const PRIORITIES: Readonly<Record<ThreadPriority, number>> = {
  least: constants.priority.PRIORITY_LOW,
  less: constants.priority.PRIORITY_BELOW_NORMAL,
};

/** Lowers the calling thread. Null, or why it could not. */
export function lowerThreadPriority(to: ThreadPriority): string | null {
  if (process.platform !== "linux") return `not possible on ${process.platform}`;
  try {
    // "<process id>/task/<thread id>"; a symbolic link that each thread reads differently.
    const threadId = Number(readlinkSync("/proc/thread-self").split("/").at(-1));
    if (!Number.isSafeInteger(threadId) || threadId <= 0) return "the thread's id is not known";
    setPriority(threadId, PRIORITIES[to]);
    return null;
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}
