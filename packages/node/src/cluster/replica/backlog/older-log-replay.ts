/**
 * At startup, applies the committed entries that lie between the snapshot and the in-memory tail of the log, reading them from disk in
 * pieces. This runs before the `Replica` is created and notifies none of its listeners, so to it these entries look like part of the
 * snapshot.
 */
import type { Entry } from "@ferrite/raft";
import type { LeftEntries } from "@ferrite/storage";
import type { ApplyListener } from "../../../engine/state-machine/apply-listener.ts";
import { ReplicaError } from "../../../engine/state-machine/errors.ts";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";
import type { ReplayGate } from "../tiering/replay-gate.ts";
import type { SafeMode } from "../safe-mode/safe-mode.ts";
import type { ContextPorts, ContextEvents } from "../context/context.ts";

/** The bytes applied between yields to the event loop. Yielding lets the starting node respond to HTTP health probes. */
const PIECE_BYTES = 256 * 1024;

export interface ReplayPorts
  extends Pick<ContextPorts, "logCursor" | "defer">, Pick<ContextEvents, "commandThrew"> {
  readonly safeMode: SafeMode;
  readonly gate?: ReplayGate;
  /** The entries that follow the replayed ones. */
  readonly tail: readonly Entry[];
  onProgress?(appliedBytes: number): void;
}

/** `machine` must hold the state of the snapshot. */
export function replayOlderLog(
  { ends }: LeftEntries,
  machine: StateMachine,
  ports: ReplayPorts,
  done: (error: Error | null) => void,
): void {
  const termAt = (index: number): number | null =>
    ends.find((end) => end.index >= index)?.term ?? null;
  const cursor = ports.logCursor(machine.appliedIndex + 1, termAt);
  const listener: ApplyListener = {
    awaitsValues: ports.gate !== undefined,
    diskWait: ports.gate?.wait,
    batch: () => null,
    commandThrew: (name, error) => ports.commandThrew(name, error),
    expired: () => undefined,
    usersChanged: () => undefined,
    membersChanged: () => undefined,
  };
  let appliedBytes = 0;
  const apply = (error: Error | null, entries: readonly Entry[]): void => {
    if (entries.length === 0) {
      const text = `entry ${cursor.nextIndex} is not in the log any more: its files were changed during the start`;
      return done(error ?? new ReplicaError("APPLY_ORDER", text));
    }
    try {
      for (const [at, entry] of entries.entries()) {
        const resume = (failure: Error | null): void =>
          failure === null ? apply(null, entries.slice(at)) : done(failure);
        if (ports.safeMode.holds(entry, ports.tail, resume)) return undefined;
        const admitted = ports.safeMode.admit(entry)!;
        if (ports.gate?.holds(admitted, ports.safeMode, () => resume(null)) === true)
          return undefined;
        machine.apply(admitted, listener);
        if (machine.awaited !== null) return ports.defer(() => resume(null));
        ports.gate?.passed();
        appliedBytes += entry.data.length;
      }
      ports.onProgress?.(appliedBytes);
    } catch (failure) {
      return done(failure as Error);
    }
    if (termAt(cursor.nextIndex) === null) return done(null);
    return ports.defer(() => cursor.read(PIECE_BYTES, apply));
  };
  cursor.read(PIECE_BYTES, apply);
}
