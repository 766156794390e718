/** Defects that lose, duplicate or reorder elements identically on all nodes, so only client histories reveal them. */
import { inFaults, type Mutation } from "../mutation.ts";

const LISTS = "packages/storage/src/keyspace/values/list/lists.ts";
const SETS = "packages/storage/src/keyspace/values/set/sets.ts";
const STREAM_ROWS = "packages/storage/src/keyspace/values/stream/stream-rows.ts";
const HINCRBY = "packages/node/src/engine/commands/hash/field-writes.ts";

const SOURCE = "What clients see of collections has to be judged, too";
/** The line that moves the elements of a packed list into the first page. */
const SPREAD = '    this.#tree.add(root, "end", moved);\n';

export const collections: readonly Mutation[] = [
  {
    id: "list-lost",
    bugs: [],
    title: "The first element of a list is lost when it gets pages",
    source: SOURCE,
    patches: [
      {
        file: LISTS,
        find: SPREAD,
        replace:
          "    const start = endAt(moved.buffer, moved.start);\n" +
          '    this.#tree.add(root, "end", { buffer: moved.buffer, start, end: moved.end, count: moved.count - 1 });\n',
      },
    ],
    hunts: [inFaults(20)],
  },
  {
    id: "list-doubled",
    bugs: [],
    title: "What a short list holds is there twice when it gets pages",
    source: SOURCE,
    patches: [{ file: LISTS, find: SPREAD, replace: `${SPREAD}${SPREAD}` }],
    hunts: [inFaults(20)],
  },
  {
    id: "list-order",
    bugs: [],
    title: "Now and then an element comes to the wrong end of a list with pages",
    source: SOURCE,
    patches: [
      {
        file: LISTS,
        find: "    this.#tree.add(root, side, fitting);\n",
        replace: '    this.#tree.add(root, root.count % 50 === 0 ? "start" : side, fitting);\n',
      },
    ],
    hunts: [inFaults(20)],
  },
  {
    id: "set-lost",
    bugs: [],
    title: "A member whose set has to move in memory is lost",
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
    title: "An increment of a field is lost when the number gets another digit",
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
    title: "Entries of a stream that come in one millisecond get one id",
    source: SOURCE,
    patches: [{ file: STREAM_ROWS, find: "    head.lastId.copyOf(id);\n", replace: "" }],
    hunts: [inFaults(20)],
  },
];
