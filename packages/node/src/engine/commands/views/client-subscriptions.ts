/** A client's pub/sub subscriptions. Names are byte strings (latin1). */

/** The kinds that SUBSCRIBE, PSUBSCRIBE and SSUBSCRIBE create. */
export type SubscriptionKind = "channel" | "pattern" | "shard";

/** The names of each kind, in subscription order. */
export type ClientSubscriptions = Readonly<
  Record<SubscriptionKind, Iterable<string> & { readonly size: number }>
>;
