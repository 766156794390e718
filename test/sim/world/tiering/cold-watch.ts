/**
 * The invariants of cold values, which tiering has moved to segment files on disk. It keeps the bytes of every segment that any
 * node has sealed, and compares each file and each read with them. It also counts the situations that a run reaches.
 */
import {
  BatchKind,
  BatchReader,
  readSpillParameters,
  type ColdTier,
  type StateMachine,
} from "@ferrite/node/simulation";
import { EntryKind, type Entry } from "@ferrite/raft";
import type { ColdPlace, ColdSegment, ColdValues } from "@ferrite/storage";
import type { SimNode } from "../sim-node.ts";
import type { DiskOperation } from "../virtual-disk.ts";
import { COLD_DIRECTORY } from "./segment-paths.ts";

export interface ColdReports {
  readonly count: (kind: string) => void;
  readonly problem: (sentence: string) => void;
}

export class ColdWatch {
  readonly count: (kind: string) => void;
  /** The largest total length that the cold values have had. */
  liveBytesMax = 0;
  readonly #problem: (sentence: string) => void;
  readonly #segments = new Map<number, Buffer>();
  readonly #nodes = new Set<SimNode>();
  readonly #batch = new BatchReader();

  constructor({ count, problem }: ColdReports) {
    this.count = count;
    this.#problem = problem;
  }

  /**
   * Checks what passes between a state machine and its disk tier. While `isPeeking` (the simulator itself is reading), reads do not
   * reach the tier.
   */
  observe(node: SimNode, tier: ColdTier, isPeeking: () => boolean): ColdValues {
    this.#nodes.add(node);
    return {
      sealed: (segment, bytes) => {
        const known = this.#segments.get(segment.id);
        if (known === undefined) this.#segments.set(segment.id, Buffer.from(bytes));
        else if (!known.equals(bytes))
          this.#problem(
            `equal segments: ${node.label} seals different bytes as segment ${segment.id}`,
          );
        tier.sealed(segment, bytes);
      },
      expect: (place) => !isPeeking() && tier.expect(place),
      prefetch: (places) => tier.prefetch(places),
      readOnward: () => tier.readOnward(),
      worked: (workNs) => tier.worked(workNs),
      read: (place) => {
        const { segmentId, offsetBytes, lengthBytes } = place;
        const right = this.#segments
          .get(segmentId)!
          .subarray(offsetBytes, offsetBytes + lengthBytes);
        if (isPeeking()) return right;
        const { blockingReads } = tier;
        const bytes = tier.read(place);
        const what = `${node.label} reads ${offsetBytes}+${lengthBytes} of segment ${segmentId}`;
        if (!right.equals(bytes))
          this.#problem(`cold reads are right: ${what} and gets wrong bytes`);
        if (tier.blockingReads > blockingReads) this.#problem(`no blocking read: ${what}`);
        return bytes;
      },
    };
  }

  /** Whether the node has a file with the segment's bytes. */
  isIntact(node: SimNode, segment: ColdSegment): boolean {
    return node.cold.fileOf(segment)?.equals(this.#segments.get(segment.id)!) === true;
  }

  /** Whether this copy of a segment has the right bytes of the value. */
  holds(copy: Buffer | null, { segmentId, offsetBytes, lengthBytes }: ColdPlace): boolean {
    const valueIn = (bytes: Buffer): Buffer =>
      bytes.subarray(offsetBytes, offsetBytes + lengthBytes);
    return copy !== null && valueIn(copy).equals(valueIn(this.#segments.get(segmentId)!));
  }

  /** Whether a fault has corrupted or deleted the segment's file on any node. */
  isHit({ id }: ColdSegment): boolean {
    return [...this.#nodes].some(({ cold }) => cold.damagedIds.has(id));
  }

  /** A starting node has loaded a snapshot that names these segments. */
  restored(node: SimNode, segments: readonly ColdSegment[]): void {
    if (segments.length > 0) this.count("start from a snapshot with segments");
    for (const segment of segments) {
      // A follower installs a snapshot without a segment that the leader has lost.
      if (this.isHit(segment) || this.isIntact(node, segment)) continue;
      this.#problem(
        `snapshots have their segments: ${node.label} starts without an intact segment ${segment.id}`,
      );
    }
  }

  /** The node asks a peer for a segment. */
  fetches(node: SimNode, segment: ColdSegment): void {
    const { store, hadReadError, damagedIds } = node.cold;
    if (hadReadError || damagedIds.has(segment.id)) return;
    if (store.has(segment))
      this.#problem(`only lacking segments are fetched: ${node.label} has segment ${segment.id}`);
    const keepsSome =
      node.cold.tier.files.isHeld(segment) &&
      store.list().some((file) => node.cold.tier.files.isHeld(file));
    this.count(keepsSome ? "segment fetched while others are reused" : "segment fetched");
  }

  reported(node: SimNode, event: string, { id }: ColdSegment): void {
    this.count(`segment ${event}`);
    if (event === "corrupt" && !node.cold.hadReadError && !node.cold.damagedIds.has(id))
      this.#problem(`files stay intact: ${node.label} cannot read segment ${id}, without a fault`);
  }

  operated(operation: DiskOperation, path: string): void {
    if (!path.startsWith(COLD_DIRECTORY) || path.endsWith(".tmp")) return;
    if (operation === "rename") this.count("segment written");
    else if (operation === "remove") this.count("segment deleted");
  }

  applied(node: SimNode, { kind, data }: Entry, { keyspace, settings }: StateMachine): void {
    const batch = this.#batch;
    const { liveBytes } = keyspace.cold.segments;
    this.liveBytesMax = Math.max(this.liveBytesMax, liveBytes);
    if (kind !== EntryKind.Normal || !batch.open(data) || batch.kind !== BatchKind.Spill) return;
    const { compacts, promotes } = readSpillParameters(batch)!;
    this.count(promotes ? "values promoted" : compacts ? "values compacted" : "values spilled");
    const { maxDiskBytes, debugSpillBytes } = settings.current;
    if (liveBytes > maxDiskBytes && debugSpillBytes === 0 && !compacts)
      this.#problem(`the quota holds: ${node.label} has ${liveBytes} cold bytes`);
  }
}
