/** Looks at elements one by one, in slices of time: the set may change between them. */
import { BestElements } from "../../engine/commands/vector-set/best-elements.ts";
import type { ElementQuestion } from "../../engine/commands/views/element-search-view.ts";
import type { EventLoop } from "../../platform/os/event-loop.ts";
import type { StoredSets } from "./stored-sets.ts";
import type { Turns } from "../../platform/os/turns.ts";

/** Elements that are looked at without looking at the clock. */
const ELEMENTS_AT_ONCE = 16;

export interface ScanPorts {
  readonly stored: StoredSets;
  readonly loop: EventLoop;
  readonly turns: Turns;
  readonly sliceMs: number;
}

/**
 * Ids of the `count` nearest elements that match, from `fromId` on. What comes meanwhile has a higher id, and is looked at too. Null: the
 * key has another set now.
 */
export async function scanSet(
  { stored, loop, turns, sliceMs }: ScanPorts,
  question: ElementQuestion & { readonly uid: number; readonly database: number },
  { fromId, count }: { readonly fromId: number; readonly count: number },
): Promise<Iterable<number> | null> {
  const best = new BestElements(count);
  for (let from = fromId; ;) {
    const sets = stored.open(question);
    if (sets === null) return null;
    if (sets.newestId < from) return idsOf(best);
    const endsAtMs = loop.nowMs() + sliceMs;
    question.renew();
    sets.begin(from);
    do {
      for (let looked = 0; looked < ELEMENTS_AT_ONCE; looked++) {
        if (!sets.next()) return idsOf(best);
        if (question.matches()) best.offer(question.distance(), sets.id);
      }
    } while (loop.nowMs() < endsAtMs);
    from = sets.id + 1;
    await turns.next();
  }
}

function idsOf(best: BestElements): Iterable<number> {
  return best.ids.subarray(0, best.size);
}
