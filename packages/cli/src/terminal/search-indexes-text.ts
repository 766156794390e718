/** The message of `ferrite import` about skipped search index definitions. */
export function searchIndexesText(count: number): string {
  return count === 1
    ? "the definition of 1 search index (create it again with FT.CREATE)"
    : `the definitions of ${count} search indexes (create them again with FT.CREATE)`;
}
