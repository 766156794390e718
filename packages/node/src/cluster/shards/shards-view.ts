/**
 * What commands, HTTP routes and metrics see of the other shards. The first shard (shard 0) owns the slot map, users,
 * function libraries, index definitions and shared settings; the other shards copy them.
 */
import type { AgreedChange } from "../replica/metadata/replicated-settings.ts";
import type { LocatedMember } from "../../engine/membership/regions.ts";
import {
  ShardState,
  type SlotOwnership,
  type ShardActor,
} from "../../engine/shards/shard-state.ts";
import type { ShardChange, ShardMember } from "../../engine/shards/slot-map.ts";

/** A call of one of `SHARED_COMMANDS`, under its canonical name. */
export interface SharedCommand {
  readonly name: string;
  readonly arguments: readonly Uint8Array[];
}

/** `text` is the reply, or null for OK. */
export type SharedReply =
  | { readonly ok: true; readonly text: string | null }
  | { readonly ok: false; readonly errorText: string };

/** The error of a change that the first shard has committed, and that these shards do not have yet. */
export function incompleteText(shardIds: readonly number[]): string {
  const lacking =
    shardIds.length === 1 ? `shard ${shardIds[0]} has` : `shards ${shardIds.join(", ")} have`;
  return (
    `INCOMPLETE the change is committed, but ${lacking} not confirmed it and may serve without it; ` +
    "a shard applies it as soon as it reaches the first shard"
  );
}

export function isIncomplete(errorText: string): boolean {
  return errorText.startsWith("INCOMPLETE ");
}

/** `errorText` is a reply for a client. `isSent` is false if the other node cannot have received the request. */
export type CallOutcome =
  | { readonly ok: true; readonly body: unknown }
  | { readonly ok: false; readonly errorText: string; readonly isSent: boolean };

/** A request to another shard. Bodies are MessagePack values, and their receiver must validate them. */
export interface ShardCall {
  readonly kind: string;
  readonly body: unknown;
  readonly timeoutMs: number;
}

/** The kind of the console's requests. It alone also travels between the members of an unsharded cluster. */
export const CONSOLE_DATA_CALL = "console-data";

/** A member of a joined shard, authenticated by its certificate. */
export interface ShardCaller {
  readonly shardId: number;
  readonly name: string;
}

export type CallHandler = (
  body: unknown,
  reply: (outcome: CallOutcome) => void,
  from: ShardCaller,
) => void;

/** Requests between shards. `done` is called exactly once, and never before the method returns. */
export interface ShardCalls {
  /**
   * Asks one node of a shard: this node for its own shard, otherwise the one that answered last. A request that was not sent goes to
   * the next member, and so does the next request after a timeout or a `CLUSTERDOWN` or `LOADING` error.
   */
  call(shardId: number, call: ShardCall, done: (outcome: CallOutcome) => void): void;
  /** Requests to one member arrive in order, unless they fail. */
  callMember(
    shardId: number,
    member: ShardMember,
    call: ShardCall,
    done: (outcome: CallOutcome) => void,
  ): void;
  /** Registers the handler of a kind of request. */
  serve(kind: string, handler: CallHandler): void;
}

/** A node of any shard. Other shards' nodes are known by gossip, so all of this is a hint. */
export interface ShardNode extends Partial<LocatedMember> {
  readonly id: string;
  readonly name: string;
  readonly clientAddress: string;
  /** Null if the node has no TLS port, or if `clientAddress` is that port. */
  readonly tlsAddress: string | null;
  readonly httpAddress: string | null;
  readonly isUp: boolean;
  readonly appliedIndex: number;
}

export interface ShardStatus {
  readonly term: number;
  /** Whether the shard is known to have had a leader recently. */
  readonly isInContact: boolean;
  /**
   * The nodes that this node announces. Clients are sent to the first: the leader, or without one a member that is up. Empty if
   * no group has joined as this shard.
   */
  readonly nodes: readonly ShardNode[];
}

/** Returns the address at which a client reaches a node. */
export function addressFor(
  node: Pick<ShardNode, "clientAddress" | "tlsAddress">,
  isTls: boolean,
): string {
  return (isTls ? node.tlsAddress : null) ?? node.clientAddress;
}

export interface ShardsView {
  readonly isSharded: boolean;
  /** This group is not the first shard, or will not be once it has joined. */
  readonly isSecondary: boolean;
  /** On another shard, the feature level in the first shard's latest reply. Null without one. */
  readonly firstShardLevel: number | null;
  /** The ownership as applied on this node. Installing a snapshot replaces the object, so do not cache it. */
  readonly slots: SlotOwnership;
  readonly calls: ShardCalls;
  statusOf(shardId: number): ShardStatus;
  /** Before the cluster is sharded, the error that protects its Sentinel clients if this node or a connected member has a Sentinel port. */
  sentinelRefusal(): string | null;
  /** Has the first shard make a change, from any node. Without an error, this node's copy of the map shows it. */
  change(change: ShardChange, actor: ShardActor, done: (errorText: string | null) => void): void;
  /**
   * Changes settings that all shards share, also in an unsharded cluster. Success means that every shard has the change
   * or is not serving.
   */
  changeSettings(
    changes: readonly AgreedChange[],
    actor: ShardActor,
    done: (errorText: string | null) => void,
  ): void;
  /** Has the first shard run a command. Success means that every shard has the change or is not serving. */
  runShared(command: SharedCommand, actor: ShardActor, done: (reply: SharedReply) => void): void;
  /**
   * For a slot whose requests are paused at the end of a move: calls `done(null)` when the move is committed or
   * aborted, or with an error when that takes too long.
   */
  afterPause(slot: number, done: (errorText: string | null) => void): void;
  /** This is the first shard, and a majority of the shards has not confirmed it lately. Its keys are not served then. */
  readonly isMinority: boolean;
  /** Asks the other shards to confirm the first one, and calls `done(null)` if a majority does. */
  confirmMajority(done: (errorText: string | null) => void): void;
  /** On any shard but the first, why the latest request to the first shard failed; otherwise null. */
  readonly problem: string | null;
  /** On the first shard, the shards that are not known to have its users, definitions and settings; otherwise empty. */
  readonly shardsBehind: readonly number[];
  /** On the leader of a move's source, why the move keeps failing and is retried; otherwise null. */
  readonly moveProblem: string | null;
  /**
   * Reports changes of `slots.record` after each batch of applied entries, also during replay. Returns a function that
   * unsubscribes.
   */
  onChanged(listener: () => void): () => void;
}

const NOT_SHARDED = "ERR this node cannot be part of a sharded cluster";

function refuse(): never {
  throw new Error("invariant: an unsharded cluster calls no other shard");
}

/** For a server without links to other nodes. */
export const NO_SHARDS: ShardsView = {
  isSharded: false,
  isSecondary: false,
  firstShardLevel: null,
  slots: new ShardState(),
  calls: { call: refuse, callMember: refuse, serve: () => undefined },
  statusOf: () => ({ term: 0, isInContact: false, nodes: [] }),
  sentinelRefusal: () => null,
  change: (_change, _actor, done) => done(NOT_SHARDED),
  changeSettings: (_changes, _actor, done) => done(NOT_SHARDED),
  runShared: refuse,
  afterPause: refuse,
  isMinority: false,
  confirmMajority: refuse,
  problem: null,
  shardsBehind: [],
  moveProblem: null,
  onChanged: () => () => undefined,
};
