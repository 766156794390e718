/** The permitted differences from redis-server in keyspace events and invalidations. Any other is a defect. */
import type { KeyEvents } from "./recorded-key-events.ts";

const EXPIRED = /^expired /;

/** Returns the reason why the difference is permitted, or null. `words` is the request. */
export function explainKeyEvents(
  words: readonly string[],
  theirs: KeyEvents,
  ours: KeyEvents,
): string | null {
  if (isSameButExpired(theirs, ours)) {
    return "reads remove nothing: an expired key is removed by a write or by the leader";
  }
  const isSilentHere = ours.events.length === 0 && ours.changed.length === 0;
  const isSilentThere = theirs.events.length === 0 && theirs.changed.length === 0;
  switch (words[0].toUpperCase()) {
    case "PFCOUNT":
      return isSilentHere && theirs.events.length === 0
        ? "PFCOUNT changes nothing, and so keeps no estimate"
        : null;
    case "BITFIELD":
      return isMadeLonger(words) &&
        withoutNewEvents(theirs).length === 0 &&
        theirs.changed.length === 0
        ? "a string that was made longer has changed, though no field fitted"
        : null;
    case "SET":
      return hasPastExpiry(words) && theirs.events.every((event) => event.startsWith("del "))
        ? "a value whose expiry has passed is stored and then expires, where Redis deletes the key"
        : null;
    case "PFADD":
      return isSilentThere && ours.changed.length === 1
        ? "the elements before the one that hit the corruption were added"
        : null;
    default:
      return null;
  }
}

/** Whether they differ only in keys that have expired. */
function isSameButExpired(theirs: KeyEvents, ours: KeyEvents): boolean {
  const all = [...theirs.events, ...ours.events];
  const expired = all.filter((event) => EXPIRED.test(event)).map((event) => event.slice(8));
  const [left, right] = [theirs, ours].map(({ events, changed }) =>
    JSON.stringify([
      events.filter((event) => !EXPIRED.test(event)),
      changed.filter((key) => !expired.includes(key)),
    ]),
  );
  return expired.length > 0 && left === right;
}

function hasPastExpiry(words: readonly string[]): boolean {
  const at = words.findLastIndex((word, index) => index > 2 && /^[ep]xat$/i.test(word));
  return at >= 0 && Number(words[at + 1]) * (/^e/i.test(words[at]) ? 1000 : 1) < Date.now();
}

function isMadeLonger(words: readonly string[]): boolean {
  return words.some((word) => /^fail$/i.test(word));
}

function withoutNewEvents({ events }: KeyEvents): readonly string[] {
  return events.filter((event) => !event.startsWith("new "));
}
