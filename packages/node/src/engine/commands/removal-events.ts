import type { WriteContext } from "./command.ts";
import { KeyEvent } from "./key-event.ts";

/**
 * Reports that elements were removed from the collection at argument `index`. If `isGone`, also emits "del" for the
 * emptied key.
 */
export function reportElementRemoval(
  context: WriteContext,
  index: number,
  kind: KeyEvent,
  event: string,
  isGone: boolean,
): void {
  context.changed(index, kind, event);
  if (isGone) context.happened(index, KeyEvent.Generic, "del");
}
