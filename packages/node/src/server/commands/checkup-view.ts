/** The diagnostic checks of a node and its host, for FERRITE.DOCTOR. */

/**
 * - `good`: the check found no problem.
 * - `warning`: a minor or future problem.
 * - `error`: a problem that affects the node now.
 * - `manual`: an operator has to check it.
 * - `unknown`: the check could not run.
 */
export type CheckState = "good" | "warning" | "error" | "manual" | "unknown";

/** The result of one check. The texts are for operators and contain no secrets. */
export interface CheckResult {
  /** The check's short, stable name, such as `disk-latency`. */
  readonly check: string;
  readonly state: CheckState;
  /** The finding. For `unknown`, why the check could not run; for `manual`, what to check. */
  readonly symptom: string;
  /** The cause or consequence, or null. */
  readonly cause: string | null;
  /** A command that the operator can run about it, or null. */
  readonly command: string | null;
}

export type CheckupScope = "health" | "security";

export interface CheckupView {
  /** May take seconds if a disk or DNS server is slow. Never rejects. */
  look(scope: CheckupScope): Promise<readonly CheckResult[]>;
  /** Why a node that is running has no working link with this one, or null. */
  linkProblemOf(name: string): string | null;
  /** The members that run with a new node ID and wait to replace their former one. */
  rejoiningNames(): readonly string[];
}

/** For a server that runs without a node. */
export const CHECKUP_OFF: CheckupView = {
  look: () => Promise.resolve([]),
  linkProblemOf: () => null,
  rejoiningNames: () => [],
};
