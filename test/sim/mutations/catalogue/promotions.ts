/** Defects in the promotion of a standby. */
import type { Mutation, Patch } from "../mutation.ts";

const PROMOTION = "packages/node/src/cluster/standby/promotion.ts";
const MESSAGES = "packages/node/src/cluster/standby/promotion-messages.ts";
const ONCE = "At most one promotion succeeds";

function defect(id: string, title: string, source: string, patch: Patch): Mutation {
  const hunts = [{ in: "promotions", seedsMax: 2000 }];
  return { id: `promote-${id}`, bugs: [], title, source, patches: [patch], hunts };
}

export const promotions: readonly Mutation[] = [
  defect("half", "Half of the standby nodes count as a majority", ONCE, {
    file: MESSAGES,
    find: "2 * absent.length < electorate.length",
    replace: "2 * absent.length <= electorate.length",
  }),
  defect("survey", "A source relies on the command's survey instead of votes", ONCE, {
    file: PROMOTION,
    find: "    if (missing.length === 0) return null;",
    replace: "    if (missing.length >= 0) return null;",
  }),
  defect("twice", "A node votes for a second source", ONCE, {
    file: PROMOTION,
    find: "if (votedFor && votedFor !== shard.source && ",
    replace: "if (votedFor && false && ",
  }),
  defect("silence", "A node withdraws its vote when the source does not reply", ONCE, {
    file: PROMOTION,
    find: "    if (state === null || order !== this.#order) return;",
    replace:
      "    if (order !== this.#order) return;\n    if (state === null) return this.#store(null);",
  }),
  defect("shards", "The other shards do not wait for the first shard's decision", ONCE, {
    file: PROMOTION,
    find: "if (silent.length === 0) await",
    replace: "await",
  }),
  defect("leader", "A node votes although it has a leader", "No promotion beside a leader", {
    file: PROMOTION,
    find: "    if (this.#hasLeader()) return HAS_LEADER;\n",
    replace: "",
  }),
  defect("deaf", "A member of the old cluster ignores the promotion", "The old cluster stops", {
    file: PROMOTION,
    find: "      this.#ports.supersede(other.name);\n",
    replace: "",
  }),
];
