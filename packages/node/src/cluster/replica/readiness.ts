/**
 * Whether this node should get clients: a list of checks, each with its own reason when it fails. `/readyz` prints the list,
 * PING answers with what fails: both say the same at every moment.
 */
import type { Shortage } from "@ferrite/storage";
import type { ReplicaView } from "../../engine/commands/views/replica-view.ts";

/** Entries agreed and not yet applied beyond which a node is too far behind to serve. */
export const READY_APPLY_LAG_ENTRIES_MAX = 10_000;

const SHORTAGE_FAILURES: Readonly<Record<Shortage, string>> = {
  room: "no disk space for the next log segment",
  openFiles: "no open file is left for the next log segment (ulimit -n)",
};

export interface ReadinessSource {
  readonly replica: Pick<
    ReplicaView,
    "leaderId" | "writeRefusal" | "commitIndex" | "appliedIndex" | "isCatchingUp" | "disk"
  >;
  /** The node is being stopped: it answers what it has and takes nothing new. */
  isDraining(): boolean;
  /** An operator has taken it out of service for a while. Left out: nobody can. */
  isDrained?(): boolean;
  /**
   * The cluster is new, and its members are about to agree on what they all know: until then it refuses commands of later
   * versions. Left out: it has.
   */
  isForming?(): boolean;
  /** Its keys have made room for those of a received snapshot. Left out: they never do. */
  lacksKeys?(): boolean;
  /** What the log lacks for its next segment. */
  shortage(): Shortage | null;
  /** What is wrong with certificates: those from before serve, and the node is ready. Sentences. */
  certificateWarnings(): readonly string[];
  /** Why nobody may do anything here, or null: the first users are not known yet, or they may have changed elsewhere. */
  credentialsRefusal(): string | null;
  /** Requests wait instead of getting that refusal (`AccessState.credentialsDelay`). Left out: they never do. */
  delaysRequests?(): boolean;
}

export interface Check {
  readonly name: string;
  /** Null when it passes, else why not. */
  readonly failure: string | null;
  /** What somebody should look at, though the check passes. */
  readonly warning?: string;
}

export class Readiness {
  readonly #source: ReadinessSource;

  constructor(source: ReadinessSource) {
    this.#source = source;
  }

  /** Every check; the node is ready when none fails. */
  checks(): readonly Check[] {
    return [
      { name: "leader", failure: this.#leaderFailure() },
      { name: "applied", failure: this.#lagFailure() },
      { name: "loaded", failure: this.#loadFailure() },
      { name: "serving", failure: this.#endFailure() },
      ...this.#diskChecks(),
      { name: "users", failure: this.#usersFailure() },
      ...warningCheck("certificates", this.#source.certificateWarnings()),
    ];
  }

  /** What a client is answered that asks whether the node serves, or null: it is ready. */
  refusal(): string | null {
    return (
      this.#usersFailure() ??
      withCode("LOADING", this.#loadFailure() ?? this.#lagFailure()) ??
      withCode(
        "CLUSTERDOWN",
        this.#endFailure() ?? this.#leaderFailure() ?? this.#stallFailure(),
      ) ??
      withCode("NOSPACE", this.#roomFailure())
    );
  }

  /** It has served, and honours nobody now: it can not know what the others have agreed on since. */
  isCutOff(): boolean {
    return this.#source.credentialsRefusal()?.startsWith("CLUSTERDOWN ") === true;
  }

  #usersFailure(): string | null {
    return this.#source.delaysRequests?.() === true ? null : this.#source.credentialsRefusal();
  }

  /** An election is no reason: writes wait for the next leader, until that takes too long. */
  #leaderFailure(): string | null {
    const { replica } = this.#source;
    const isLost = replica.leaderId() === null && replica.writeRefusal() !== null;
    return isLost ? "no leader is known" : null;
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
    return this.#source.isForming?.() === true ? "the members are forming a cluster" : null;
  }

  #endFailure(): string | null {
    if (this.#source.isDraining()) return "the node is being stopped";
    return this.#source.isDrained?.() === true ? "an operator has drained the node" : null;
  }

  #diskChecks(): readonly Check[] {
    const failure = this.#stallFailure() ?? this.#roomFailure();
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

  #roomFailure(): string | null {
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
