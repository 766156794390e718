/**
 * Compares the states of all members at one log position.
 *
 *   leader ── "check" ──▶ log ──▶ apply, on every node: hashes the state at that index, in slices
 *   every node ── "report", its hash ──▶ log ──▶ apply, on every node: the same reports, in the same order
 *
 * The check and the reports are log entries that do not change the replicated state. Every node sees the same reports and computes the
 * verdict itself, without trusting the leader or depending on message delivery. A node whose hash differs from the majority's reports that
 * and stops. After a restart it fetches the state from the others (cluster/disk-repair/distrust.ts).
 */
import type { Index, NodeId } from "@ferrite/raft";
import { createHash } from "node:crypto";
import { beginStateHash, type KeyspaceHashWalk } from "@ferrite/storage";
import {
  encodeInternalWrite,
  InternalWrite,
} from "../../../engine/state-machine/internal-writes.ts";
import {
  BUSY,
  compareStates,
  type StateVoters,
  type StateReport,
  type StateVerdict,
} from "./state-verdict.ts";
import { ReplicaPart, type ReplicaContext } from "../context/context.ts";
import { ReplicaError } from "../../../engine/state-machine/errors.ts";
import type { ReplicatedMembers } from "../members/replicated-members.ts";

/** A member that has not reported within this time counts as missing. */
export const STATE_REPORT_TIMEOUT_MS = 60_000;
/** A node that suspects its own state requests at most one check per interval. */
export const DOUBT_INTERVAL_MS = 60_000;
/** The time spent on hashing before yielding to the event loop. */
export const STATE_SLICE_MS = 1;
const SLICE_SLOTS = 64;
const SLICE_BYTES: number = 16 * 1024;
/** The kind of the replicated alarm for a member whose state has diverged. */
export const STATE_ALARM = "state";

interface ChecksContext extends ReplicaContext {
  readonly members: Pick<ReplicatedMembers, "alarm">;
}

interface OpenCheck {
  readonly id: string;
  readonly index: Index;
  readonly reports: Map<NodeId, StateReport>;
  readonly endsAtMs: number;
  isReported: boolean;
}

export class StateChecks extends ReplicaPart<ChecksContext> {
  readonly #onVerdict: (verdict: StateVerdict) => void;
  /** 0 disables automatic checks. */
  readonly #intervalMs: number;
  #nextAtMs: number;
  #open: OpenCheck | null = null;
  /** The verdict of the latest check, which may be in progress; null before the first. */
  verdict: StateVerdict | null = null;
  /** The running hash of the keyspace, and the hash of the rest of the state. */
  #walk: { readonly hash: KeyspaceHashWalk; readonly rest: string } | null = null;
  readonly #waiting = new Map<string, (verdict: StateVerdict | string) => void>();
  /** Alarm changes from the newest verdict that are not written yet. Null clears an alarm. */
  readonly #alarms = new Map<NodeId, string | null>();
  #hasDiverged = false;
  /** The last entry that this node may have applied differently from the others, or null. */
  #doubtedIndex: Index | null = null;
  #doubtsAgainAtMs = -Infinity;

  /** `onVerdict` is called when a check has finished. */
  constructor(replica: ChecksContext, onVerdict: (verdict: StateVerdict) => void) {
    super(replica);
    this.#onVerdict = onVerdict;
    this.#intervalMs = replica.limits.stateCheckIntervalMs;
    this.#nextAtMs = replica.monotonicMs() + this.#intervalMs;
  }

  /** A slice waits to be hashed. */
  get isRunnable(): boolean {
    return this.#walk !== null;
  }

  /** Starts a check. `done` receives the verdict when all members have reported or at the timeout, or an error text. */
  check(done: (verdict: StateVerdict | string) => void): void {
    const id = this.#newId();
    this.#waiting.set(id, done);
    this.replica.propose(encodeInternalWrite(InternalWrite.CheckState, [id]), (outcome) => {
      if (!outcome.ok) this.#complete(id, outcome.errorText);
    });
  }

  /** This node's state may have diverged. It requests checks, even as a follower, until one finds its state equal. */
  doubt(): void {
    this.#doubtedIndex = this.replica.machine.appliedIndex + 1;
  }

