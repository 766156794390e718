/** Finds the command of a log that takes too long, without waiting for its end. */
import { createContext, Script } from "node:vm";
import type { Entry } from "@ferrite/raft";
import { BatchReader } from "../../engine/state-machine/batch.ts";
import type { StateMachine } from "../../engine/state-machine/state-machine.ts";
import { replayListener, type Warn } from "./loaded-state.ts";
import { openCommands } from "../../cluster/replica/safe-mode/logged-command.ts";
import type { LogPlace } from "./log-rest.ts";

/** To set the watch takes a thread. So it is set for all commands that begin within so long, and rings so much later. */
const TURN_MS = 50;

/**
 * Applies `entries`, which follow on the state, up to the first command that takes more than `timeoutMs`; null when none does. That one
 * is ended wherever it stands: then this process has to apply nothing more, and only the users of `machine` are right.
 */
export function findSlowCommand(
  machine: StateMachine,
  entries: readonly Entry[],
  timeoutMs: number,
  warn: Warn,
): LogPlace | null {
  const reader = new BatchReader();
  let at = 0;
  /** Of the entry `at`. */
  let ran = 0;
  /** It stays when the turn is over: the watch may ring just behind a slow one. */
  const running = { index: 0, command: 0 };
  let turnEndMs = 0;
  const pace = {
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
    machine.apply(entries[at], replayListener(entries[at], warn), pace);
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
    // What a leader does by itself is bounded, and has no place that could be named.
    if (!hasCommands()) step();
    else if (isEndedEarly(() => watched.runInContext(context, { timeout: timeoutMs + TURN_MS }))) {
      return running;
    }
  }
  return null;
}

function isEndedEarly(work: () => unknown): boolean {
  try {
    work();
    return false;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ERR_SCRIPT_EXECUTION_TIMEOUT") return true;
    throw error;
  }
}
