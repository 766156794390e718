/** Subscriptions and message delivery, on this node and across the cluster. Names are byte strings (latin1). */

/** The kinds that SUBSCRIBE, PSUBSCRIBE and SSUBSCRIBE create. */
export type SubscriptionKind = "channel" | "pattern" | "shard";

export function isPublish(command: {
  readonly group: string;
  readonly mayReplicate?: boolean;
}): boolean {
  return command.group === "pubsub" && command.mayReplicate === true;
}

export interface Publication {
  /** Set by SPUBLISH: only SSUBSCRIBE subscribers of exactly this channel receive the message. */
  readonly isShard: boolean;
  readonly channel: Uint8Array;
  readonly message: Uint8Array;
}

/** What a record of the log knows about the subscribers. */
export interface AudienceView {
  /** The count below feature level 12: the subscribers on the client's node, if the channel is among the script's arguments. */
  receivers(publication: Pick<Publication, "isShard" | "channel">): number;
}

/** The replicated subscriber counts. `except` names a node to leave out. */
export interface SubscribersView {
  /** The deliveries that a message causes in all shards. */
  receivers(publication: Pick<Publication, "isShard" | "channel">, except?: string): number;
  /** These two cover this shard, as PUBSUB does. `names` returns null if some are known only by their hash. */
  names(kind: SubscriptionKind, pattern: string | null, except?: string): readonly string[] | null;
  count(kind: SubscriptionKind, name: string, except?: string): number;
  /** The work of `receivers`, `names` and `count`, given the length of their argument. */
  matchingNs(channelBytes: number): number;
  listingNs(patternBytes: number): number;
  lookupNs(nameBytes: number): number;
}
