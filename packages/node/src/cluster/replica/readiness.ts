/**
 * The checks that decide whether this node should receive clients. `/readyz` lists them all (`checks`) and PING fails if any of
 * them fails (`refusal`), so the two always agree.
 */
import type { Shortage } from "@ferrite/storage";
import { AWAITS_RAISE } from "../../engine/commands/error-texts.ts";
import type { ReplicaView } from "./replica-view.ts";

/** A node with more committed but unapplied entries is not ready. */
export const READY_APPLY_LAG_ENTRIES_MAX = 10_000;

const SHORTAGE_FAILURES: Readonly<Record<Shortage, string>> = {
  room: "no disk space for the next log segment",
  openFiles: "no open file is left for the next log segment (ulimit -n)",
};

/** The advice for a node that waits for a quorum of the members that have kept their disks. */
export const QUORUM_ADVICE: string =
  "Start the members that are down. If too few have kept their disks, run `ferrite recover " +
  "--from-survivor` on the member with the newest disk";

export interface ReadinessSource {
  readonly replica: Pick<
    ReplicaView,
    "leaderId" | "writeRefusal" | "commitIndex" | "appliedIndex" | "isCatchingUp" | "disk"
  >;
  /** The node is stopping: it finishes pending requests and accepts no new ones. */
  isDraining(): boolean;
  /** An operator has temporarily taken the node out of service. Defaults to false. */
  isDrained?(): boolean;
  /** See `MembersTable.awaitsRaise`. Defaults to false. */
  awaitsRaise?(): boolean;
  /** The keys were dropped to free memory for a received snapshot. Defaults to false. */
  lacksKeys?(): boolean;
  /** See `PeerNetwork.rejoiningNames`. Defaults to none. */
  rejoiningNames?(): readonly string[];
  /** The resource that the log lacks for its next segment. */
  shortage(): Shortage | null;
  /** Certificate problems, as sentences. The previous certificates stay in use, so the node remains ready. */
  certificateWarnings(): readonly string[];
  /** The error for all requests while the users are not loaded yet or may be stale, else null. */
  credentialsRefusal(): string | null;
  /** Requests wait instead of getting that error (`AccessState.credentialsDelay`). Defaults to false. */
  delaysRequests?(): boolean;
}

export interface Check {
  readonly name: string;
  /** The reason for the failure, or null if the check passes. */
  readonly failure: string | null;
  /** A problem that needs an operator's attention although the check passes. */
  readonly warning?: string;
}

export class Readiness {
  readonly #source: ReadinessSource;

  constructor(source: ReadinessSource) {
    this.#source = source;
  }

  /** The node is ready if none of these checks fails. */
  checks(): readonly Check[] {
    return [
      { name: "leader", failure: this.#withCause(this.#leaderFailure()) },
      { name: "applied", failure: this.#lagFailure() },
      { name: "loaded", failure: this.#loadFailure() },
      { name: "serving", failure: this.#endFailure() },
      ...this.#diskChecks(),
      { name: "users", failure: this.#usersFailure() },
      ...warningCheck("certificates", this.#source.certificateWarnings()),
    ];
  }

  /** The error reply for a health check, or null if the node is ready. */
  refusal(): string | null {
    return (
      this.#usersFailure() ??
      withCode("LOADING", this.#loadFailure() ?? this.#lagFailure()) ??
      withCode(
        "CLUSTERDOWN",
        this.#endFailure() ?? this.#leaderFailure() ?? this.#stallFailure(),
      ) ??
      withCode("NOSPACE", this.#spaceFailure())
    );
  }

  /** Whether the node has finished loading but rejects all requests because its ACL state may be stale. */
  isCutOff(): boolean {
    return this.#source.credentialsRefusal()?.startsWith("CLUSTERDOWN ") === true;
  }

  #usersFailure(): string | null {
    return this.#source.delaysRequests?.() === true ? null : this.#source.credentialsRefusal();
  }

  /** An election alone is not a failure, because writes wait for the next leader until they time out. */
  #leaderFailure(): string | null {
    const { replica } = this.#source;
    const isLost = replica.leaderId() === null && replica.writeRefusal() !== null;
    return isLost ? "no leader is known" : null;
  }

  #withCause(leaderFailure: string | null): string | null {
    if (leaderFailure === null) return null;
    const names = this.#source.rejoiningNames?.() ?? [];
    if (names.length === 0) return leaderFailure;
    return (
      `${leaderFailure}. These members have a new node ID, because their disk was lost, corrupt or an older ` +
      `copy, and cannot vote until a quorum adds them again: ${names.join(", ")}. ${QUORUM_ADVICE}`
    );
  }

  #lagFailure(): string | null {
    const { replica } = this.#source;
    const lag = replica.commitIndex() - replica.appliedIndex();
    if (lag <= READY_APPLY_LAG_ENTRIES_MAX) return null;
    return `${lag} entries behind, at most ${READY_APPLY_LAG_ENTRIES_MAX}`;
  }

  #loadFailure(): string | null {
    if (this.#source.lacksKeys?.() === true) return "a snapshot from the leader is being loaded";
    if (this.#source.replica.isCatchingUp())
      return "the entries committed before the start are not all applied yet";
    return this.#source.awaitsRaise?.() === true ? AWAITS_RAISE : null;
  }

  #endFailure(): string | null {
    if (this.#source.isDraining()) return "the node is being stopped";
    return this.#source.isDrained?.() === true ? "an operator has drained the node" : null;
  }

  #diskChecks(): readonly Check[] {
    const failure = this.#stallFailure() ?? this.#spaceFailure();
    const { missingUpTo } = this.#source.replica.disk();
    if (failure !== null || missingUpTo === null) return [{ name: "disk", failure }];
    return warningCheck("disk", [
      "the log was corrupt: the missing entries are being fetched from the other nodes, and " +
        "this node cannot be the leader until it has them",
    ]);
  }

  #stallFailure(): string | null {
    const { stalledMs } = this.#source.replica.disk();
    if (stalledMs === null) return null;
    return `the disk has been stalled for ${Math.round(stalledMs)} ms`;
  }

  #spaceFailure(): string | null {
    const shortage = this.#source.shortage();
    return shortage === null ? null : SHORTAGE_FAILURES[shortage];
  }
}

function withCode(code: string, failure: string | null): string | null {
  return failure === null ? null : `${code} ${failure}`;
}

function warningCheck(name: string, warnings: readonly string[]): readonly Check[] {
  if (warnings.length === 0) return [{ name, failure: null }];
  return warnings.map((warning) => ({ name, failure: null, warning }));
}
