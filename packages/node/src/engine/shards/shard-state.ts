/**
 * A Raft group's replicated state as a shard. Only applied log entries change it. In a move, the source shard copies
 * slots to the target, freezes them, and then decides to give them away or to abort (DESIGN.md). The first shard (shard
 * 0) owns the slot map, users, definitions and shared settings, and the further shards copy them.
 */
import { FIRST_SHARD, hasEnded, type SlotClaims, type SlotMap, type SlotData } from "./slot-map.ts";
import { isSlotRanges, SLOT_COUNT, slotOf, type SlotRanges } from "./slots.ts";

/** A user, and the revision of the user table under which a node has checked the request. Both mean the same on all shards. */
export interface ShardActor {
  readonly userId: number;
  readonly aclRevision: number;
}

export const SlotState = {
  Owned: 0,
  /** Owned, and being copied to another shard. */
  Copying: 1,
  /** Owned, but writes wait for the decision of its move. */
  Frozen: 2,
  /** Copied here completely; requests wait for the source's decision. */
  Prepared: 3,
  Importing: 4,
  Elsewhere: 5,
} as const;
export type SlotState = (typeof SlotState)[keyof typeof SlotState];

/** One attempt at a move. `attempt` is the index of the entry with which the source began it. */
export interface MoveAttempt {
  readonly moveId: number;
  readonly attempt: number;
}

/** The latest attempt at the source. */
export interface OutgoingMove extends MoveAttempt {
  readonly to: number;
  readonly slots: SlotRanges;
  /** After `aborted` another attempt may follow; `given` and `failed` are final. */
  readonly phase: "copying" | "frozen" | "aborted" | "given" | "failed";
  /** The source's time and its number of key changes when it gave the slots away. */
  readonly timeMs: number;
  readonly changeCount: number;
  readonly failure: string | null;
  /**
   * The source's `ShardRecord.epoch` at the freeze. Present for as long as this shard still has all keys of the slots
   * that it has given away.
   */
  readonly intactEpoch?: number;
}

/** The latest attempt at the target. */
export interface IncomingMove extends MoveAttempt {
  readonly slots: SlotRanges;
  readonly phase: "importing" | "prepared" | "owned" | "discarded";
  /** How many batches of keys were stored, and their running checksum. */
  readonly batches: number;
  readonly checksum: string;
  /** The source's epoch at the freeze, once the import is prepared. */
  readonly epoch?: number;
}

/** Which groups are known to follow the current rule that stops an isolated shard (`isolationRule`). */
export interface StrictRule {
  /** The revision of the settings when the rule or the voting shards last changed. */
  readonly revision: number;
  /** The revision of the map at that time. Absent until every shard is at feature level 12. */
  readonly mapRevision?: number;
  /** The cluster IDs of the groups that have copied those revisions. */
  readonly confirmed: readonly string[];
}

/** The revisions of the parts of the shared state. */
export interface StateRevisions {
  readonly users: number;
  readonly definitions: number;
  readonly settings: number;
}

/** The newest state of its predecessor that a restored first shard has seen. It has changed whatever differs from this itself. */
export interface InheritedState {
  readonly revisions: StateRevisions;
  readonly users: readonly (readonly [name: string, digest: string])[];
  readonly settings: readonly (readonly [name: string, value: string])[];
}

export interface ShardRecord {
  readonly id: number;
  /** The group's cluster ID when it joined. A group that was restored since has another one and must join again. */
  readonly clusterId: string;
  /** The original on the first shard, and a copy elsewhere. */
  readonly map: SlotMap;
  /** Counts the first shard's changes of function libraries and index definitions. */
  readonly definitionsRevision: number;
  /** On a further shard, the revision of the first shard's settings that it has copied. It is absent before the first copy. */
  readonly settingsRevision?: number;
  /**
   * On a further shard, the index at which it learned that it was removed or replaced. Absent while it is part of the
   * cluster.
   */
  readonly excludedIndex?: number;
  /** On the first shard, present once another shard may follow an outdated rule. */
  readonly strictRule?: StrictRule;
  readonly owned: SlotRanges;
  /**
   * A logical clock that tells which of two shards has the newer data of a slot. It rises when slots are frozen or
   * change their owner, and the target of a move gets a higher epoch than its source. Absent until it first advances at
   * feature level 11.
   */
  readonly epoch?: number;
  /**
   * Present from when the map shows this shard in a repair (repair.ts) until the map shows the result. No step of a
   * move applies meanwhile.
   */
  readonly repair?: { readonly id: string; readonly isRestored: boolean };
  /** On a restored first shard until its repair ends, from feature level 13. */
  readonly inherited?: InheritedState;
  readonly outgoing: OutgoingMove | null;
  readonly incoming: IncomingMove | null;
  /** While keys of other shards' slots remain to be deleted, the index of the entry that left them; else 0. */
  readonly cleanupIndex: number;
  /** How many stored keys belong to slots that are not owned. It is too high by those that expired or were evicted since. */
  readonly hiddenKeys: number;
}

/** What `ownerOf` returns for a slot that no shard is known to serve. */
export const NO_OWNER = -1;

/** The read-only view for commands. In an unsharded cluster every slot is owned. */
export type SlotOwnership = Readonly<
  Omit<ShardState, "update" | "capture" | "restore" | "onCopiedKeyChanged">
>;

