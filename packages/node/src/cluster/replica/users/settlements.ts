/**
 * The leader's part in settling an ACL change: it determines whether every member in contact with it has applied an index. "The users" in
 * ../DESIGN.md has the safety argument.
 *
 *   for every member but the origin:  reported the index as applied?  ─ yes ─▶ done
 *                                      └ no ▶ active within the election timeout? ─ yes ─▶ pending: asked again
 *                                                                                 └ no ──▶ missing
 *   none pending, none missing ─▶ settled
 *   none pending, some missing ─▶ a quorum confirms that this node leads; still none pending ─▶ settled
 */
import type { Index, NodeId } from "@ferrite/raft";
import { ASK_AGAIN_MS } from "./settle-waiters.ts";
import { ReplicaPart, type ReplicaContext } from "../context/context.ts";

/** The limit on open queries. Further ones are dropped, and their origins retry. */
export const SETTLEMENTS_MAX = 1000;
/** Older queries are dropped. Their origins have given up or will retry. */
const KEPT_MS = 60_000;

interface Settlement {
  readonly from: NodeId;
  readonly requestId: number;
  readonly index: Index;
  readonly sinceMs: number;
  /** A quorum is being asked to confirm this node's leadership. */
  confirming: boolean;
}

type SettlementsContext = Pick<
  ReplicaContext,
  "core" | "monotonicMs" | "appliedIndex" | "confirmRead" | "send"
>;

export class Settlements extends ReplicaPart<SettlementsContext> {
  /** Replies to the query's origin, which may be this node. */
  readonly #reply: (to: NodeId, requestId: number) => void;
  readonly #settlements: Map<string, Settlement> = new Map();
  /**
   * For each member, the index that it has applied or has promised to apply before it accepts credentials. This stays true even across
   * restarts, because a member never serves with less than it has applied before.
   */
  readonly #applied: Map<NodeId, Index> = new Map();
  readonly #asked: Map<NodeId, { readonly index: Index; readonly atMs: number }> = new Map();

  constructor(replica: SettlementsContext, reply: (to: NodeId, requestId: number) => void) {
    super(replica);
    this.#reply = reply;
  }

  /** Registers a query from a node, possibly this one, that has applied `index`. `work` replies once the index is settled. */
  add(from: NodeId, query: { readonly requestId: number; readonly index: Index }): void {
    if (this.replica.core.role() !== "leader") return;
    const key = `${from} ${query.requestId}`;
    if (this.#settlements.has(key) || this.#settlements.size >= SETTLEMENTS_MAX) return;
    this.#settlements.set(key, {
      from,
      requestId: query.requestId,
      index: query.index,
      sinceMs: this.replica.monotonicMs(),
      confirming: false,
    });
    this.replica.core.pushCommit();
  }

  get isIdle(): boolean {
    return this.#settlements.size === 0;
  }

  /** Records a member's report. */
  applied(from: NodeId, index: Index): void {
    this.#applied.set(from, Math.max(this.#applied.get(from) ?? 0, index));
    this.#asked.delete(from);
  }

  /** Drops all queries. Their origins ask the next leader. */
  leaderChanged(): void {
    this.#settlements.clear();
    this.#asked.clear();
    this.#applied.clear();
  }

  /** Called in every pass of the replica's loop. Queries the members and replies for settled indexes. */
  work(): void {
    if (this.#settlements.size === 0) return;
    const nowMs = this.replica.monotonicMs();
    const { progress, role } = this.replica.core.status();
    if (role !== "leader") return;
    for (const member of progress.keys()) this.#ask(member, nowMs);
    for (const [key, settlement] of this.#settlements) {
      if (nowMs - settlement.sinceMs >= KEPT_MS) {
        this.#settlements.delete(key);
        continue;
      }
      if (this.replica.appliedIndex() < settlement.index) continue;
      const missing = [...progress].filter(
        ([member]) => member !== settlement.from && this.#appliedBy(member) < settlement.index,
      );
      if (missing.some(([, { active }]) => active)) continue;
      if (missing.length === 0) this.#answer(key, settlement);
      else this.#confirm(key, settlement);
    }
  }

  /** Missing members may be ignored only by a confirmed leader, and only if they are still inactive after the confirmation. */
  #confirm(key: string, settlement: Settlement): void {
    if (settlement.confirming) return;
    settlement.confirming = true;
    this.replica.confirmRead((errorText) => {
      settlement.confirming = false;
      if (errorText !== null || this.#settlements.get(key) !== settlement) return;
      const { progress, role } = this.replica.core.status();
      const waitedFor = [...progress].some(
        ([member, { active }]) =>
          active && member !== settlement.from && this.#appliedBy(member) < settlement.index,
      );
      if (role === "leader" && !waitedFor) this.#answer(key, settlement);
    });
  }

  #answer(key: string, settlement: Settlement): void {
    this.#settlements.delete(key);
    this.#reply(settlement.from, settlement.requestId);
  }

  /** Asks a member for the lowest awaited index, with one request at a time. */
  #ask(member: NodeId, nowMs: number): void {
    let wanted = Infinity;
    for (const { from, index } of this.#settlements.values()) {
      if (from !== member && index > this.#appliedBy(member)) wanted = Math.min(wanted, index);
    }
    if (wanted === Infinity) return;
    const asked = this.#asked.get(member);
    if (asked?.index === wanted && nowMs - asked.atMs < ASK_AGAIN_MS) return;
    this.#asked.set(member, { index: wanted, atMs: nowMs });
    this.replica.send(member, { kind: "appliedQuery", index: wanted });
  }

  #appliedBy(member: NodeId): Index {
    return this.#applied.get(member) ?? 0;
  }
}
