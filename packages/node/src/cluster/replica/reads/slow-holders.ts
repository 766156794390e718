/**
 * Finds lease holders that keep delaying commits, so that one slow, distant or flapping node does not slow every write. A holder's
 * delay runs from when a quorum has stored an entry until the holder has stored it too, or has lost its lease.
 */
import type { Index, NodeId } from "@ferrite/raft";
import { ReplicaPart } from "../context/context.ts";

/** A holder is suspended when its slow commits outnumber its fast ones by this many. */
export const SLOW_COMMITS_MAX = 10;
/** It is also suspended for a second delay of this length within the window, however fast it was in between. */
export const STALL_MS_MIN = 150;
export const STALL_WINDOW_MS = 60_000;
/** A suspension lasts twice as long as the previous one, unless that ended more than the maximum ago. */
export const SUSPENSION_MS_MIN = 10_000;
export const SUSPENSION_MS_MAX = 320_000;

class HolderHistory {
  /** The entry that is timed now, or was timed last. Only one is timed at once. */
  timedIndex: Index = 0;
  /** Null while the holder has that entry. */
  waitingSinceMs: number | null = null;
  slowCommits = 0;
  stalledAtMs = -Infinity;
  suspendedUntilMs = -Infinity;
  suspensionMs = 0;
}

export class SlowHolders extends ReplicaPart {
  /** How many suspensions this node has imposed since its start. */
  suspensionCount = 0;
  readonly #histories = new Map<NodeId, HolderHistory>();

  isSuspended(id: NodeId): boolean {
    return this.replica.monotonicMs() < (this.#histories.get(id)?.suspendedUntilMs ?? -Infinity);
  }

  /** Times the holder's delay. The caller repeats this whenever a member may have stored more entries. */
  observe(id: NodeId): void {
    const { core } = this.replica;
    let history = this.#histories.get(id);
    if (history === undefined) this.#histories.set(id, (history = new HolderHistory()));
    const storedIndex = core.storedIndexOf(id);
    if (history.waitingSinceMs !== null) {
      if (storedIndex < history.timedIndex) return;
      this.endWait(id);
    }
    const quorumIndex = core.quorumStoredIndex();
    if (quorumIndex <= history.timedIndex) return;
    history.timedIndex = quorumIndex;
    if (storedIndex < quorumIndex) history.waitingSinceMs = this.replica.monotonicMs();
    else this.#record(id, history, 0);
  }

  /** Commits no longer wait for this holder. */
  endWait(id: NodeId): void {
    const history = this.#histories.get(id);
    if (history === undefined || history.waitingSinceMs === null) return;
    const delayMs = this.replica.monotonicMs() - history.waitingSinceMs;
    history.waitingSinceMs = null;
    this.#record(id, history, delayMs);
  }

  /** Delays are relative to one leader, so another leader starts without a history. */
  reset(): void {
    this.#histories.clear();
  }

  #record(id: NodeId, history: HolderHistory, delayMs: number): void {
    if (delayMs <= this.replica.limits.leaseDelayMsMax) {
      history.slowCommits = Math.max(0, history.slowCommits - 1);
      return;
    }
    const nowMs = this.replica.monotonicMs();
    if (nowMs < history.suspendedUntilMs) return;
    const isStall = delayMs >= STALL_MS_MIN;
    const isFlapping = isStall && nowMs - history.stalledAtMs < STALL_WINDOW_MS;
    if (isStall) history.stalledAtMs = nowMs;
    if (++history.slowCommits < SLOW_COMMITS_MAX && !isFlapping) return;
    const isRepeated = nowMs - history.suspendedUntilMs < SUSPENSION_MS_MAX;
    history.suspensionMs = isRepeated
      ? Math.min(2 * history.suspensionMs, SUSPENSION_MS_MAX)
      : SUSPENSION_MS_MIN;
    history.suspendedUntilMs = nowMs + history.suspensionMs;
    history.slowCommits = 0;
    this.suspensionCount++;
    this.replica.ports.events.leaseSuspended?.(id, history.suspensionMs);
  }
}
