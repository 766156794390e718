/** The conditions that a node's tiering segment files must meet once the faults and the writes have ended. */
import type { SimNode } from "../sim-node.ts";
import type { ColdWatch } from "./cold-watch.ts";
import { COLD_DIRECTORY, segmentPath } from "./segment-paths.ts";

/**
 * A node does not take a snapshot merely to free disk space unless that frees at least this many bytes plus half the snapshot's
 * size.
 */
const SUPERSEDED_BYTES = 64 * 1024;

export class SettledFiles {
  readonly #watch: ColdWatch;
  /** The segments that each process has been asked to read back, and whether it has done so. */
  readonly #reads = new WeakMap<object, Map<number, boolean>>();

  constructor(watch: ColdWatch) {
    this.#watch = watch;
  }

  /** Describes an unmet condition, or returns null. It makes the node read each segment, which repairs latent corruption. */
  flawOf(node: SimNode): string | null {
    if (node.replica === null) return `liveness: ${node.label} is down`;
    return this.#unreadable(node) ?? this.#waste(node);
  }

  #unreadable(node: SimNode): string | null {
    const { tier } = node.cold;
    const reads = this.#reads.get(tier) ?? new Map<number, boolean>();
    this.#reads.set(tier, reads);
    const segments = tier.segments();
    for (const segment of segments.filter(({ id }) => !reads.has(id))) {
      reads.set(segment.id, false);
      tier.readSegment(segment, (error) => {
        if (error === null && this.#watch.isIntact(node, segment)) reads.set(segment.id, true);
        else {
          // Close the files first, because an open file stays readable after its header was corrupted or its name was lost.
          node.cold.store.close();
          reads.delete(segment.id);
        }
      });
    }
    const unread = segments.find(({ id }) => reads.get(id) !== true);
    return unread ? `segments read back: ${node.label} has no intact segment ${unread.id}` : null;
  }

  #waste(node: SimNode): string | null {
    const { tier, store, damagedIds } = node.cold;
    const { keyspace, snapshots } = node.replica!;
    const live = tier.segments();
    const needed = new Set([...live, ...tier.files.ofSnapshot].map(segmentPath));
    const stray = node.disk
      .list(COLD_DIRECTORY)
      .find((name) => !needed.has(`${COLD_DIRECTORY}/${name}`));
    if (stray !== undefined) return `space is reclaimed: ${node.label} keeps ${stray}`;
    const { liveBytes, storedBytes, openBytes } = keyspace.cold.segments;
    const fileBytes = store.list().reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    const boundBytes = 2 * liveBytes + openBytes;
    if (
      storedBytes - openBytes > boundBytes ||
      fileBytes > boundBytes + SUPERSEDED_BYTES + keyspace.dataBytes / 2
    )
      return `space is reclaimed: ${node.label} has ${fileBytes} bytes of files for ${liveBytes}`;
    // No read repairs a file that only the snapshot needs, and a key rotation would wait for it.
    const isLeftOver = tier.files.ofSnapshot.some(
      ({ id }) => damagedIds.has(id) && !keyspace.cold.segments.sealed.has(id),
    );
    if (!isLeftOver) return null;
    snapshots.takeNow();
    return `liveness: ${node.label} takes no snapshot`;
  }
}
