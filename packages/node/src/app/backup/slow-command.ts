/** Finds a command in the log that runs too long, without waiting for it to finish. */
import { createContext, Script } from "node:vm";
import type { Entry } from "@ferrite/raft";
import { BatchReader } from "../../engine/state-machine/batch.ts";
import type { StateMachine } from "../../engine/state-machine/state-machine.ts";
import { replayListener, type Warn } from "./loaded-state.ts";
import { openCommands } from "../../cluster/replica/safe-mode/logged-command.ts";
import type { CommandPosition } from "./log-rest.ts";

/**
 * Each `vm` timeout starts a thread, so commands do not get one each. All commands that start within one time slice of
 * this length share a timeout of `timeoutMs` plus the slice.
 */
const TURN_MS = 50;

/**
 * Applies `entries` up to the first command that takes more than `timeoutMs`, and returns its position or null. That
 * command is aborted midway. Afterwards this process must apply nothing more, and only the users of `machine` are
 * valid.
 */
export function findSlowCommand(
  machine: StateMachine,
  entries: readonly Entry[],
  timeoutMs: number,
  warn: Warn,
): CommandPosition | null {
  const reader = new BatchReader();
  let at = 0;
  /** The number of finished commands in `entries[at]`. */
  let ran = 0;
  /**
   * The position to report. It stays on the last command of a time slice, because the timeout may fire just after that
   * command ends.
   */
  const running = { index: 0, command: 0 };
  let turnEndMs = 0;
  const throttle = {
    isOver(): boolean {
      ran += 1;
      if (performance.now() > turnEndMs) return true;
      running.command += 1;
      return false;
    },
  };
  const step = (): void => {
    running.index = entries[at].index;
    running.command = ran + 1;
    machine.apply(entries[at], replayListener(entries[at], warn), throttle);
    if (machine.isWithinEntry) return;
    at += 1;
    ran = 0;
  };
  const hasCommands = (): boolean => at < entries.length && openCommands(reader, entries[at]);
  const turn = (): void => {
    turnEndMs = performance.now() + TURN_MS;
    do step();
    while (hasCommands() && performance.now() <= turnEndMs);
  };
  const watched = new Script("turn()");
  const context = createContext({ turn });
  while (at < entries.length) {
    // Entries without client commands do bounded work and have no command position to report.
    if (!hasCommands()) step();
    else if (timesOut(() => watched.runInContext(context, { timeout: timeoutMs + TURN_MS }))) {
      return running;
    }
  }
  return null;
}

function timesOut(work: () => unknown): boolean {
  try {
    work();
    return false;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ERR_SCRIPT_EXECUTION_TIMEOUT") return true;
    throw error;
  }
}
