/** Writes the outer reply of XREAD and XREADGROUP: each stream's key with its entries. */
import type { KeyContext } from "../command.ts";

export function replyKeys<Found extends { readonly keyIndex: number }>(
  { argv, reply }: KeyContext,
  found: readonly Found[],
  replyFound: (found: Found) => void,
): void {
  if (found.length === 0) {
    reply.nullArray();
    return;
  }
  const isMap = reply.protocol === 3;
  if (isMap) reply.map(found.length);
  else reply.array(found.length);
  for (const each of found) {
    if (!isMap) reply.array(2);
    reply.bulkRange(argv.buffer, argv.starts[each.keyIndex], argv.ends[each.keyIndex]);
    replyFound(each);
  }
}
