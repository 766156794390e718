/** What a node says of itself and of the machine it runs on, for people who look for what is wrong. */

/**
 * good     looked at, nothing is wrong
 * warning  will hurt, or does so a little
 * error    hurts
 * manual   only a person can look at it
 * unknown  could not be looked at
 */
export type CheckState = "good" | "warning" | "error" | "manual" | "unknown";

/** One thing that was looked at. Texts are for people and hold no secrets. */
export interface CheckResult {
  /** What was looked at: a short name that stays the same, such as `disk-latency`. */
  readonly check: string;
  readonly state: CheckState;
  /** What was seen; of `unknown` why nothing could be, of `manual` what to look at. */
  readonly symptom: string;
  /** Why that is so, or what comes of it; null when there is nothing to explain. */
  readonly cause: string | null;
  /** What to type; null when there is nothing to do. */
  readonly command: string | null;
}

/** health: does it work? security: is it closed to those who have no business here? */
export type CheckupScope = "health" | "security";

export interface CheckupView {
  /** Takes some seconds where a disk or a name server is slow. Never rejects. */
  look(scope: CheckupScope): Promise<readonly CheckResult[]>;
}

/** Of a server that stands on no node of its own. */
export const CHECKUP_OFF: CheckupView = { look: () => Promise.resolve([]) };
