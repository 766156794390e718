/**
 * Finds the shards that lack a change of the users, definitions or settings that shard 0 (the "first shard") holds for
 * all, by comparing revisions from gossip.
 */
import type { Shard } from "../../engine/shards/slot-map.ts";
import type { LeaderHints, SharedRevisions } from "./leader-hints.ts";

/** Gossip needs a moment, so a shard in contact is behind only once it has lacked the same change for this long. */
export const BEHIND_AFTER_MS = 5000;

export class ShardsBehind {
  ids: readonly number[] = [];
  readonly #hints: Pick<LeaderHints, "statusOf" | "sharedRevisionsOf">;
  /** By shard ID, the oldest state that it is not known to have. */
  #awaited = new Map<number, { readonly own: SharedRevisions; readonly sinceMs: number }>();

  constructor(hints: Pick<LeaderHints, "statusOf" | "sharedRevisionsOf">) {
    this.#hints = hints;
  }

  /** To be called several times a second on every node of the first shard. */
  check(others: readonly Shard[], own: SharedRevisions, nowMs: number): void {
    const before = this.#awaited;
    const ids: number[] = [];
    this.#awaited = new Map();
    for (const shard of others) {
      const known = this.#hints.sharedRevisionsOf(shard);
      if (includes(known, own)) continue;
      const { isInContact } = this.#hints.statusOf(shard.id);
      // A shard of release 0.2.0 reports no revisions, and serves only while it is current.
      if (known === undefined && isInContact) continue;
      const earlier = before.get(shard.id);
      const awaited =
        earlier === undefined || includes(known, earlier.own) ? { own, sinceMs: nowMs } : earlier;
      this.#awaited.set(shard.id, awaited);
      // A node that has just started has no hints yet.
      const isSilent = known !== undefined && !isInContact;
      if (isSilent || nowMs - awaited.sinceMs >= BEHIND_AFTER_MS) ids.push(shard.id);
    }
    this.ids = ids;
  }
}

function includes(known: SharedRevisions | undefined, wanted: SharedRevisions): boolean {
  return (
    known?.first === wanted.first &&
    known.revisions.every((revision, at) => revision >= wanted.revisions[at])
  );
}
