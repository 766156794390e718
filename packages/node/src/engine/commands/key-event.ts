/**
 * What can happen to a key, in the classes of `notify-keyspace-events`. An event also has a name, which is Redis' ("lpush",
 * "rename_from").
 */
export const KeyEvent = {
  Generic: 1,
  String: 2,
  List: 4,
  Set: 8,
  Hash: 16,
  SortedSet: 32,
  Stream: 64,
  /** Types that came to Redis with modules. */
  Module: 128,
  Expired: 256,
  Evicted: 512,
  /** A key that was not there before. */
  New: 1024,
  /** A read found none. */
  Missed: 2048,
  /** A key came from another shard or went there. No subscriber is told. */
  Transferred: 0,
} as const;
export type KeyEvent = (typeof KeyEvent)[keyof typeof KeyEvent];

/** Who is told of events: those who listen to a key, or to a kind of event. */
export const EventChannels = { Keyspace: 4096, Keyevent: 8192 } as const;

/** In the order in which Redis prints them. */
const LETTERS: readonly (readonly [string, number])[] = [
  ["g", KeyEvent.Generic],
  ["$", KeyEvent.String],
  ["l", KeyEvent.List],
  ["s", KeyEvent.Set],
  ["h", KeyEvent.Hash],
  ["z", KeyEvent.SortedSet],
  ["x", KeyEvent.Expired],
  ["e", KeyEvent.Evicted],
  ["t", KeyEvent.Stream],
  ["d", KeyEvent.Module],
  ["n", KeyEvent.New],
  ["K", EventChannels.Keyspace],
  ["E", EventChannels.Keyevent],
  ["m", KeyEvent.Missed],
];
/** What `A` stands for. */
const ALL: number = lettersOf("g$lshzxetd");

/** The bits of `notify-keyspace-events`, or null when a letter stands for nothing. */
export function readEventClasses(text: string): number | null {
  let classes = 0;
  for (const letter of text) {
    const bits = letter === "A" ? ALL : lettersOf(letter);
    if (bits === 0) return null;
    classes |= bits;
  }
  return classes;
}

/** As CONFIG GET shows them. */
export function printEventClasses(classes: number): string {
  const hasAll = (classes & ALL) === ALL;
  // Redis leaves `n` out behind an `A`, though that does not stand for it.
  const isInAll = (bit: number): boolean => (bit & (ALL | KeyEvent.New)) !== 0;
  const shown = LETTERS.filter(([, bit]) => (classes & bit) !== 0 && !(hasAll && isInAll(bit))).map(
    ([letter]) => letter,
  );
  return (hasAll ? "A" : "") + shown.join("");
}

function lettersOf(text: string): number {
  return LETTERS.filter(([letter]) => text.includes(letter)).reduce(
    (bits, [, bit]) => bits | bit,
    0,
  );
}
