/** Parses `FIELDS numfields field [field ...]` or the same for members, and replies for each. */
import type { KeyContext } from "../command.ts";
import { parseInteger } from "../arguments/integer.ts";
import { refused } from "../error-texts.ts";
import type { ElementKind, Elements } from "./element-kind.ts";

/** The latest deadline of an element, in Unix ms: as in Redis, in the year 4199. */
export const DEADLINE_MS_MAX: number = 2 ** 46 - 1;

const NO_ELEMENT = -2;
/** The reply for an element without expiry. */
export const NO_EXPIRY = -1;

/** The range of the arguments that name elements. */
export interface NamedElements {
  readonly start: number;
  readonly end: number;
}

export function elementsSyntax({ keyword, noun }: ElementKind): string {
  return `${keyword} <${noun}s: num${noun}s:integer ${noun}...>`;
}

/** Replies with the result of `run` for each element, or -2 for a missing one. `run` receives the index of an element that was just found. */
export function forEachNamed(
  { argv, reply }: KeyContext,
  elements: Elements,
  named: NamedElements | null,
  run: (index: number) => number,
): void {
  if (named === null) return;
  reply.array(named.end - named.start);
  for (let index = named.start; index < named.end; index++) {
    const isThere = elements.find(argv.buffer, argv.starts[index], argv.ends[index]);
    reply.integer(isThere ? run(index) : NO_ELEMENT);
  }
}

/** Parses the elements that end the request, by default those after the key. Returns null after an error reply. */
export function readNamed(
  { argv, reply }: KeyContext,
  { keyword, noun }: ElementKind,
  keywordAt = 2,
  wrongCount?: string,
): NamedElements | null {
  if (!argv.isWord(keywordAt, keyword))
    return refused(
      reply,
      `ERR Mandatory argument ${keyword} is missing or not at the right position`,
    );
  const start = keywordAt + 2;
  const count = parseInteger(argv.buffer, argv.starts[start - 1], argv.ends[start - 1]);
  if (count === null || count < 1)
    reply.error(wrongCount ?? `ERR Number of ${noun}s must be a positive integer`);
  else if (Number(count) !== argv.count - start) {
    reply.error(`ERR The \`num${noun}s\` parameter must match the number of arguments`);
  } else return { start, end: argv.count };
  return null;
}
