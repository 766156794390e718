/** Subscriptions and message delivery, on this node and across the cluster. Names are byte strings (latin1). */
import type { SubscriptionKind } from "./client-subscriptions.ts";
import type { ClientView } from "./client-view.ts";

export interface Publication {
  /** Set by SPUBLISH: only SSUBSCRIBE subscribers of exactly this channel receive the message. */
  readonly isShard: boolean;
  readonly channel: Uint8Array;
  readonly message: Uint8Array;
}

/** What the current record knows about its messages. */
export interface AudienceView {
  /** The count below feature level 12: the subscribers on the client's node, if the channel is among the script's arguments. */
  receivers(publication: Pick<Publication, "isShard" | "channel">): number;
  /** Notes that the record has published a message that this node does not send. */
  publishedElsewhere(): void;
}

/** The replicated subscriber counts. `except` names a node to leave out. */
export interface SubscribersView {
  /** The deliveries that a message causes in all shards. */
  receivers(publication: Pick<Publication, "isShard" | "channel">, except?: string): number;
  /** These two cover this shard, as PUBSUB does. */
  names(kind: SubscriptionKind, pattern: string | null, except?: string): readonly string[];
  count(kind: SubscriptionKind, name: string, except?: string): number;
  /** The work of `receivers`, `names` and `count`, given the length of their argument. */
  matchingNs(channelBytes: number): number;
  listingNs(patternBytes: number): number;
  lookupNs(nameBytes: number): number;
}

export interface PubSubView {
  /** Does nothing if the client is already subscribed. */
  subscribe(client: ClientView, kind: SubscriptionKind, name: string): void;
  /** Does nothing if the client is not subscribed. */
  unsubscribe(client: ClientView, kind: SubscriptionKind, name: string): void;
  /** Removes all of a client's subscriptions, on RESET or disconnect. */
  forget(client: ClientView): void;
  /** Whether the subscriber counts are replicated, which depends on the feature level. */
  readonly replicatesCounts: boolean;
  /** Calls `done`, possibly synchronously, when scripts everywhere count the subscriptions as they are now, or after about a second. */
  whenCounted(done: () => void): void;
  /** Gives up a message that cannot be sent. The subscribers that miss it are closed. */
  discard(publication: Publication): void;
  /** Delivers to this node's subscribers, and returns the number of deliveries. */
  deliver(publication: Publication): number;
  /** Returns the number of deliveries that `deliver` would make. */
  receivers(publication: Pick<Publication, "isShard" | "channel">): number;
  /** Like `receivers`, plus the replicated counts of all other nodes. */
  allReceivers(publication: Pick<Publication, "isShard" | "channel">): number;
  /**
   * Delivers to the subscribers of all other reachable nodes, and calls `done`, possibly synchronously, with the number
   * of deliveries or an error. A node delivers only after it has applied `afterIndex`, so a subscriber that then reads sees the
   * publisher's writes. Null means the entry that is being applied, or the last applied one.
   */
  relay(
    publication: Publication,
    afterIndex: number | null,
    done?: (receivers: number | string) => void,
  ): void;
  /**
   * Calls `done` once, possibly synchronously, when all reachable nodes have applied `index` (null as in `relay`). It
   * gives up after `timeoutMs`, or about a second.
   */
  whenOthersApplied(index: number | null, timeoutMs: number, done: () => void): void;
  /** The largest combined size of channel and message that can be relayed. */
  readonly publicationBytesMax: number;
  /** Returns the distinct subscribed names in this shard that match `pattern`. For other nodes, it uses the replicated counts. */
  names(kind: SubscriptionKind, pattern: string | null): readonly string[];
  /** Like `names`, but asks all reachable nodes. */
  allNames(
    kind: SubscriptionKind,
    pattern: string | null,
    done: (names: readonly string[]) => void,
  ): void;
  /** Returns the number of subscribers of each name, as `names` finds them. */
  counts(kind: SubscriptionKind, names: readonly string[]): readonly number[];
  /** Like `counts`, but asks all reachable nodes. */
  allCounts(
    kind: SubscriptionKind,
    names: readonly string[],
    done: (counts: readonly number[]) => void,
  ): void;
  /** Records that a subscriber is disconnected because it did not read its messages. */
  dropped(client: ClientView): void;
  /** Returns the number of distinct subscribed names of a kind on this node. */
  size(kind: SubscriptionKind): number;
}
