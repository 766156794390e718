import type { ByteRange } from "../entries/ports.ts";
import { TreeBuilder } from "../pages/tree-builder.ts";
import type { TreeRoot } from "../pages/tree-root.ts";
import type { TreeShape } from "../pages/tree-shape.ts";
import type { CollectionEntries } from "./collection-entries.ts";
import { HashedKey } from "./hashed-key.ts";
import type { MemberList } from "./member-list.ts";

/** Bulk-loads a tree ordered by hash from a non-empty list. `valueOf` is called while `members` points to each member. */
export function buildHashedTree(
  { live, pages }: CollectionEntries,
  shape: TreeShape,
  members: MemberList,
  valueOf: () => ByteRange | null,
): TreeRoot {
  const builder = new TreeBuilder(pages, shape);
  const name = new HashedKey(live.hasher);
  members.sortByHash();
  for (let place = 0; place < members.count; place += 1) {
    const { hash, buffer, start, end } = members.seek(place);
    builder.add(name.setHashed(hash, buffer, start, end), valueOf());
  }
  return builder.end();
}
