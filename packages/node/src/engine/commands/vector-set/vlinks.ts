import { readStoredVector } from "../../rdb/module-values.ts";
import { read } from "../builders.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { findElement, openSetToRead } from "./found-set.ts";
import { nearestOf, pickCandidates } from "./nearest-elements.ts";
import { shortDecimal } from "../../resp/double.ts";
import { VectorCode } from "./vector-code.ts";
import { VectorDistance } from "./vector-distance.ts";
import { vectorSearchCost } from "./scan-cost.ts";

/** The defaults of VSIM. */
const AS_VSIM = { explored: 0, isExact: false } as const;

export const vlinks: ReadCommand = read("vlinks", "vector-set", {
  summary: "Returns the neighbours of an element",
  differs:
    "the value stores no graph, so the reply has one layer with the nearest elements, up to the " +
    "number that Redis would link",
  complexity: "O(N*D) for N elements of D numbers",
  since: "8.0.0",
  syntax: "key element [WITHSCORES]",
  cost: vectorSearchCost,
  run: runVlinks,
  searches: true,
});

const code = new VectorCode();
const direction = new VectorCode();

function runVlinks(context: KeyContext): void {
  const { argv, keyspace, reply } = context;
  const withScores = argv.count > 3;
  if (argv.count > 4 || (withScores && !argv.isWord(3, "WITHSCORES")))
    return reply.error(wrongArityText(vlinks));
  const found = openSetToRead(context);
  if (found === "refused") return;
  if (found === "absent" || !findElement(context, 2)) return reply.nullBulk();
  const sets = keyspace.vectorSets;
  const { id } = sets;
  const distance = new VectorDistance(
    sets,
    code.copy(sets.buffer, sets.vectorStart, sets.vectorEnd, sets.range),
  );
  const vector = new Float32Array(sets.dimensions);
  readStoredVector(sets, vector);
  direction.encode(vector, sets);
  // The lowest HNSW layer has 2 * M links per element, and the search also finds the element itself.
  const wanted = { count: 2 * sets.links + 1, distanceMax: Infinity, filter: null };
  const picked = pickCandidates(context, { ...wanted, ...AS_VSIM }, { vector, distance });
  if (picked === "none") return;
  const best = nearestOf(sets, picked, distance, wanted);
  const others = Array.from(best.ids.subarray(0, best.size), (other, place) => ({ other, place }))
    .filter(({ other }) => other !== id)
    .slice(0, 2 * sets.links);
  reply.array(1);
  if (withScores) reply.map(others.length);
  else reply.array(others.length);
  for (const { other, place } of others) {
    sets.toId(other);
    reply.bulkRange(sets.buffer, sets.nameStart, sets.nameEnd);
    if (withScores) {
      reply.decimal(shortDecimal(Math.fround(1 - best.distances[place] / 2)));
    }
  }
}
