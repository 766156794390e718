/** The event classes of `notify-keyspace-events`. Each event also has a Redis name, such as "lpush" or "rename_from". */
export const KeyEvent = {
  Generic: 1,
  String: 2,
  List: 4,
  Set: 8,
  Hash: 16,
  SortedSet: 32,
  Stream: 64,
  /** Types that Redis implements as modules. */
  Module: 128,
  Expired: 256,
  Evicted: 512,
  /** A key was created. */
  New: 1024,
  /** A read found no key. */
  Missed: 2048,
  /** A key moved to or from another shard. Subscribers are not notified. */
  Transferred: 0,
  /** A change that Redis does not report, such as an acknowledgement. Only the history and undo see it. */
  Silent: 16_384,
  /** A key's whole value was replaced, and by one of another type. */
  Overwritten: 32_768,
  TypeChanged: 65_536,
} as const;
export type KeyEvent = (typeof KeyEvent)[keyof typeof KeyEvent];

/** The channel families on which events are published: per key, and per event name. */
export const EventChannels = {
  Keyspace: 4096,
  Keyevent: 8192,
  /** These four name the changed fields of a hash. */
  Subkeyspace: 2 ** 17,
  Subkeyevent: 2 ** 18,
  SubkeyspaceItem: 2 ** 19,
  SubkeyspaceEvent: 2 ** 20,
} as const;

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
  ["o", KeyEvent.Overwritten],
  ["c", KeyEvent.TypeChanged],
  ["K", EventChannels.Keyspace],
  ["E", EventChannels.Keyevent],
  ["m", KeyEvent.Missed],
  ["S", EventChannels.Subkeyspace],
  ["T", EventChannels.Subkeyevent],
  ["I", EventChannels.SubkeyspaceItem],
  ["V", EventChannels.SubkeyspaceEvent],
];
export const EVENT_LETTERS = "Ag$lshzxeKEtmdnocaSTIV";
export const ALL_CHANNELS: number = lettersOf("KESTIV");
/** What only the commands can tell, so they must know that a subscriber wants it. */
export const DETAILS: number = lettersOf("ocSTIV");
/** Redis does not print these after `A`, although `A` does not include them. */
export const HIDDEN_BY_ALL: number = lettersOf("noc");
/** The classes that the letter `A` stands for. */
const ALL: number = lettersOf("g$lshzxetd");

/** Parses a value of `notify-keyspace-events`. Returns null for an unknown letter. */
export function readEventClasses(text: string): number | null {
  let classes = 0;
  for (const letter of text) {
    const bits = letter === "A" ? ALL : lettersOf(letter);
    // `a` stands for the arrays of Redis.
    if (bits === 0 && letter !== "a") return null;
    classes |= bits;
  }
  return classes;
}

/** Formats the classes for CONFIG GET. */
export function printEventClasses(classes: number): string {
  const hasAll = (classes & ALL) === ALL;
  const isInAll = (bit: number): boolean => (bit & (ALL | HIDDEN_BY_ALL)) !== 0;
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

/** This event only wakes blocked consumers. As in Redis, it is not published. */
export const ENTRIES_RELEASED = "xnack";
