import { readStoredVector } from "../../rdb/module-values.ts";
import { read } from "../builders.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import type { BestElements } from "./best-elements.ts";
import { findElement, openSetToRead, replyAttribute } from "./found-set.ts";
import { nearestOf, pickCandidates } from "./nearest-elements.ts";
import { project } from "./projection.ts";
import { readSearchOptions, type SearchOptions } from "./search-options.ts";
import { INVALID_VECTOR, RequestVector } from "./request-vector.ts";
import { shortDecimal } from "../../resp/double.ts";
import { inputProblem } from "./vadd.ts";
import { VectorCode } from "./vector-code.ts";
import { VectorDistance } from "./vector-distance.ts";
import { vectorSearchCost } from "./scan-cost.ts";

/**
 * VSIM key ELE | FP32 | VALUES vector-or-element [WITHSCORES] [WITHATTRIBS] [COUNT count] [EPSILON distance] [EF ef]
 * [FILTER expression] [FILTER-EF ef] [TRUTH] [NOTHREAD]
 */
export const vsim: ReadCommand = read("vsim", "vector-set", {
  summary:
    "Finds the elements of a vector set that are most similar to a vector, or to one of them",
  differs:
    "results are exact unless the set is large, and `FILTER` finds all matches, so `FILTER-EF` " +
    "and `NOTHREAD` have no effect; transactions and scripts scan the whole set",
  complexity: "O(N*D) for N elements of D numbers",
  since: "8.0.0",
  syntax:
    "key <format: ELE | FP32 | VALUES> vector_or_element [WITHSCORES] [WITHATTRIBS] " +
    "[COUNT count:integer] [EPSILON max_distance:double] " +
    "[EF search-exploration-factor:integer] [FILTER expression] " +
    "[FILTER-EF max-filtering-effort:integer] [TRUTH] [NOTHREAD]",
  cost: vectorSearchCost,
  run(context) {
    const { argv, keyspace, reply } = context;
    const found = openSetToRead(context);
    if (found === "absent") reply.array(0);
    if (found !== "open") return;
    const options = readVector(context) ?? readSearchOptions(argv, vector.next);
    if (typeof options === "string") return reply.error(options);
    const { vectorSets } = keyspace;
    const distance = new VectorDistance(vectorSets, code.encode(vector.numbers, vectorSets));
    const picked = pickCandidates(context, options, { vector: vector.numbers, distance });
    if (picked === "none") return;
    const { count, epsilon, filter } = options;
    const wanted = { count, distanceMax: 2 * Math.fround(epsilon), filter };
    const best = nearestOf(vectorSets, picked, distance, wanted);
    replyElements(context, best, options);
  },
  searches: true,
});

const vector = new RequestVector();
const code = new VectorCode();

/** Reads the query into `vector`. Returns an error text or null. */
function readVector(context: KeyContext): string | null {
  const { argv, keyspace } = context;
  const { vectorSets } = keyspace;
  if (argv.isWord(2, "ELE")) {
    if (!findElement(context, 3)) return "ERR element not found in set";
    readStoredVector(vectorSets, vector.resize(vectorSets.dimensions));
    vector.next = 4;
    return null;
  }
  if (!vector.read(argv, 2)) return INVALID_VECTOR;
  const sent = vector.numbers.length;
  const { dimensions, inputDimensions } = vectorSets;
  if (sent === dimensions) return null;
  if (inputDimensions === 0) {
    return `ERR Vector dimension mismatch - got ${sent} but set has ${dimensions}`;
  }
  const problem = inputProblem(vectorSets, sent);
  if (problem === null) project(vector, dimensions);
  return problem;
}

function replyElements(
  context: KeyContext,
  best: BestElements,
  { withScores, withAttributes }: SearchOptions,
): void {
  const { keyspace, reply } = context;
  const { vectorSets } = keyspace;
  const parts = 1 + Number(withScores) + Number(withAttributes);
  if (reply.protocol === 3 && parts > 1) reply.map(best.size);
  else reply.array(best.size * parts);
  for (let place = 0; place < best.size; place++) {
    vectorSets.toId(best.ids[place]);
    reply.bulkRange(vectorSets.buffer, vectorSets.nameStart, vectorSets.nameEnd);
    if (reply.protocol === 3 && parts > 2) reply.array(2);
    if (withScores) reply.decimal(shortDecimal(1 - best.distances[place] / 2));
    if (withAttributes) replyAttribute(context);
  }
}
