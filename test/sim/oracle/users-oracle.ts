/**
 * Checks ACL changes against the replies that the cluster gave for them.
 *
 *  - No write takes effect after the log index at which its user was deleted, expired or disabled.
 *  - An acknowledged change takes effect exactly once, and a definitely failed change never does.
 *  - After a deletion is acknowledged, no node accepts the user for longer than the staleness bound. While all nodes
 *    are in contact with the leader, no node accepts the user at all.
 *
 * Each index is observed on the first node that applies it, since all nodes apply the same entries.
 */
import type { UsersChange } from "@ferrite/acl";

export type ChangeOutcome = "ok" | "failed" | "unknown";

/** A proposed change, identified by a unique tag. */
export interface ProposedChange {
  readonly tag: number;
  readonly kind: "set" | "delete";
  readonly startMs: number;
  endMs: number;
  outcome: ChangeOutcome | "open";
}

export interface AuthenticatingNode {
  readonly member: { readonly name: string };
  /** Ids of the users that the node accepts now. Empty if it rejects all credentials. */
  acceptedUsers(): readonly number[];
}

/** The current state of the cluster. */
export interface Moment {
  readonly nowMs: number;
  readonly nodes: readonly AuthenticatingNode[];
  /** The cluster is healthy and has been for long enough. */
  readonly allInContact: boolean;
}

const TAG = /~tag(\d+)/;

/** Returns a key pattern that marks a user with the tag of the proposal that changed it. */
export function tagRule(tag: number): string {
  return `~tag${tag}`;
}

export class UsersOracle {
  readonly problems: string[] = [];
  readonly changes: ProposedChange[] = [];
  readonly #boundMs: number;
  /** For each user, the indexes at which it lost or regained access, oldest first. */
  readonly #turns: Map<number, { readonly index: number; readonly allowed: boolean }[]> = new Map();
  readonly #tagsApplied: Map<number, number> = new Map();
  /** The time at which each user's deletion was acknowledged. */
  readonly #deletedAtMs: Map<number, number> = new Map();
  /** The users deleted at each log index, for the reply that names the index. */
  readonly #deletions: Map<number, number[]> = new Map();
  #lastChangeIndex = 0;
  #lastRevision = 0;

  constructor(boundMs: number) {
    this.#boundMs = boundMs;
  }

  /** Called when a node applies a change. */
  changed(change: UsersChange, index: number): void {
    if (index < this.#lastChangeIndex) return;
    // Two nodes may be at different points within one entry.
    if (index === this.#lastChangeIndex && change.revision <= this.#lastRevision) return;
    this.#lastChangeIndex = index;
    this.#lastRevision = change.revision;
    for (const { id } of change.removed) this.#turn(id, index, false);
    if (change.removed.length > 0) {
      this.#deletions.set(
        index,
        change.removed.map(({ id }) => id),
      );
    }
    for (const { after } of change.changed) {
      this.#turn(after.id, index, after.isEnabled);
      const tag = TAG.exec(after.describe())?.[1];
      if (tag !== undefined) this.#tagApplied(Number(tag), index);
    }
  }

  /** Called when a user's write takes effect at a log index. */
  wrote(userId: number, token: string, index: number): void {
    const turns = this.#turns.get(userId) ?? [];
    const turn = turns.findLast((candidate) => candidate.index < index);
    if (turn === undefined || turn.allowed) return;
    // An entry holds many writes, so the user may have been enabled earlier in the same entry.
    if (turns.some((candidate) => candidate.index === index && candidate.allowed)) return;
    this.problems.push(
      `acl: ${token} of user ${userId} took effect at ${index}, after its access ended at ${turn.index}`,
    );
  }

  /** Called when the deletion at this log index is acknowledged. */
  deleted(index: number, now: Moment): void {
    for (const id of this.#deletions.get(index) ?? []) this.#deletedAtMs.set(id, now.nowMs);
    this.check(now);
  }

  /** Checks that no node still accepts a user whose deletion was acknowledged. */
  check({ nodes, nowMs, allInContact }: Moment): void {
    for (const node of nodes) {
      for (const id of node.acceptedUsers()) {
        const sinceMs = nowMs - (this.#deletedAtMs.get(id) ?? Infinity);
        if (sinceMs > this.#boundMs || (allInContact && sinceMs >= 0)) {
          this.problems.push(
            `acl: ${node.member.name} accepts user ${id}, ${sinceMs} ms after its deletion was acknowledged`,
          );
        }
      }
    }
  }

  /** Checks at the end of a run that each reply matches what was applied. */
  finish(): readonly string[] {
    for (const { tag, kind, outcome } of this.changes) {
      if (kind !== "set") continue;
      const applied = this.#tagsApplied.has(tag);
      if (outcome === "ok" && !applied) this.problems.push(`acl: change ${tag} is lost`);
      if (outcome === "failed" && applied)
        this.problems.push(`acl: change ${tag} definitely failed but was applied`);
    }
    return this.problems;
  }

  #turn(id: number, index: number, allowed: boolean): void {
    const turns = this.#turns.get(id) ?? [];
    turns.push({ index, allowed });
    this.#turns.set(id, turns);
  }

  #tagApplied(tag: number, index: number): void {
    const before = this.#tagsApplied.get(tag);
    if (before !== undefined && before !== index) {
      this.problems.push(`acl: change ${tag} was applied at ${before} and again at ${index}`);
    }
    this.#tagsApplied.set(tag, index);
  }
}