  tick(): void {
    const nowMs = this.replica.monotonicMs();
    this.#writeAlarms();
    const open = this.#open;
    if (open !== null && !open.isReported && nowMs >= open.endsAtMs) this.#notify(open);
    if (this.#intervalMs === 0) return;
    if (this.#doubtedIndex !== null) this.#askInDoubt(nowMs);
    if (nowMs < this.#nextAtMs) return;
    this.#nextAtMs = nowMs + this.#intervalMs;
    if (this.replica.leads()) this.check(() => undefined);
  }

  /** Called from apply for a check, or for a report from `origin`. */
  applied(words: readonly string[], origin: NodeId, index: Index): void {
    const [name, id = "", report = ""] = words;
    if (name === InternalWrite.CheckState) this.#begin(id, index);
    else if (this.#open?.id === id) this.#reported(this.#open, origin, report);
  }

  /** Hashes for about `STATE_SLICE_MS`. */
  work(): void {
    const walk = this.#walk;
    if (walk === null) return;
    const endsAtMs = this.replica.monotonicMs() + STATE_SLICE_MS;
    do {
      if (walk.hash.step({ slots: SLICE_SLOTS, bytes: SLICE_BYTES })) {
        this.#walk = null;
        this.#report(digestOf(walk.hash.hex(), walk.rest));
        return;
      }
    } while (this.replica.monotonicMs() < endsAtMs);
  }

  /** Aborts the hash because the state is being replaced or a snapshot needs the keyspace. A check can simply be repeated. */
  giveUp(): void {
    if (this.#walk === null) return;
    this.#walk.hash.cancel();
    this.#walk = null;
    this.#report(BUSY);
  }

  #askInDoubt(nowMs: number): void {
    const isOneOpen = this.#open?.isReported === false;
    if (isOneOpen || nowMs < this.#doubtsAgainAtMs || !this.replica.service.isCaughtUp) return;
    this.#doubtsAgainAtMs = nowMs + DOUBT_INTERVAL_MS;
    this.check(() => undefined);
  }

  #newId(): string {
    return Math.floor(this.replica.ports.random() * 2 ** 52).toString(36);
  }

  #begin(id: string, index: Index): void {
    const nowMs = this.replica.monotonicMs();
    if (this.#open !== null && !this.#open.isReported) this.#notify(this.#open);
    if (this.#walk !== null) {
      this.#walk.hash.cancel();
      this.#walk = null;
    }
    this.#nextAtMs = nowMs + this.#intervalMs;
    this.#open = null;
    if (!this.replica.service.isCaughtUp) {
      // The log is being replayed. Its checks have finished, and this node's reports in it describe an earlier process.
      this.#complete(
        id,
        "LOADING this node has not yet applied all entries that were committed before it " +
          "started",
      );
      return;
    }
    const endsAtMs = nowMs + STATE_REPORT_TIMEOUT_MS;
    this.#open = { id, index, reports: new Map(), endsAtMs, isReported: false };
    const state = this.replica.machine;
    if (state.keyspace.isWalked) this.#report(BUSY);
    else this.#walk = { hash: beginStateHash(state.keyspace), rest: state.metadataHash() };
  }

  #report(report: StateReport): void {
    const { id } = this.#open!;
    const bytes = encodeInternalWrite(InternalWrite.ReportState, [id, report]);
    // If the submission fails, the verdict shows this node's report as missing.
    this.replica.propose(bytes, () => undefined);
  }

  #reported(open: OpenCheck, origin: NodeId, report: StateReport): void {
    open.reports.set(origin, report);
    const verdict = compareStates(
      { checkId: open.id, index: open.index },
      open.reports,
      votersOf(this.replica),
    );
    this.verdict = verdict;
    for (const { id, state } of verdict.members) this.#noteAlarm(id, state, open.index);
    if (verdict.members.every((member) => member.report !== null)) this.#notify(open);
    const own = verdict.members.find(({ id }) => id === this.replica.nodeId);
    if (own?.state === "different") this.#diverge(open.index);
    if (own?.state === "equal" && open.index > (this.#doubtedIndex ?? 0)) this.#doubtedIndex = null;
  }

  #noteAlarm(id: NodeId, state: string, index: Index): void {
    if (state === "different") {
      this.#alarms.set(id, `its state at log position ${index} diverged from the majority`);
    } else if (state === "equal") {
      this.#alarms.set(id, null);
    }
  }

  /** Only the leader writes alarms. If the leader itself has diverged, its successor does. */
  #writeAlarms(): void {
    if (this.#alarms.size === 0 || !this.replica.leads()) return;
    const known = this.replica.machine.members.alarms();
    for (const [nodeId, text] of this.#alarms) {
      const isRaised = known.some((alarm) => alarm.kind === STATE_ALARM && alarm.nodeId === nodeId);
      const isChange = (text !== null) !== isRaised;
      if (!isChange || this.replica.members.alarm({ kind: STATE_ALARM, nodeId, text }))
        this.#alarms.delete(nodeId);
    }
  }

  #notify(open: OpenCheck): void {
    open.isReported = true;
    const check = { checkId: open.id, index: open.index };
    const verdict = compareStates(check, open.reports, votersOf(this.replica));
    this.verdict = verdict;
    this.#onVerdict(verdict);
    this.#complete(open.id, verdict);
  }

  #complete(id: string, result: StateVerdict | string): void {
    this.#waiting.get(id)?.(result);
    this.#waiting.delete(id);
  }

  #diverge(index: Index): void {
    if (this.#hasDiverged) return;
    this.#hasDiverged = true;
    const text =
      `the state of this node at log position ${index} diverged from the majority of the ` +
      "voters. The node stops serving clients; at the next start it fetches the state from the " +
      "other nodes";
    // Deferred, because the replica must not stop in the middle of apply.
    this.replica.defer(() => this.replica.fail(new ReplicaError("STATE_DIVERGED", text)));
  }
}

/** Uses the applied configuration, so that every node counts the same voters. */
function votersOf({ machine }: ReplicaContext): StateVoters {
  const { voters, votersOutgoing, learners, learnersNext } = machine.configuration;
  return { voters, others: [...votersOutgoing, ...learners, ...learnersNext] };
}

function digestOf(keyspaceHash: string, rest: string): string {
  return createHash("sha256").update(keyspaceHash).update(rest).digest("hex").slice(0, 32);
}
