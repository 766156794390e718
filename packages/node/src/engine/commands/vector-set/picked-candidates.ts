/** Which elements VSIM and VLINKS look at. */
import { Quantization } from "@ferrite/storage";
import type { KeyContext } from "../command.ts";
import type { ElementQuestion } from "../views/element-search-view.ts";
import { matchesFilter } from "./nearest-elements.ts";
import { COST_MAX, scanCost } from "./scan-cost.ts";
import type { SearchOptions } from "./search-options.ts";
import type { VectorDistance } from "./vector-distance.ts";

/** Of 100,000 elements this finds the nearest ten as a look at each does. With 100, as in Redis, one of 150 is missing. */
const EXPLORED_DEFAULT = 400;
const TOO_LARGE =
  "ERR this vector set is too large to be searched inside of a transaction or a script";

/** Of the open set, whose key is argument 1. "none": the client was told that it can not be, or is answered later. */
export function pickCandidates(
  context: KeyContext,
  {
    count,
    explored,
    filter,
    isExact,
  }: Pick<SearchOptions, "count" | "explored" | "filter" | "isExact">,
  { vector, distance }: { readonly vector: Float32Array; readonly distance: VectorDistance },
): Iterable<number> | "all" | "none" {
  const { argv, elements, keyspace, reply } = context;
  const { vectorSets } = keyspace;
  const cost = scanCost(vectorSets, filter !== null);
  const question = (): ElementQuestion => ({
    key: Buffer.from(argv.bytes(1)),
    // Elements of bits are scored by the bits of the question: what is near its numbers is often not near those.
    vector:
      vectorSets.quantization === Quantization.Bit
        ? vector.map((number) => (number > 0 ? 1 : -1))
        : vector.slice(),
    count: Math.min(count, vectorSets.count),
    explored: explored === 0 ? EXPLORED_DEFAULT : explored,
    isExact,
    renew: () => distance.renew(),
    matches: () => matchesFilter(vectorSets, filter),
    distance: () => distance.measure(),
  });
  const picked = elements?.candidates(vectorSets, cost, question) ?? "all";
  if (picked === "later") return "none";
  if (picked === "all") context.budget?.check(cost);
  if (picked !== "all" || context.budget !== undefined || cost <= COST_MAX) return picked;
  reply.error(TOO_LARGE);
  return "none";
}
