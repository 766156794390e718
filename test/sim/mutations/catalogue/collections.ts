/** Defects that lose, duplicate or reorder elements identically on all nodes, so only client histories reveal them. */
import { inFaults, type Mutation } from "../mutation.ts";

const LISTS = "packages/storage/src/keyspace/values/list/lists.ts";
const SETS = "packages/storage/src/keyspace/values/set/sets.ts";
const STREAM_ROWS = "packages/storage/src/keyspace/values/stream/stream-rows.ts";
const HINCRBY = "packages/node/src/engine/commands/hash/field-writes.ts";

const SOURCE = "Client histories of collections must be checked too";
/** The line that moves the elements of a packed list into the first page. */
const SPREAD = '    this.tree.add(root, "end", moved);\n';

export const collections: readonly Mutation[] = [
  {
    id: "list-lost",
    bugs: [],
    title: "A list loses its first element when it is converted to pages",
    source: SOURCE,
    patches: [
      {
        file: LISTS,
        find: SPREAD,
        replace:
          "    const start = endAt(moved.buffer, moved.start);\n" +
          '    this.tree.add(root, "end", { buffer: moved.buffer, start, end: moved.end, count: moved.count - 1 });\n',
      },
    ],
    hunts: [inFaults(20)],
  },
  {
    id: "list-doubled",
    bugs: [],
    title: "A list's elements are duplicated when it is converted to pages",
    source: SOURCE,
    patches: [{ file: LISTS, find: SPREAD, replace: `${SPREAD}${SPREAD}` }],
    hunts: [inFaults(20)],
  },
  {
    id: "list-order",
    bugs: [],
    title: "An element is occasionally pushed to the wrong end of a paged list",
    source: SOURCE,
    patches: [
      {
        file: LISTS,
        find: "    this.tree.add(root, side, fitting);\n",
        replace: '    this.tree.add(root, root.count % 50 === 0 ? "start" : side, fitting);\n',
      },
    ],
    hunts: [inFaults(20)],
  },
  {
    id: "set-lost",
    bugs: [],
    title: "A member is occasionally lost when its set grows in memory",
    source: SOURCE,
    patches: [
      {
        file: SETS,
        find: "    this.#ref = live.splice(this.#ref, length, 0, stringBytes(member));\n",
        replace:
          "    if (count % 8 === 0) return true;\n" +
          "    this.#ref = live.splice(this.#ref, length, 0, stringBytes(member));\n",
      },
    ],
    hunts: [inFaults(20)],
  },
  {
    id: "hash-counter-lost",
    bugs: [],
    title: "HINCRBY loses an increment that adds a digit to the number",
    source: SOURCE,
    patches: [
      {
        file: HINCRBY,
        find: "  hashes.put(field.set(argv, 2), integerRange(sum), true);\n",
        replace:
          "  const isLonger = old !== 0 && String(sum).length > String(old).length;\n" +
          "  if (!isLonger) hashes.put(field.set(argv, 2), integerRange(sum), true);\n",
      },
    ],
    hunts: [inFaults(20)],
  },
  {
    id: "stream-ids",
    bugs: [],
    title: "Stream entries added in the same millisecond get the same ID",
    source: SOURCE,
    patches: [{ file: STREAM_ROWS, find: "    head.lastId.copyOf(id);\n", replace: "" }],
    hunts: [inFaults(20)],
  },
];
