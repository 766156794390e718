/** Executes the membership driver's steps on the leader. Each step starts only after the previous one is applied. */
import {
  encodeConfiguration,
  EntryKind,
  type Index,
  type NodeId,
  type RaftCoreApi,
  type Term,
} from "@ferrite/raft";
import { BatchKind } from "../../../engine/state-machine/batch.ts";
import {
  encodeInternalWrite,
  InternalWrite,
} from "../../../engine/state-machine/internal-writes.ts";
import type { DriverStep } from "../../../engine/membership/driver-view.ts";
import { MemberDriver } from "../../../engine/membership/member-driver.ts";
import {
  memberWriteText,
  type LeaderMemberWrite,
} from "../../../engine/membership/member-writes.ts";
import type { MembersTable } from "../../../engine/membership/members-table.ts";

/** The interval at which the leader polls the driver. */
const LOOK_MS = 50;
import { LEVEL_0_4 } from "../../../engine/feature-level.ts";

export interface LeaderHandlerPorts {
  readonly core: RaftCoreApi;
  readonly electionTimeoutMs: number;
  /** The feature level this node supports, and the version that it runs. */
  readonly supportedLevel: number;
  readonly version: string;
  readonly newSecret?: (() => string) | undefined;
  table(): MembersTable;
  appliedIndex(): Index;
  monotonicMs(): number;
  /** The cluster's time, Unix ms. */
  timeMs(): number;
  connected(peer: NodeId): boolean;
  featureLevelOf(peer: NodeId): number | null;
  /** Appends a leader entry. Returns its index, or null if it cannot be appended now. */
  append(kind: typeof BatchKind.Raise | typeof BatchKind.Leader, record: Buffer): Index | null;
}

export class LeaderHandler {
  readonly #ports: LeaderHandlerPorts;
  readonly #driver: MemberDriver = new MemberDriver();
  #term: Term = 0;
  /** The next step depends on this entry, and waits until it is applied. */
  #awaited: Index = 0;
  #nextLookMs = 0;

  constructor(ports: LeaderHandlerPorts) {
    this.#ports = ports;
  }

  /** Leader only, once a tick. */
  tick(): void {
    const { core } = this.#ports;
    const nowMs = this.#ports.monotonicMs();
    if (core.term() !== this.#term) this.#beginTerm();
    if (nowMs < this.#nextLookMs || this.#ports.appliedIndex() < this.#awaited) return;
    this.#nextLookMs = nowMs + LOOK_MS;
    const step = this.#driver.next({
      members: this.#ports.table(),
      status: core.status(),
      monotonicMs: nowMs,
      timeMs: this.#ports.timeMs(),
      electionTimeoutMs: this.#ports.electionTimeoutMs,
      supportedLevel: this.#ports.supportedLevel,
      connected: (id) => this.#ports.connected(id),
      levelOf: (id) => this.#ports.featureLevelOf(id),
    });
    if (step !== null) this.#take(step);
  }

  /** Appends a write that is not one of the driver's steps. Returns false if it cannot be appended now. */
  write(write: LeaderMemberWrite): boolean {
    if (this.#ports.core.role() !== "leader") return false;
    const record = encodeInternalWrite(InternalWrite.LeadMembers, [memberWriteText(write)]);
    return this.#ports.append(BatchKind.Leader, record) !== null;
  }

  /** A new leader first applies its whole log, up to the first entry of its term, to see all steps of earlier leaders. */
  #beginTerm(): void {
    this.#term = this.#ports.core.term();
    this.#awaited = this.#ports.core.lastIndex();
    this.#driver.forget();
  }

  #take(step: DriverStep): void {
    const { core } = this.#ports;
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
        const { version, newSecret } = this.#ports;
        const nameKey = step.level >= LEVEL_0_4 && newSecret !== undefined ? [newSecret()] : [];
        this.#append(BatchKind.Raise, InternalWrite.RaiseLevel, [
          String(step.level),
          version,
          ...nameKey,
        ]);
        return;
      }
      default:
        this.#append(BatchKind.Leader, InternalWrite.LeadMembers, [memberWriteText(step.write)]);
    }
  }

  #append(
    kind: typeof BatchKind.Raise | typeof BatchKind.Leader,
    name: InternalWrite,
    words: readonly string[],
  ): void {
    this.#await(this.#ports.append(kind, encodeInternalWrite(name, words)));
  }

  #await(index: Index | null): void {
    if (index !== null) this.#awaited = index;
  }
}
