/** Parses /metrics and computes changes between two readings. */

/** Values by name with labels, as written. */
export type Reading = ReadonlyMap<string, number>;

export function readMetrics(text: string): Reading {
  const lines = text.split("\n").filter((line) => line !== "" && !line.startsWith("#"));
  return new Map(
    lines.map((line) => {
      const end = line.lastIndexOf(" ");
      return [line.slice(0, end), Number(line.slice(end + 1))];
    }),
  );
}

/** The increase of a counter. A decrease means that it was reset. */
export function growth(before: Reading, now: Reading, name: string): number {
  const value = now.get(name) ?? 0;
  const last = before.get(name) ?? 0;
  return value >= last ? value - last : value;
}

/** A quantile, in seconds, of the observations between two readings; null if there were none. */
export function quantile(
  before: Reading,
  now: Reading,
  { name, part }: { name: string; part: number },
): number | null {
  const start = `${name}_bucket{le="`;
  const buckets = [...now.keys()]
    .filter((key) => key.startsWith(start))
    .map((key) => {
      const end = key.slice(start.length, -2);
      return { end: end === "+Inf" ? Infinity : Number(end), count: growth(before, now, key) };
    });
  const total = buckets.at(-1)?.count ?? 0;
  if (total === 0) return null;
  const wanted = total * part;
  const at = buckets.findIndex(({ count }) => count >= wanted);
  const { end, count } = buckets[at] ?? { end: Infinity, count: total };
  const { end: from, count: below } = buckets[at - 1] ?? { end: 0, count: 0 };
  return end === Infinity ? from : from + ((end - from) * (wanted - below)) / (count - below);
}
