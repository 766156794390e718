/**
 * Keeps the files that a peer's transfer may still ask for. A transfer learns its segments only from the snapshot's
 * header and asks any member for them, so a hold covers the segments that this node needed when the transfer began.
 */
import type { ColdSegment } from "@ferrite/storage";
import type { SegmentFiles } from "./segment-files.ts";

/** A hold ends this long after the last progress of its transfer. */
export const PEER_HOLD_MS = 10_000;
/** Beyond this number of holds, the one without progress for the longest time ends. */
export const PEER_HOLDS_MAX = 4;

interface Hold {
  readonly ids: ReadonlySet<number>;
  readonly snapshotIndex: number | null;
  /** The parts that peers have read. A repair that fails repeats its reads, which must not prolong the hold. */
  readonly served: Set<string>;
  readonly release: () => void;
  untilMs: number;
}

type HeldTier = {
  readonly files: SegmentFiles;
  segments(): readonly ColdSegment[];
  monotonicMs(): number;
};

export class PeerHolds {
  readonly #holds = new Set<Hold>();

  readonly #tier: HeldTier;

  constructor(tier: HeldTier) {
    this.#tier = tier;
  }

  /** A peer has read from the snapshot at this index. */
  snapshotRead(index: number): void {
    const hold = [...this.#holds].find(({ snapshotIndex }) => snapshotIndex === index);
    (hold ?? this.#begin(index)).untilMs = this.#tier.monotonicMs() + PEER_HOLD_MS;
  }

  /** A peer has read from a segment. `part` identifies the peer and the range. */
  segmentRead({ id }: ColdSegment, part: string): void {
    const holds = [...this.#holds].filter(({ ids }) => ids.has(id));
    for (const hold of holds.length > 0 ? holds : [this.#begin(null)]) {
      if (!hold.served.has(part)) hold.untilMs = this.#tier.monotonicMs() + PEER_HOLD_MS;
      hold.served.add(part);
    }
  }

  tick(nowMs: number): void {
    for (const hold of this.#holds) if (nowMs >= hold.untilMs) this.#end(hold);
  }

  #begin(snapshotIndex: number | null): Hold {
    if (this.#holds.size >= PEER_HOLDS_MAX)
      this.#end(
        [...this.#holds].reduce((one, other) => (other.untilMs < one.untilMs ? other : one)),
      );
    const segments = [...this.#tier.files.ofSnapshot, ...this.#tier.segments()];
    const ids = new Set(segments.map(({ id }) => id));
    const release = this.#tier.files.hold(segments);
    const hold = { ids, snapshotIndex, served: new Set<string>(), release, untilMs: 0 };
    this.#holds.add(hold);
    return hold;
  }

  #end(hold: Hold): void {
    hold.release();
    this.#holds.delete(hold);
  }
}
