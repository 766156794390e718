/**
 * Election priorities. They only decide which node campaigns first and which node a leader transfers leadership to. Safety does not
 * depend on them, so nodes may temporarily disagree about them.
 */
import { fastFailoverDelayTicksMax } from "./election-clock.ts";
import type { RaftState } from "./state.ts";
import type { NodeId } from "./types.ts";

export const defaultPriority: number = 50;

/** For each voter with a higher priority, a node waits an extra election timeout divided by this. */
const RANK_DIVISOR = 4;
/** The extra election timeouts that a node with priority 0 waits. */
const LAST_RESORT_ELECTION_TIMEOUTS = 2;
/** The same wait during a fast failover: the early election after the failure detector has reported the leader unreachable. */
const LAST_RESORT_FAST_FAILOVER_TIMEOUTS = 0.5;

export function priorityOf(state: RaftState, id: NodeId): number {
  return state.priorities.get(id) ?? defaultPriority;
}

/**
 * The ticks that this node waits beyond its election timeout, so that higher-priority voters campaign first. The wait is finite, so
 * some node always campaigns eventually. It is shorter during fast failover.
 */
export function priorityDelayTicks(state: RaftState): number {
  const { configuration, id, clock, options } = state;
  const own = priorityOf(state, id);
  let rank = 0;
  for (const voter of configuration.voters) {
    if (priorityOf(state, voter) > own) {
      rank += 1;
    }
  }
  if (rank === 0) {
    return 0;
  }
  const { electionTimeoutTicks } = options;
  const perRank = clock.isExpedited
    ? fastFailoverDelayTicksMax
    : Math.ceil(electionTimeoutTicks / RANK_DIVISOR);
  const timeouts = clock.isExpedited
    ? LAST_RESORT_FAST_FAILOVER_TIMEOUTS
    : LAST_RESORT_ELECTION_TIMEOUTS;
  return rank * perRank + (own === 0 ? Math.ceil(timeouts * electionTimeoutTicks) : 0);
}
