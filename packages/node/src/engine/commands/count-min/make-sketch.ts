import type { WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findKey } from "../lookup.ts";
import { TOO_LARGE } from "../sketch/sketch-value.ts";
import { CountMinSketch } from "./count-min-sketch.ts";

/** `read` gives width and depth, or an error text. */
export function makeCountMinSketch(
  context: WriteContext,
  event: string,
  read: () => readonly [width: number, depth: number] | string,
): void {
  const { reply } = context;
  if (findKey(context, 1) !== 0) {
    reply.error("CMS: key already exists");
    return;
  }
  const size = read();
  if (typeof size === "string") {
    reply.error(size);
  } else if (CountMinSketch.make(context, ...size)) {
    context.changed(1, KeyEvent.Module, event);
    reply.ok();
  } else {
    reply.error(`CMS: invalid init arguments: ${TOO_LARGE}`);
  }
}
