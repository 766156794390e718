/** Subscriptions and message delivery, on this node and across the cluster. Names are byte strings (latin1). */
import type { SubscriptionKind } from "./client-subscriptions.ts";
import type { ClientView } from "./client-view.ts";

export interface Publication {
  /** Set by SPUBLISH: only SSUBSCRIBE subscribers of exactly this channel receive the message. */
  readonly isShard: boolean;
  readonly channel: Uint8Array;
  readonly message: Uint8Array;
}

export interface PubSubView {
  /** Does nothing if the client is already subscribed. */
  subscribe(client: ClientView, kind: SubscriptionKind, name: string): void;
  /** Does nothing if the client is not subscribed. */
  unsubscribe(client: ClientView, kind: SubscriptionKind, name: string): void;
  /** Removes all of a client's subscriptions, on RESET or disconnect. */
  forget(client: ClientView): void;
  /** Delivers to this node's subscribers, and returns the number of deliveries. */
  deliver(publication: Publication): number;
  /** Returns the number of deliveries that `deliver` would make. */
  receivers(publication: Pick<Publication, "isShard" | "channel">): number;
  /**
   * Delivers to the subscribers of all other reachable nodes, and calls `done`, possibly synchronously, with the number
   * of deliveries. A node delivers only after it has applied `afterIndex`, so a subscriber that then reads sees the
   * publisher's writes. Null means the entry that is being applied, or the last applied one.
   */
  relay(
    publication: Publication,
    afterIndex: number | null,
    done: (receivers: number) => void,
  ): void;
  /**
   * Calls `done` once, possibly synchronously, when all reachable nodes have applied `index` (null as in `relay`). It
   * gives up after `timeoutMs`, or about a second.
   */
  whenOthersApplied(index: number | null, timeoutMs: number, done: () => void): void;
  /** The largest combined size of channel and message that can be relayed. */
  readonly publicationBytesMax: number;
  /** Returns the distinct subscribed names on this node that match `pattern`. */
  names(kind: SubscriptionKind, pattern: string | null): readonly string[];
  /** Like `names`, across all reachable nodes. */
  allNames(
    kind: SubscriptionKind,
    pattern: string | null,
    done: (names: readonly string[]) => void,
  ): void;
  /** Returns the number of subscribers on this node for each name. */
  counts(kind: SubscriptionKind, names: readonly string[]): readonly number[];
  /** Like `counts`, across all reachable nodes. */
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
