/** Names and counts keys that are not in a file. */
import { skippedKeysNoun } from "@ferrite/node/backup";

export function leftOutText(types: Readonly<Record<string, number>>): string {
  return Object.entries(types)
    .map(([type, count]) => `${count} ${skippedKeysNoun(type, count)}`)
    .toSorted()
    .join(", ");
}
