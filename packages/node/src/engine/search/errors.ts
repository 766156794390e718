/** A request that an FT command refuses. The message is the whole error reply. */
export class SearchError extends Error {
  override readonly name: string = "SearchError";
}

const QUOTED_BYTES_MAX = 64;

/** A part of a request for an error reply: shortened, and without line breaks. */
export function quoted(text: string): string {
  const shown = text.slice(0, QUOTED_BYTES_MAX).replaceAll(/[\r\n]/g, " ");
  return `'${shown}${text.length > QUOTED_BYTES_MAX ? "..." : ""}'`;
}

export function unsupported(what: string): SearchError {
  return new SearchError(`ERR ${what} is not supported`);
}
