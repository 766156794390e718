/** Replays a survivor's log without the commands whose cold values its disk has lost. */
import type { Entry } from "@ferrite/raft";
import { KeyspaceError, type ColdPlace } from "@ferrite/storage";
import type { CommandPosition } from "../../cluster/replica/safe-mode/command-position.ts";
import { withoutCommand } from "../../cluster/replica/safe-mode/logged-command.ts";
import { createCommandTable } from "../../server/commands/all-commands.ts";
import { isSpill } from "../../engine/state-machine/batch.ts";
import { NeededValues } from "../../engine/state-machine/needed-values.ts";
import type { StateMachine } from "../../engine/state-machine/state-machine.ts";
import { replayListener, type Warn } from "./loaded-state.ts";
import type { OfflineSegments } from "./offline-segments.ts";

/** Returns the positions of the omitted commands. @throws ReplicaError if a script in a log below feature level 12 reads a lost value without declaring its key */
export function replayReadable(
  machine: StateMachine,
  entries: readonly Entry[],
  segments: OfflineSegments,
  warn: Warn,
): readonly CommandPosition[] {
  const table = createCommandTable();
  const omitted: CommandPosition[] = [];
  const isLost = (place: ColdPlace): boolean => {
    try {
      segments.read(place);
      return false;
    } catch (error) {
      if (error instanceof KeyspaceError) return true;
      throw error;
    }
  };
  for (let entry of entries) {
    if (machine.keyspace.cold.segments.sealed.size > 0) {
      const needed = new NeededValues(machine, table);
      needed.addEntry(entry);
      for (const command of new Set(needed.records.filter((_, at) => isLost(needed.places[at])))) {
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
