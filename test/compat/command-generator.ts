/** Generates random requests for a profile. */
import { BITMAP_REQUESTS } from "./bitmap-requests.ts";
import { FIELD_EXPIRY_REQUESTS } from "./field-expiry-requests.ts";
import { GEO_REQUESTS } from "./geo-requests.ts";
import { HASH_REQUESTS } from "./hash-requests.ts";
import { LIST_REQUESTS } from "./list-requests.ts";
import { HYPERLOGLOG_REQUESTS } from "./hyperloglog-requests.ts";
import type { Prng } from "./prng.ts";
import { SET_REQUESTS } from "./set-requests.ts";
import { SORTED_SET_REQUESTS } from "./sorted-set-requests.ts";
import { SORT_REQUESTS } from "./sort-requests.ts";
import { RequestWords, type Maker } from "./request-words.ts";
import { STREAM_REQUESTS, REDIS_8_STREAM_REQUESTS } from "./stream-requests.ts";
import { TYPE_REQUESTS } from "./type-requests.ts";

/** Selects the command families of a run. */
export type Profile = keyof typeof PROFILES;

/**
 * These commands never get an argument added or removed. A very negative count would give an endless reply, and SPOP without a
 * count would leave different sets on the two servers.
 */
const DRAWING = /RANDFIELD|RANDMEMBER|POP/i;
/**
 * This profile gets no stray arguments. After an out-of-range number, redis-server rejects later numbers too, until
 * another error occurs.
 */
const SORTED: Profile = "sort";

export class CommandGenerator extends RequestWords {
  readonly #random: Prng;
  readonly #makers: readonly ((generate: CommandGenerator) => string[])[];

  readonly #mayStray: boolean;

  constructor(random: Prng, profile: Profile = "mixed") {
    super(random);
    this.#random = random;
    this.#makers = PROFILES[profile];
    this.#mayStray = profile !== SORTED;
  }

