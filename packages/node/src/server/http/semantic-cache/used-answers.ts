/** Lists the most used entries per namespace, in ferrocache's format. */
import {
  placePrefix,
  readAnswerKey,
  type AnswerPlace,
} from "../../../search/semantic-cache/answer-place.ts";
import type { AnswerService } from "./answer-service.ts";
import type { UsedKey } from "./answer-uses.ts";
import type { Asker } from "./semantic-cache-backend.ts";

export const SHOWN_ANSWERS_MAX = 10;
export const SHOWN_PLACES_MAX = 1000;
const PREVIEW_CHARACTERS = 50;

export interface UsedAnswer {
  readonly uuid: string;
  readonly access_count: number;
  readonly last_accessed_at: number;
  readonly query_text_preview: string;
}

type Namespaces = Record<string, { readonly top_entries: readonly UsedAnswer[] }>;

export async function usedAnswers(service: AnswerService, asker: Asker): Promise<Namespaces> {
  const uses = service.uses.byPlace();
  const places = (await service.census(asker, SHOWN_PLACES_MAX)).places.map((facts) => facts.place);
  const named = Map.groupBy(places, placeName);
  const shown = Array.from(named, async ([name, ofName]) => {
    const most = ofName
      .flatMap((place) => uses.get(placePrefix(place)) ?? [])
      .toSorted(([, one], [, other]) => other.count - one.count)
      .slice(0, SHOWN_ANSWERS_MAX);
    const answers = await Promise.all(most.map((used) => described(service, asker, used)));
    return [name, { top_entries: answers.filter((answer) => answer !== null) }] as const;
  });
  return Object.fromEntries(await Promise.all(shown));
}

async function described(
  service: AnswerService,
  asker: Asker,
  [key, { count, lastAtMs }]: UsedKey,
): Promise<UsedAnswer | null> {
  const answer = await service.read(asker, key);
  if (answer === null) return null;
  return {
    uuid: readAnswerKey(key)!.id,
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
export function placeName({ model, scope, conversation }: AnswerPlace): string {
  const ofScope = scope === "" ? model : `${model}::${scope}`;
  return conversation === "" ? ofScope : `${ofScope}::conv_${conversation}`;
}