export class ShardState {
  isSharded = false;
  /** Whether keys of other shards' slots are stored here, so that walks over the keyspace must ask `hides`. */
  hasHiddenKeys = false;
  /** Set on the node that copies slots, and called for every key in them that may have changed. It never affects apply. */
  onCopiedKeyChanged: ((key: string) => void) | null = null;
  #record: ShardRecord | null = null;
  #states = new Uint8Array(0);
  #owners = new Int16Array(0);

  get record(): ShardRecord | null {
    return this.#record;
  }

  /** Users, function libraries and index definitions are copies of the first shard's. */
  get isSecondary(): boolean {
    return this.#record !== null && this.#record.id !== FIRST_SHARD;
  }

  stateOf(slot: number): SlotState {
    return this.isSharded ? (this.#states[slot] as SlotState) : SlotState.Owned;
  }

  /** Whether the key `buffer[start, end)` is in a slot that this shard does not own. */
  hides(buffer: Uint8Array, start: number, end: number): boolean {
    return this.hasHiddenKeys && this.#states[slotOf(buffer, start, end)] > SlotState.Frozen;
  }

  /** The shard to which this node redirects requests for a slot. Its own log overrides its copy of the map. */
  ownerOf(slot: number): number {
    return this.isSharded ? this.#owners[slot] : FIRST_SHARD;
  }

  /** Only in a sharded cluster. */
  update(changes: Partial<ShardRecord>): void {
    this.restore({ ...this.#record!, ...changes });
  }

  /** For the keyspace's journal. */
  capture(): () => void {
    const record = this.#record;
    return () => {
      if (this.#record !== record) this.restore(record);
    };
  }

  /** @throws TypeError if the record is malformed */
  restore(record: ShardRecord | null): void {
    if (record !== null && !isWellFormed(record)) throw new TypeError("its slots are malformed");
    this.#record = record;
    this.isSharded = record !== null;
    this.hasHiddenKeys = false;
    if (record === null) return;
    const { id, map, owned, outgoing, incoming } = record;
    if (this.#states.length === 0) {
      this.#states = new Uint8Array(SLOT_COUNT);
      this.#owners = new Int16Array(SLOT_COUNT);
    }
    const states = this.#states.fill(SlotState.Elsewhere);
    // A restored shard accepts no writes until the repair ends, because another shard may have newer data of its slots.
    fill(states, owned, record.repair?.isRestored === true ? SlotState.Frozen : SlotState.Owned);
    if (outgoing?.phase === "copying") fill(states, outgoing.slots, SlotState.Copying);
    if (outgoing?.phase === "frozen") fill(states, outgoing.slots, SlotState.Frozen);
    if (incoming?.phase === "importing") fill(states, incoming.slots, SlotState.Importing);
    if (incoming?.phase === "prepared") fill(states, incoming.slots, SlotState.Prepared);
    this.hasHiddenKeys = record.cleanupIndex !== 0 || isReceiving(incoming);
    this.#owners.fill(NO_OWNER);
    for (const shard of map.shards) if (shard.id !== id) fill(this.#owners, shard.slots, shard.id);
    if (outgoing?.phase === "given" && !hasEnded(map, outgoing.moveId)) {
      fill(this.#owners, outgoing.slots, outgoing.to);
    }
    fill(this.#owners, owned, id);
  }
}

/** Requests for the slot wait for the decision of its move. */
export function isPaused(state: SlotState): boolean {
  return state === SlotState.Frozen || state === SlotState.Prepared;
}

export function isSending(
  outgoing: OutgoingMove | null,
): outgoing is OutgoingMove & { phase: "copying" | "frozen" } {
  return outgoing?.phase === "copying" || outgoing?.phase === "frozen";
}

export function isReceiving(
  incoming: IncomingMove | null,
): incoming is IncomingMove & { phase: "importing" | "prepared" } {
  return incoming?.phase === "importing" || incoming?.phase === "prepared";
}

/** The slots that this shard has data for, as it reports them in a repair. Null unless it takes part in one. */
export function claimsOf(record: ShardRecord): SlotClaims | null {
  const { repair, owned, epoch = 0, outgoing, incoming } = record;
  if (repair === undefined) return null;
  const copies: SlotData[] = [];
  if (incoming?.phase === "prepared")
    copies.push({ slots: incoming.slots, epoch: incoming.epoch ?? 0 });
  if (outgoing?.intactEpoch !== undefined)
    copies.push({ slots: outgoing.slots, epoch: outgoing.intactEpoch });
  const { id: repairId, isRestored } = repair;
  return { repairId, isRestored, owned: { slots: owned, epoch }, copies };
}

/** Call when the deletion of the given-away slots' keys begins. */
export function withoutIntactCopy(outgoing: OutgoingMove | null): OutgoingMove | null {
  if (outgoing?.intactEpoch === undefined) return outgoing;
  const { intactEpoch: _epoch, ...rest } = outgoing;
  return rest;
}

function fill(table: Uint8Array | Int16Array, ranges: SlotRanges, value: number): void {
  for (const [first, last] of ranges) table.fill(value, first, last + 1);
}

function isWellFormed({ map, owned, outgoing, incoming }: ShardRecord): boolean {
  const parts = [...map.shards, ...map.moves, outgoing, incoming];
  return isSlotRanges(owned) && parts.every((part) => part === null || isSlotRanges(part.slots));
}