  next(): string[] {
    const make = this.#random.pick(this.#makers);
    const words = make(this);
    // Occasionally add or remove an argument.
    if (this.#mayStray && !DRAWING.test(words[0])) {
      if (this.#random.oneIn(60)) words.push(this.text());
      if (this.#random.oneIn(60) && words.length > 1) words.pop();
    }
    return this.#random.oneIn(10) ? [words[0].toLowerCase(), ...words.slice(1)] : words;
  }
}

const EXPIRY_OPTIONS = ["EX", "PX", "EXAT", "PXAT"];
const CONDITIONS = ["NX", "XX", "GT", "LT"];

const MIXED: readonly ((generate: CommandGenerator) => string[])[] = [
  (g) => ["SET", g.key(), g.text()],
  (g) => ["SET", g.key(), g.integer()],
  (g) => ["SET", g.key(), g.float()],
  (g) => [
    "SET",
    g.key(),
    g.text(),
    ...g.options([...EXPIRY_OPTIONS, "NX", "XX", "GET", "KEEPTTL"], 3),
  ],
  (g) => ["GET", g.key()],
  (g) => ["GETSET", g.key(), g.text()],
  (g) => ["GETDEL", g.key()],
  (g) => ["GETEX", g.key(), ...g.options([...EXPIRY_OPTIONS, "PERSIST"], 2)],
  (g) => ["SETNX", g.key(), g.text()],
  (g) => ["SETEX", g.key(), g.moment("seconds", "now"), g.text()],
  (g) => ["PSETEX", g.key(), g.moment("milliseconds", "now"), g.text()],
  (g) => ["STRLEN", g.key()],
  (g) => ["APPEND", g.key(), g.text()],
  (g) => ["GETRANGE", g.key(), g.integer(), g.integer()],
  (g) => ["SUBSTR", g.key(), g.offset(), g.offset()],
  (g) => ["SETRANGE", g.key(), g.offset(), g.text()],
  (g) => ["MGET", ...g.keys()],
  (g) => ["MSET", ...g.keys().flatMap((key) => [key, g.text()])],
  (g) => ["MSETNX", ...g.keys().flatMap((key) => [key, g.text()])],
  (g) => ["INCR", g.key()],
  (g) => ["DECR", g.key()],
  (g) => ["INCRBY", g.key(), g.integer()],
  (g) => ["DECRBY", g.key(), g.integer()],
  (g) => ["INCRBYFLOAT", g.key(), g.float()],
  (g) => ["INCRBYFLOAT", g.key(), g.float()],
  (g) => ["LCS", g.key(), g.key(), ...g.options(["LEN", "IDX", "MINMATCHLEN", "WITHMATCHLEN"], 2)],
  (g) => [g.word(["DEL", "UNLINK", "EXISTS", "TOUCH"]), ...g.keys()],
  (g) => ["TYPE", g.key()],
  (g) => ["KEYS", g.pattern()],
  (g) => [
    "SCAN",
    g.word(["0", "", "-0", "x", "18446744073709551616"]),
    "MATCH",
    g.pattern(),
    "COUNT",
    "1000",
  ],
  (g) => ["SCAN", "0", "TYPE", g.word(["STRING", "HASH", "nonsense"]), "COUNT", "100000"],
  (g) => [g.word(["RENAME", "RENAMENX"]), g.key(), g.key()],
  (g) => ["COPY", g.key(), g.key(), ...g.options(["REPLACE", "DB"], 2)],
  (g) => ["OBJECT", g.word(["ENCODING", "REFCOUNT", "FREQ", "IDLETIME"]), g.key()],
  (g) => ["EXPIRE", g.key(), g.moment("seconds", "now"), ...g.options(CONDITIONS, 2)],
  (g) => ["PEXPIRE", g.key(), g.moment("milliseconds", "now"), ...g.options(CONDITIONS, 2)],
  (g) => ["EXPIREAT", g.key(), g.moment("seconds", "epoch"), ...g.options(CONDITIONS, 2)],
  (g) => ["PEXPIREAT", g.key(), g.moment("milliseconds", "epoch"), ...g.options(CONDITIONS, 2)],
  (g) => [g.word(["TTL", "PTTL", "EXPIRETIME", "PEXPIRETIME"]), g.key()],
  (g) => ["PERSIST", g.key()],
  (g) => [g.word(["FOO", "GETX", "OBJECT", "COMMAND"]), g.text(), g.text()],
  (g) => ["COMMAND", "GETKEYS", ...g.next()],
  (g) => ["COMMAND", "GETKEYSANDFLAGS", ...g.next()],
];

const FLOATING: readonly Maker[] = [
  (g) => ["SET", g.key(), g.anyFloat()],
  (g) => ["INCRBYFLOAT", g.key(), g.anyFloat()],
  (g) => ["INCRBYFLOAT", g.key(), g.anyFloat()],
  (g) => ["INCRBYFLOAT", g.key(), g.float()],
  (g) => ["DEL", g.key()],
];

const TEXT_BYTES = "ab]^-\\\x80\xff";
const PATTERN_BYTES = "ab*?[]^-\\\x80\xff[*";

const MATCHING: readonly Maker[] = [
  (g) => ["SET", g.similar(TEXT_BYTES, 8), "v"],
  (g) => ["DEL", g.similar(TEXT_BYTES, 3)],
  (g) => ["KEYS", g.similar(PATTERN_BYTES, 7)],
  (g) => ["KEYS", g.similar(PATTERN_BYTES, 12)],
  (g) => ["KEYS", `*${g.similar("ab*?", 9)}`],
  (g) => ["SCAN", "0", "COUNT", "10000", "MATCH", g.similar(PATTERN_BYTES, 7)],
];

const SUBSEQUENCES: readonly Maker[] = [
  (g) => ["SET", g.key(), g.similar("ab", 20)],
  (g) => ["SET", g.key(), g.similar("abcdef", 60)],
  (g) => ["LCS", g.key(), g.key()],
  (g) => ["LCS", g.key(), g.key(), "IDX", "WITHMATCHLEN"],
  (g) => ["LCS", g.key(), g.key(), ...g.options(["LEN", "IDX", "MINMATCHLEN", "WITHMATCHLEN"], 3)],
];

const PROFILES = {
  mixed: MIXED,
  floats: FLOATING,
  patterns: MATCHING,
  subsequences: SUBSEQUENCES,
  bitmaps: BITMAP_REQUESTS,
  hyperloglogs: HYPERLOGLOG_REQUESTS,
  hashes: HASH_REQUESTS,
  "field-expiry": FIELD_EXPIRY_REQUESTS,
  sets: SET_REQUESTS,
  sortedSets: SORTED_SET_REQUESTS,
  geo: GEO_REQUESTS,
  streams: STREAM_REQUESTS,
  "redis-8-streams": REDIS_8_STREAM_REQUESTS,
  types: [...MIXED, ...BITMAP_REQUESTS, ...TYPE_REQUESTS],
  lists: LIST_REQUESTS,
  sort: SORT_REQUESTS,
} as const satisfies Record<string, readonly ((generate: CommandGenerator) => string[])[]>;

export const PROFILE_NAMES = Object.keys(PROFILES) as readonly Profile[];
