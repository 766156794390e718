/** Faults of segment files, which hold the values that tiering has moved to disk. */
import type { ColdPlace, ColdSegment } from "@ferrite/storage";
import type { Prng } from "../prng.ts";
import type { SimNode } from "../sim-node.ts";
import { systemError } from "../virtual-disk.ts";
import { COLD_DIRECTORY, segmentPath } from "./segment-paths.ts";

export const SEGMENT_DAMAGES = ["corrupted", "truncated", "lost"] as const;
export type SegmentDamage = (typeof SEGMENT_DAMAGES)[number];

const HEADER_BYTES = 512;

/** Corruption hits the header in one case of eight, and otherwise many of the values. */
export function damageSegment(
  { disk, cold }: SimNode,
  segment: ColdSegment,
  damage: SegmentDamage,
  prng: Prng,
): void {
  const path = segmentPath(segment);
  const bytes = [...disk.files()].find((file) => file.path === path)?.bytes;
  if (bytes === undefined || bytes.length <= HEADER_BYTES) return;
  disk.wasDamaged = true;
  cold.damagedIds.add(segment.id);
  if (damage === "lost") return disk.lose(path);
  if (damage === "truncated") return disk.truncate(path, prng.between(0, bytes.length));
  const flip = (at: number): void => disk.damage(path, Uint8Array.of(bytes[at] ^ 1), at);
  if (prng.chance(1 / 8)) return flip(prng.between(0, HEADER_BYTES));
  for (let at = HEADER_BYTES; at < bytes.length; at += prng.between(1, 1000)) flip(at);
}

/** Flips a bit of one value in a plain file. Any node may receive that copy, so the fault explains their failed reads too. */
export function corruptValue(
  { disk }: SimNode,
  { segment, offsetBytes, lengthBytes }: ColdPlace,
  { nodes, prng }: { readonly nodes: readonly SimNode[]; readonly prng: Prng },
): void {
  const path = segmentPath(segment);
  const { bytes } = [...disk.files()].find((file) => file.path === path)!;
  const at = HEADER_BYTES + offsetBytes + prng.between(0, lengthBytes);
  disk.wasDamaged = true;
  disk.damage(path, Uint8Array.of(bytes[at] ^ 1), at);
  for (const { cold } of nodes) cold.damagedIds.add(segment.id);
}

/** Makes reads of segments fail with EIO, or their writes with the given code, until `healSegments`. */
export function failSegments(
  { cold }: SimNode,
  operation: "read" | "write",
  code: "EIO" | "ENOSPC",
  onFailure: () => void = () => {},
): void {
  cold.onOperation = (made, path) => {
    if (made !== operation || !path.startsWith(COLD_DIRECTORY)) return;
    if (operation === "read") cold.hadReadError = true;
    onFailure();
    throw systemError(code, path);
  };
}

export function healSegments({ cold }: SimNode): void {
  cold.onOperation = () => {};
}
