import { spendSteps } from "./meter.ts";

/** Up to here a step of the script pays for it. */
const SHORT = 64;

/** The hash by which Redis' Lua places strings in tables. With it `pairs` has the order that it has there. */
export function hashString(text: string): number {
  const length = text.length;
  if (length > SHORT) spendSteps(length >>> 3);
  let hash = length;
  for (let at = length - 1; at >= 0; at--) {
    hash ^= (hash << 5) + (hash >>> 2) + text.charCodeAt(at);
  }
  return hash;
}
