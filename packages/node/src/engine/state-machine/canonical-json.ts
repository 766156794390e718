/**
 * JSON with object fields sorted by name, so that equal values give equal text. The insertion order may differ between a node that applied
 * the log and one that restored a snapshot.
 */
export function canonicalJson(value: unknown): string {
  return JSON.stringify(value, (_name, part: unknown) => {
    if (part === null || typeof part !== "object" || Array.isArray(part)) return part;
    const fields = Object.entries(part);
    return Object.fromEntries(fields.sort(([left], [right]) => (left < right ? -1 : 1)));
  });
}
