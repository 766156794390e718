/** Lists the most used entries per namespace, in ferrocache's format. */
import {
  namespacePrefix,
  readCacheEntryKey,
  type CacheNamespace,
} from "../../../search/semantic-cache/cache-namespace.ts";
import type { SemanticCacheService } from "./cache-service.ts";
import type { UsedKey } from "./entry-uses.ts";
import type { CacheCaller } from "./semantic-cache-backend.ts";

export const SHOWN_CACHE_ENTRIES_MAX = 10;
export const SHOWN_NAMESPACES_MAX = 1000;
const PREVIEW_CHARACTERS = 50;

export interface UsedCacheEntry {
  readonly uuid: string;
  readonly access_count: number;
  readonly last_accessed_at: number;
  readonly query_text_preview: string;
}

type Namespaces = Record<string, { readonly top_entries: readonly UsedCacheEntry[] }>;

export async function usedCacheEntries(
  service: SemanticCacheService,
  asker: CacheCaller,
): Promise<Namespaces> {
  const uses = service.uses.byNamespace();
  const places = (await service.census(asker, SHOWN_NAMESPACES_MAX)).places.map(
    (facts) => facts.place,
  );
  const named = Map.groupBy(places, namespaceName);
  const shown = Array.from(named, async ([name, ofName]) => {
    const most = ofName
      .flatMap((place) => uses.get(namespacePrefix(place)) ?? [])
      .toSorted(([, one], [, other]) => other.count - one.count)
      .slice(0, SHOWN_CACHE_ENTRIES_MAX);
    const answers = await Promise.all(most.map((used) => described(service, asker, used)));
    return [name, { top_entries: answers.filter((answer) => answer !== null) }] as const;
  });
  return Object.fromEntries(await Promise.all(shown));
}

async function described(
  service: SemanticCacheService,
  asker: CacheCaller,
  [key, { count, lastAtMs }]: UsedKey,
): Promise<UsedCacheEntry | null> {
  const answer = await service.read(asker, key);
  if (answer === null) return null;
  return {
    uuid: readCacheEntryKey(key)!.id,
    access_count: count,
    last_accessed_at: Math.floor(lastAtMs / 1000),
    query_text_preview: previewOf(answer.question),
  };
}

function previewOf(question: string): string {
  // A code point takes at most two UTF-16 units.
  const characters = Array.from(question.slice(0, 2 * PREVIEW_CHARACTERS + 2));
  const isWhole = characters.length <= PREVIEW_CHARACTERS;
  return isWhole ? question : `${characters.slice(0, PREVIEW_CHARACTERS).join("")}...`;
}

/**
 * ferrocache's name for a namespace. It is for display only: two namespaces may share a name, and are then listed
 * together.
 */
export function namespaceName({ model, scope, conversation }: CacheNamespace): string {
  const ofScope = scope === "" ? model : `${model}::${scope}`;
  return conversation === "" ? ofScope : `${ofScope}::conv_${conversation}`;
}
