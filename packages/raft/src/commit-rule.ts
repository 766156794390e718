/**
 * Decides whether a leader may commit an entry that a quorum has stored. The rule is replaceable so that tests can break it and check
 * that the violation is detected (testing.ts). Production code never replaces it.
 */
import type { RaftLog } from "./log.ts";
import type { Index, Term } from "./types.ts";

export const commitRule: { allows: (log: RaftLog, index: Index, term: Term) => boolean } = {
  /** Only entries of the leader's own term are committed by counting (paper, section 5.4.2, figure 8). */
  allows: (log, index, term) => log.matches(index, term),
};
