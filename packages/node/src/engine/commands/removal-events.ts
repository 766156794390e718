/** What is told when elements are taken out of a collection: with the last one goes the key. */
import type { WriteContext } from "./command.ts";
import { KeyEvent } from "./key-event.ts";

/** Elements have left the collection of argument `index`, and with them the key if it `isGone`. */
export function tellRemoval(
  context: WriteContext,
  index: number,
  kind: KeyEvent,
  event: string,
  isGone: boolean,
): void {
  context.changed(index, kind, event);
  if (isGone) context.happened(index, KeyEvent.Generic, "del");
}
