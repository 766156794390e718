/** The three lists of the replicated membership: members, join requests and removed nodes. */
import type { NodeId } from "@ferrite/raft";
import { JOINERS_MAX, JOINER_KEPT_MS, REMOVED_MEMBERS_MAX } from "./limits.ts";
import type { MemberRecord } from "./member-record.ts";
import type { Joiner, MembersSnapshot, MemberEntry } from "./member-schema.ts";

export class MemberLists {
  readonly #seats: Map<NodeId, MemberEntry> = new Map();
  readonly #joiners: Map<NodeId, Joiner> = new Map();
  /** Oldest first, with names for display. */
  readonly #removed: Map<NodeId, string> = new Map();

  get(id: NodeId): MemberEntry | undefined {
    return this.#seats.get(id);
  }

  get size(): number {
    return this.#seats.size;
  }

  /** Initial members first, then in the order of joining, with ties broken by name. */
  all(): MemberEntry[] {
    return [...this.#seats.values()].sort(
      (left, right) => left.since - right.since || (left.record.name < right.record.name ? -1 : 1),
    );
  }

  /** The newest node with this name. */
  named(name: string): MemberEntry | undefined {
    return this.all().findLast(({ record }) => record.name === name);
  }

  put(seat: MemberEntry): void {
    this.#seats.set(seat.record.id, seat);
  }

  /** Updates a member's record, except for its ID and name. */
  amend(id: NodeId, facts: Partial<Omit<MemberRecord, "id" | "name">>): void {
    const seat = this.#seats.get(id);
    if (seat !== undefined) this.put({ ...seat, record: { ...seat.record, ...facts } });
  }

  markLeaving(id: NodeId): void {
    const seat = this.#seats.get(id);
    if (seat !== undefined) this.put({ ...seat, isLeaving: true });
  }

  /** Removes the node permanently. Returns the IDs that drop out of the list of removed nodes. */
  remove(id: NodeId): NodeId[] {
    const seat = this.#seats.get(id);
    this.#seats.delete(id);
    this.#removed.set(id, seat?.record.name ?? id);
    const forgotten: NodeId[] = [];
    for (const oldest of this.#removed.keys()) {
      if (this.#removed.size <= REMOVED_MEMBERS_MAX) break;
      this.#removed.delete(oldest);
      forgotten.push(oldest);
    }
    return forgotten;
  }

  isRemoved(id: NodeId): boolean {
    return this.#removed.has(id);
  }

  removedIds(): NodeId[] {
    return [...this.#removed.keys()];
  }

  // ---- Join requests ----

  joiner(id: NodeId): Joiner | undefined {
    return this.#joiners.get(id);
  }

  /** In the order of arrival. */
  joiners(): Joiner[] {
    return [...this.#joiners.values()];
  }

  /**
   * Adds a join request, after dropping expired ones. Returns an error if the name is taken or the list is full, or
   * else null.
   */
  ask(joiner: Joiner): string | null {
    const { id, name } = joiner.record;
    for (const [other, { record, sinceMs }] of this.#joiners) {
      const isOld = joiner.sinceMs - sinceMs >= JOINER_KEPT_MS;
      if (isOld || other === id) this.#joiners.delete(other);
      else if (record.name === name) {
        return `ERR another new node of the name ${name} (${other}) asks to join already`;
      }
    }
    if (this.#joiners.size >= JOINERS_MAX) {
      return `ERR ${JOINERS_MAX} nodes ask to join already; try again later`;
    }
    this.#joiners.set(id, joiner);
    return null;
  }

  /** Removes the request of a node that has joined or was refused. */
  answered(id: NodeId): void {
    this.#joiners.delete(id);
  }

  // ---- Snapshots --------------------------------------------------------------------------------------------

  record(): Pick<MembersSnapshot, "seats" | "joiners" | "removed"> {
    return { seats: this.all(), joiners: this.joiners(), removed: [...this.#removed] };
  }

  restore(from: Pick<MembersSnapshot, "seats" | "joiners" | "removed">): void {
    this.#seats.clear();
    this.#joiners.clear();
    this.#removed.clear();
    for (const seat of from.seats) this.put(seat);
    for (const joiner of from.joiners) this.#joiners.set(joiner.record.id, joiner);
    for (const [id, name] of from.removed) this.#removed.set(id, name);
  }
}
