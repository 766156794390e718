/** Names and counts keys that are not in a file. */

/** By what TYPE answers: one, and several. */
const NAMES: Readonly<Record<string, readonly [string, string]>> = {
  hash: ["hash with expiring fields", "hashes with expiring fields"],
  stream: ["stream", "streams"],
  "MBbloom--": ["Bloom filter", "Bloom filters"],
  MBbloomCF: ["cuckoo filter", "cuckoo filters"],
  "CMSk-TYPE": ["count-min sketch", "count-min sketches"],
  "TopK-TYPE": ["top-k list", "top-k lists"],
  "TDIS-TYPE": ["t-digest", "t-digests"],
  vectorset: ["vector set", "vector sets"],
};

export function leftOutText(types: Readonly<Record<string, number>>): string {
  return Object.entries(types)
    .map(([type, count]) => `${count} ${NAMES[type]?.[count === 1 ? 0 : 1] ?? type}`)
    .toSorted()
    .join(", ");
}
