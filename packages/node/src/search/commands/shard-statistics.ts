/**
 * Scores depend on counts over all documents. So a scored query takes two rounds in a sharded cluster: the shards first send their
 * counts, and then search with the sums. A query without words needs only the second round.
 */
import { hasTerms } from "../../engine/search/search-parser.ts";
import type { IndexDefinition } from "../../engine/search/index-definition.ts";
import type { MatchRequest, TextStatistics } from "../../engine/search/query.ts";
import type { KeyContext } from "../../engine/commands/command.ts";
import { checkedParts, definitionDigest, documentsOf, resultOf } from "./search-command.ts";
import { SearchError } from "../../engine/search/argument-reader.ts";

const TERM_NS = 1000;
const TERM_BYTES = 128;

interface StatisticsPart {
  readonly digest: string | undefined;
  readonly statistics: TextStatistics;
}

/** Implements `GatheredRead.part` around `search`, which gets the request with the statistics of all shards. @throws SearchError */
export function scoredPart<Request extends MatchRequest>(
  context: KeyContext,
  index: IndexDefinition,
  request: Request,
  given: unknown,
  search: (request: Request) => unknown,
): unknown {
  if (request.scorer === null || !hasTerms(request.filter)) return search(request);
  if (given === undefined) {
    const statistics = resultOf(documentsOf(context).statistics(context, index, request));
    return (
      statistics && ({ digest: definitionDigest(context), statistics } satisfies StatisticsPart)
    );
  }
  if (!isStatistics(given)) throw new SearchError("ERR a shard received malformed statistics");
  return search({ ...request, statistics: given });
}

/** For `GatheredRead.merge`: returns the sum after the first of two rounds, and undefined if the parts are results. @throws SearchError */
export function summedStatistics(
  context: KeyContext,
  given: readonly unknown[],
): TextStatistics | undefined {
  if (!given.some((part) => (part as Partial<StatisticsPart> | null)?.statistics)) return undefined;
  const parts = checkedParts<StatisticsPart>(context, given, (part) =>
    isStatistics(part.statistics),
  );
  const frequencies = new Map<string, number>();
  let [documentCount, totalLength] = [0, 0];
  for (const { statistics } of parts) {
    const { length } = statistics.frequencies;
    context.budget?.require(length * TERM_NS, length * TERM_BYTES);
    documentCount += statistics.documentCount;
    totalLength += statistics.totalLength;
    for (const [term, count] of statistics.frequencies) {
      frequencies.set(term, (frequencies.get(term) ?? 0) + count);
    }
  }
  return { documentCount, totalLength, frequencies: [...frequencies] };
}

function isStatistics(value: unknown): value is TextStatistics {
  const { documentCount, totalLength, frequencies } = (value ?? {}) as Partial<TextStatistics>;
  const isPair = (pair: unknown): boolean =>
    Array.isArray(pair) && typeof pair[0] === "string" && Number.isSafeInteger(pair[1]);
  return (
    [documentCount, totalLength].every(Number.isFinite) &&
    Array.isArray(frequencies) &&
    frequencies.every(isPair)
  );
}
