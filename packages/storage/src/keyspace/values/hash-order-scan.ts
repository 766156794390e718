/**
 * Cursors for HSCAN, SSCAN and ZSCAN on large collections, whose trees are ordered by hash (hashed-key.ts). A cursor is the hash at which
 * to resume. So it is valid on every node, and a member that exists throughout the scan is visited exactly once.
 */
import { HASH_END } from "../entries/hash.ts";
import type { TreeCursor } from "../pages/tree-cursor.ts";
import { HASH_PREFIX_BYTES, hashAt } from "./hashed-key.ts";

const from = Buffer.alloc(HASH_PREFIX_BYTES);

/**
 * Visits `count` elements from the cursor, plus any that share the last one's hash. `elements.at` points to each during `visit`. Returns
 * the next cursor, or 0 at the end.
 */
export function scanByHash(
  elements: TreeCursor,
  cursor: number,
  count: number,
  visit: () => void,
): number {
  if (cursor >= HASH_END) return 0;
  from.writeUInt32BE(cursor);
  elements.toKey(from, 0, HASH_PREFIX_BYTES);
  let left = count;
  let last = -1;
  for (; elements.isAtElement; elements.next()) {
    const hash = hashAt(elements.at.buffer, elements.at.keyStart);
    if (left <= 0 && hash !== last) return hash;
    visit();
    left -= 1;
    last = hash;
  }
  return 0;
}
