/** The last step of a start: the log is applied, as far as this node knows by itself that it is agreed. */
import { isAloneIn } from "../../../engine/membership/configuration-roles.ts";
import type { Replica } from "../../../cluster/replica/replica.ts";
import type { StartProgress } from "./start-progress.ts";

const LOOK_INTERVAL_MS = 100;

/** Ends the progress when that is done. Returns how to stop looking. */
export function followReplay(replica: Replica, progress: StartProgress): () => void {
  const { core, machine, nodeId } = replica;
  const from = machine.appliedIndex;
  // The only voter agrees with itself.
  const isAlone = isAloneIn(machine.configuration, nodeId);
  const to = isAlone ? core.lastIndex() : core.commitIndex();
  progress.begins("applying the log");
  const look = (): void => {
    const at = replica.machine.appliedIndex;
    if (at < to) return progress.reached(at - from, to - from);
    clearInterval(timer);
    progress.ends();
  };
  const timer = setInterval(look, LOOK_INTERVAL_MS);
  look();
  return () => clearInterval(timer);
}
