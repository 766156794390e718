/** The keys of the recorded node: each type that can be cold, in turn. */
export const KEY_COUNT = 1200;

const wordsOf = (key: number): string[] =>
  Array.from({ length: 12 }, (_, at) => `${key}-${at + 10}-${"x".repeat(50)}`);

/** The command that writes a key, the one that reads it, and its reply. */
export function sampleOf(key: number): readonly [write: string, read: string, reply: unknown] {
  const words = wordsOf(key);
  const name = `k${key}`;
  const samples = [
    [`SET ${name} ${words.join()} EXAT 9000000000`, `GET ${name}`, words.join()],
    [`JSON.SET ${name} $ ${JSON.stringify(words)}`, `JSON.GET ${name}`, JSON.stringify(words)],
    [`HSET ${name} ${words.join(" ")}`, `HGETALL ${name}`, words],
    [`RPUSH ${name} ${words.join(" ")}`, `LRANGE ${name} 0 -1`, words],
    [`SADD ${name} ${words.join(" ")}`, `SORT_RO ${name} ALPHA`, words],
    [`ZADD ${name} ${words.map((word) => `1 ${word}`).join(" ")}`, `ZRANGE ${name} 0 -1`, words],
  ] as const;
  return samples[key % samples.length];
}

/** Like `sampleOf`, for collections with pages, which can be cold from release 0.4.0 on. Some have several cold pages. */
export function pagedSampleOf(key: number): ReturnType<typeof sampleOf> {
  const words = wordsOf(key).map(
    (word) => word + "y".repeat(Math.floor(key / 5) % 35 === 0 ? 3000 : 20),
  );
  const name = `k${key}`;
  const fields = words.map((_, at) => `f${at}`);
  const pairs = words.flatMap((word, at) => [fields[at], word]);
  const samples = [
    [
      `HSETEX ${name} EXAT 9000000000 FIELDS 12 ${pairs.join(" ")}`,
      `HMGET ${name} ${fields.join(" ")}`,
      words,
    ],
    [`RPUSH ${name} ${words.join(" ")}`, `LRANGE ${name} 0 -1`, words],
    [`SADD ${name} ${words.join(" ")}`, `SORT_RO ${name} ALPHA`, words],
    [`ZADD ${name} ${words.map((word) => `1 ${word}`).join(" ")}`, `ZRANGE ${name} 0 -1`, words],
    [`XADD ${name} 1 ${pairs.join(" ")}`, `XRANGE ${name} - +`, [["1-0", pairs]]],
  ] as const;
  return samples[key % samples.length];
}

export function isDeleted(key: number): boolean {
  return key > KEY_COUNT / 2 && key % 7 < 5;
}
