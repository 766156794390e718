/** Defects that make the semantic cache return deleted entries, miss existing ones or cross namespaces. */
import { inAnswers, type Mutation } from "../mutation.ts";

const INDEX = "packages/node/src/search/semantic-cache/cache-index.ts";
const FEEDER = "packages/node/src/search/semantic-cache/vector-feeder.ts";
const FOLLOWER = "packages/node/src/search/follower/key-follower.ts";
const SEARCH = "packages/node/src/search/semantic-cache/cache-search.ts";
const PLACE = "packages/node/src/search/semantic-cache/cache-namespace.ts";
const SERVICE = "packages/node/src/server/http/semantic-cache/cache-service.ts";

const SOURCE = "The index matches the current keyspace exactly";

export const answers: readonly Mutation[] = [
  {
    id: "answers-early",
    bugs: [],
    title: "A search does not wait for cache entries that are not indexed yet",
    source: SOURCE,
    patches: [
      {
        file: FOLLOWER,
        find: "    if (this.#hasTaken(heard)) return Promise.resolve();\n",
        replace: "    if (heard >= 0) return Promise.resolve();\n",
      },
    ],
    hunts: [inAnswers(60)],
  },
  {
    id: "answers-glued",
    bugs: [],
    title: "Colons in namespace names are not escaped in keys",
    source: "Namespaces never collide",
    patches: [
      {
        file: PLACE,
        find: "  return encodeURIComponent(name)\n",
        replace: "  return String(name)\n",
      },
    ],
    hunts: [inAnswers(60)],
  },
  {
    id: "answers-kept",
    bugs: [],
    title: "The index keeps deleted entries",
    source: SOURCE,
    patches: [
      {
        file: INDEX,
        find: "    if (former !== NO_ROW) {\n",
        replace: "    if (former !== NO_ROW && this.#stored.present(key) !== null) {\n",
      },
    ],
    hunts: [inAnswers(60)],
  },
  {
    id: "answers-row",
    bugs: [],
    title: "The vector worker is not notified of a deleted entry, whose row is then reused",
    source: "The row of a deleted entry is reused",
    patches: [
      {
        file: FEEDER,
        find: "    this.#ports.thread.remove(space.number, row);\n",
        replace: "",
      },
    ],
    hunts: [inAnswers(60)],
  },
  {
    id: "answers-snapshot",
    bugs: [],
    title: "The index is not rebuilt when a snapshot replaces the keys",
    source: SOURCE,
    patches: [
      {
        file: FOLLOWER,
        find: "    this.#forget();\n    this.walk();\n",
        replace: "",
      },
    ],
    hunts: [inAnswers(60)],
  },
  {
    id: "answers-tenant",
    bugs: [],
    title: "Vectors of deleted entries remain, so a reused row returns another tenant's entry",
    source: "The row of a deleted entry is reused",
    patches: [
      {
        file: FEEDER,
        find: "    this.#ports.thread.remove(space.number, row);\n",
        replace: "",
      },
      {
        file: "packages/node/src/search/worker/vector-spaces.ts",
        find: "    else space.add(number, vector);\n",
        replace:
          "    else if (space.remove(number) || vector.length > 0) space.add(number, vector);\n",
      },
      {
        file: SEARCH,
        find: "table.wasThere(one, space, time)",
        replace: "time >= 0 && table.spaceOf(one) !== null",
      },
      {
        file: SEARCH,
        find: "this.#compare(space, table.idOf(row), search.query)",
        replace: "this.#compare(table.spaceOf(row), table.idOf(row), search.query)",
      },
    ],
    hunts: [inAnswers(60)],
  },
  {
    id: "answers-unconfirmed",
    bugs: [],
    title: "An invalidation uses the node's local index without a linearizable read",
    source: "An invalidation applies to the whole cluster",
    patches: [
      {
        file: SERVICE,
        find: "    const { place, embedding, similarityMin } = wanted;\n    await this.#confirm();\n",
        replace: "    const { place, embedding, similarityMin } = wanted;\n",
      },
    ],
    hunts: [inAnswers(60)],
  },
];
