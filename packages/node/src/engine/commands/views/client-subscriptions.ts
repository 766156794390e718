/** What a client listens to. Names are byte strings (latin1). */

/** As SUBSCRIBE, PSUBSCRIBE and SSUBSCRIBE make them. */
export type SubscriptionKind = "channel" | "pattern" | "shard";

/** What one client has subscribed to, by kind, in the order in which it did. */
export type ClientSubscriptions = Readonly<
  Record<SubscriptionKind, Iterable<string> & { readonly size: number }>
>;
