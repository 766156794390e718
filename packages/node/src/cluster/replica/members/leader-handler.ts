/** Executes the membership driver's steps on the leader. Each step starts only after the previous one is applied. */
import { encodeConfiguration, EntryKind, type Index, type Term } from "@ferrite/raft";
import {
  BatchKind,
  NODE_ACTOR_ID,
  NO_ORIGIN,
  BatchBuilder,
} from "../../../engine/state-machine/batch.ts";
import {
  encodeInternalWrite,
  InternalWrite,
} from "../../../engine/state-machine/internal-writes.ts";
import { MemberDriver, type DriverStep } from "../../../engine/membership/member-driver.ts";
import {
  memberWriteText,
  type LeaderMemberWrite,
} from "../../../engine/membership/member-writes.ts";

/** The interval at which the leader polls the driver. */
const LOOK_MS = 50;
import { ReplicaPart } from "../context/context.ts";
import { FERRITE_VERSION } from "../../../engine/commands/ferrite-version.ts";

export class MembershipLeader extends ReplicaPart {
  readonly #driver: MemberDriver = new MemberDriver();
  #term: Term = 0;
  /** The next step depends on this entry, and waits until it is applied. */
  #awaited: Index = 0;
  #nextLookMs = 0;

  /** Leader only, at every tick while the node can append. */
  lead(): void {
    const { core } = this.replica;
    const nowMs = this.replica.monotonicMs();
    if (core.term() !== this.#term) this.#beginTerm();
    if (nowMs < this.#nextLookMs || this.replica.appliedIndex() < this.#awaited) return;
    this.#nextLookMs = nowMs + LOOK_MS;
    const step = this.#driver.next({
      members: this.replica.machine.members,
      status: core.status(),
      monotonicMs: nowMs,
      timeMs: this.replica.clock.nowMs(),
      electionTimeoutMs: this.replica.limits.electionTimeoutMs,
      supportedLevel: this.replica.machine.supportedLevel,
      connected: (id) => this.replica.connected(id),
      levelOf: (id) => this.replica.ports.featureLevelOf(id),
    });
    if (step !== null) this.#take(step);
  }

  /** Appends a write that is not one of the driver's steps. Returns false if it cannot be appended now. */
  protected write(write: LeaderMemberWrite): boolean {
    return this.replica.leads() && this.#appendWrite(write) !== null;
  }

  /** A new leader first applies its whole log, up to the first entry of its term, to see all steps of earlier leaders. */
  #beginTerm(): void {
    this.#term = this.replica.core.term();
    this.#awaited = this.replica.core.lastIndex();
    this.#driver.forget();
  }

  #take(step: DriverStep): void {
    const { core } = this.replica;
    switch (step.step) {
      case "handOver":
        core.transferLeadership();
        return;
      case "configure": {
        // The core refuses this while another configuration is uncommitted. The driver then repeats the step.
        const bytes = encodeConfiguration(step.configuration);
        const result = core.propose(bytes, EntryKind.Configuration);
        this.#await(result.accepted ? result.index : null);
        return;
      }
      case "raise": {
        const { newSecret } = this.replica.ports;
        const nameKey = newSecret === undefined ? [] : [newSecret()];
        const words = [String(step.level), FERRITE_VERSION, ...nameKey];
        this.#await(this.#append(BatchKind.Raise, InternalWrite.RaiseLevel, words));
        return;
      }
      default:
        this.#await(this.#appendWrite(step.write));
    }
  }

  #appendWrite(write: LeaderMemberWrite): Index | null {
    return this.#append(BatchKind.Leader, InternalWrite.LeadMembers, [memberWriteText(write)]);
  }

  /** Appends an entry with one record. Returns its index, or null if it cannot be appended now. */
  #append(kind: BatchKind, name: InternalWrite, words: readonly string[]): Index | null {
    const record = encodeInternalWrite(name, words);
    const builder = new BatchBuilder(kind);
    builder.add(record, 0, record.length, NODE_ACTOR_ID);
    return this.replica.append(builder.seal(NO_ORIGIN));
  }

  #await(index: Index | null): void {
    if (index !== null) this.#awaited = index;
  }
}
