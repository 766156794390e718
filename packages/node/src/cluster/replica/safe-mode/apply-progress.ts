/** What a node remembers about apply across restarts: how far it has come, and where it has died. */
import type { Term } from "@ferrite/raft";
import { comparePositions, type CommandPosition } from "./command-position.ts";

/** The term distinguishes the committed entry from a stale one that the disk may hold at the same index. */
export interface CommittedPlace extends CommandPosition {
  readonly term: Term;
}

export interface ApplyProgress {
  /** The furthest command that any process has finished with this data directory. */
  readonly finished: CommandPosition;
  readonly running: CommittedPlace | null;
  /** The command in which the last `deaths` processes died. */
  readonly suspect: (CommittedPlace & { readonly deaths: number }) | null;
  /** This process has advanced `finished` or has shut down cleanly. */
  readonly hasAdvanced: boolean;
}

export const NO_PROGRESS: ApplyProgress = {
  finished: { index: 0, command: 0 },
  running: null,
  suspect: null,
  hasAdvanced: true,
};

/** Counts a death if the previous process left a running command behind. */
export function afterRestart({ finished, running, suspect }: ApplyProgress): ApplyProgress {
  const restarted = { finished, running: null, suspect, hasAdvanced: false };
  if (running === null) return restarted;
  const isAgain = suspect !== null && comparePositions(suspect, running) === 0;
  return { ...restarted, suspect: { ...running, deaths: isAgain ? suspect.deaths + 1 : 1 } };
}

/** This process has finished every command up to `place`. During replay, that is behind `finished`. */
export function afterFinishing(progress: ApplyProgress, place: CommandPosition): ApplyProgress {
  const { finished, suspect } = progress;
  const isFurther = comparePositions(place, finished) > 0;
  return {
    finished: isFurther ? place : finished,
    running: null,
    suspect: suspect !== null && comparePositions(place, suspect) < 0 ? suspect : null,
    hasAdvanced: progress.hasAdvanced || isFurther,
  };
}
