/** Defects that make the semantic cache return deleted entries, miss existing ones or cross namespaces. */
import { inAnswers, type Mutation } from "../mutation.ts";

const INDEX = "packages/node/src/search/semantic-cache/cache-index.ts";
const FEEDER = "packages/node/src/search/semantic-cache/vector-feeder.ts";
const FOLLOWER = "packages/node/src/search/follower/key-follower.ts";
const SEARCH = "packages/node/src/search/semantic-cache/cache-search.ts";
const PLACE = "packages/node/src/search/semantic-cache/cache-namespace.ts";
const SERVICE = "packages/node/src/server/http/semantic-cache/cache-service.ts";

const SOURCE = "The index says what the keyspace has now, and nothing else";

export const answers: readonly Mutation[] = [
  {
    id: "answers-early",
    bugs: [],
    title: "A search does not wait for answers that are still to be read",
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
    title: "Names with colons stand in keys as they are",
    source: "A name reaches no place but its own",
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
    title: "The index does not forget what is deleted",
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
    title:
      "The thread with the vectors is not told of an answer that is gone, whose row another one gets",
    source: "A row is used again when its answer is gone",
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
    title: "The index stays as it was when a snapshot takes the place of the keys",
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
    title:
      "Vectors of answers that are gone stay, and a candidate is what has their row by now: another tenant's answer",
    source: "A row is used again when its answer is gone",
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
    title: "What is invalidated is what the asked node knows, and not what the cluster has",
    source: "An invalidation counts in the whole cluster",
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
