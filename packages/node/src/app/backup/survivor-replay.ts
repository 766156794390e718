/** Replays a survivor's log: up to a given command, up to one that runs too long, or without those whose cold values are lost. */
import type { Entry } from "@ferrite/raft";
import type { CommandPosition } from "../../cluster/replica/safe-mode/command-position.ts";
import {
  withoutCommand,
  describeCommand,
  openCommands,
  type LogRest,
} from "../../cluster/replica/safe-mode/logged-command.ts";
import { createCommandTable } from "../../server/commands/all-commands.ts";
import { isSpill, BatchReader, withFirstRecords } from "../../engine/state-machine/batch.ts";
import { NeededValues } from "../../engine/state-machine/needed-values.ts";
import type { StateMachine } from "../../engine/state-machine/state-machine.ts";
import { replayListener, type Warn } from "./loaded-state.ts";
import type { OfflineSegments } from "./offline-segments.ts";
import { BackupError } from "../export/errors.ts";
import { createContext, Script } from "node:vm";

export type { CommandPosition, LogRest };

/** @throws BackupError NO_PLACE */
export function entriesBefore(entries: readonly Entry[], place: CommandPosition): readonly Entry[] {
  const entry = entryAt(entries, place);
  const before = entries.filter(({ index }) => index < place.index);
  if (place.command === 1) return before;
  return [...before, { ...entry, data: withFirstRecords(entry.data, place.command - 1) }];
}

/** The machine must have the user table at that position. @throws BackupError NO_PLACE */
export function restOfLog(
  entries: readonly Entry[],
  place: CommandPosition,
  machine: Pick<StateMachine, "users" | "table">,
): LogRest {
  return describeCommand(entryAt(entries, place), place.command, entries, machine);
}

function entryAt(entries: readonly Entry[], { index, command }: CommandPosition): Entry {
  const entry = entries.find((each) => each.index === index);
  if (entry === undefined) {
    const held =
      entries.length === 0
        ? "no entries"
        : `entries ${entries[0].index} to ${entries.at(-1)!.index}`;
    throw new BackupError(
      "NO_PLACE",
      `after its snapshot, this data directory has ${held}, not ${index}`,
    );
  }
  const reader = new BatchReader();
  const count = openCommands(reader, entry) ? reader.count : 0;
  if (command <= count) return entry;
  throw new BackupError("NO_PLACE", `entry ${index} has no command ${command}: it has ${count}`);
}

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

/** Returns the positions of the omitted commands. @throws ReplicaError if a script in a log below feature level 12 reads a lost value without declaring its key */
export function replayReadable(
  machine: StateMachine,
  entries: readonly Entry[],
  segments: OfflineSegments,
  warn: Warn,
): readonly CommandPosition[] {
  const table = createCommandTable();
  const omitted: CommandPosition[] = [];
  for (let entry of entries) {
    if (machine.keyspace.cold.segments.sealed.size > 0) {
      const needed = new NeededValues(machine, table);
      needed.addEntry(entry);
      for (const command of new Set(
        needed.records.filter((_, at) => !segments.isReadable(needed.places[at])),
      )) {
        // A lost value that compaction would have moved is reported with its key.
        if (!isSpill(entry.data)) omitted.push({ index: entry.index, command });
        entry = withoutCommand(entry, command);
      }
    }
    while (entry.index > machine.appliedIndex) {
      machine.apply(entry, { ...replayListener(entry, warn), awaitsValues: true });
      if (machine.awaited === null) break;
      if (!machine.awaited.isUndone) throw machine.awaited.cause;
      omitted.push({ index: entry.index, command: machine.awaited.command });
      entry = withoutCommand(entry, machine.awaited.command);
    }
  }
  return omitted;
}
