/** Who listens to what, and how messages get there: on this node and on all others. Names are byte strings (latin1). */
import type { SubscriptionKind } from "./client-subscriptions.ts";
import type { ClientView } from "./client-view.ts";

export interface Publication {
  /** Of SPUBLISH: only those hear it who have subscribed to this very channel by SSUBSCRIBE. */
  readonly isShard: boolean;
  readonly channel: Uint8Array;
  readonly message: Uint8Array;
}

export interface PubSubView {
  /** Subscribes the client, if it has not. */
  subscribe(client: ClientView, kind: SubscriptionKind, name: string): void;
  /** Ends the subscription, if there is one. */
  unsubscribe(client: ClientView, kind: SubscriptionKind, name: string): void;
  /** Ends all there are (RESET; a client that is gone). */
  forget(client: ClientView): void;
  /** Gives it to the clients of this node. Returns how often it was given. */
  deliver(publication: Publication): number;
  /** How often it would be given to the clients of this node. */
  receivers(publication: Pick<Publication, "isShard" | "channel">): number;
  /**
   * Gives it to the clients of all other nodes in contact. `done` is told how often it was given there, maybe at once. Nobody gets
   * it at a node that has not applied the log up to `afterIndex`: who reads then finds what the publisher had written. Null: up
   * to the entry that is being applied, or was last.
   */
  relay(
    publication: Publication,
    afterIndex: number | null,
    done: (receivers: number) => void,
  ): void;
  /**
   * Calls `done` once, maybe at once: when all nodes in contact have applied the log up to `index` (null: as for `relay`), or after
   * `timeoutMs`, or about a second.
   */
  whenOthersApplied(index: number | null, timeoutMs: number, done: () => void): void;
  /** Bytes of channel and message together that others can be told of. */
  readonly publicationBytesMax: number;
  /** What there are subscriptions to on this node, each once; those that `pattern` matches. */
  names(kind: SubscriptionKind, pattern: string | null): readonly string[];
  /** The same on all nodes in contact. */
  allNames(
    kind: SubscriptionKind,
    pattern: string | null,
    done: (names: readonly string[]) => void,
  ): void;
  /** How many clients of this node have subscribed to each of these. */
  counts(kind: SubscriptionKind, names: readonly string[]): readonly number[];
  /** The same of all nodes in contact. */
  allCounts(
    kind: SubscriptionKind,
    names: readonly string[],
    done: (counts: readonly number[]) => void,
  ): void;
  /** The client is closed because it did not take what it was sent. */
  dropped(client: ClientView): void;
  /** How many names of a kind this node has subscriptions to. */
  size(kind: SubscriptionKind): number;
}
