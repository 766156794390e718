/** Requests that store several types under the same few keys, to provoke type errors in other commands. */
import type { Maker } from "./request-words.ts";

export const TYPE_REQUESTS: readonly Maker[] = [
  ...Array.from({ length: 5 }, (): Maker => (g) => ["DEL", ...g.keys()]),
  ...Array.from({ length: 4 }, (): Maker => (g) => ["RPUSH", g.key(), g.text(), g.text()]),
  ...Array.from({ length: 4 }, (): Maker => (g) => ["HSET", g.key(), "field", g.text()]),
  ...Array.from({ length: 3 }, (): Maker => (g) => ["SADD", g.key(), g.text()]),
  ...Array.from({ length: 3 }, (): Maker => (g) => ["ZADD", g.key(), "1", g.text()]),
  (g) => ["PFADD", g.key(), g.text()],
  (g) => ["PFMERGE", g.key(), ...g.keys()],
  // Always pass several keys. With one, Redis caches the estimate in the value, where string commands would see it.
  (g) => ["PFCOUNT", g.key(), ...g.keys()],
  (g) => ["PFDEBUG", "ENCODING", g.key()],
  (g) => ["MEMORY", "USAGE", g.key(), ...g.options(["SAMPLES"], 1)],
  (g) => [g.word(["LLEN", "HLEN", "SCARD", "ZCARD", "STRLEN"]), g.key()],
];
