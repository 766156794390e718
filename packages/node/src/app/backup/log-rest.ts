/** Splits a log at a command: returns the entries before it, or describes the discarded remainder. */
import type { Entry } from "@ferrite/raft";
import type { CommandPosition } from "../../cluster/replica/safe-mode/command-position.ts";
import {
  describeCommand,
  openCommands,
  type LogRest,
} from "../../cluster/replica/safe-mode/logged-command.ts";
import { BatchReader, withFirstRecords } from "../../engine/state-machine/batch.ts";
import type { StateMachine } from "../../engine/state-machine/state-machine.ts";
import { BackupError } from "../export/errors.ts";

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
