/** Chooses the candidate elements for VSIM and VLINKS. */
import { Quantization } from "@ferrite/storage";
import type { KeyContext } from "../command.ts";
import type { ElementQuery } from "../views/element-search-view.ts";
import { matchesFilter } from "./nearest-elements.ts";
import { COST_MAX, scanCost } from "./scan-cost.ts";
import type { SearchOptions } from "./search-options.ts";
import type { VectorDistance } from "./vector-distance.ts";

/** Among 100,000 elements, this finds the same nearest ten as a full scan. Redis's default of 100 misses one in 150. */
const EXPLORED_DEFAULT = 400;
const TOO_LARGE =
  "ERR this vector set is too large to be searched inside of a transaction or a script";

/** The set at argument 1 must be open. "none" means that an error was sent or that the reply is deferred. */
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
  const question = (): ElementQuery => ({
    key: Buffer.from(argv.bytes(1)),
    // Binary elements are scored against the query's sign bits, whose neighbours often differ from those of its exact
    // values.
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
