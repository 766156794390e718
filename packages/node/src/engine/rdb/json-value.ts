/**
 * JSON documents as RedisJSON 2 and valkey-json write them. Each part is preceded by its type marker.
 *
 *   version 3:  module ID and version | 5, JSON text | 0
 *   version 2:  module ID and version | 5, JSON text | 2, flag | if the flag is set: two strings about a search index | 0
 */
import { RdbValueError } from "./errors.ts";
import { MODULE_VALUE } from "./module-value.ts";
import type { ValueInput } from "./value-input.ts";
import type { ValueOutput } from "./value-output.ts";
import type { ValueVisitor } from "./value-visitor.ts";
import { END_MARK, NUMBER_MARK, STRING_MARK } from "./vector-set-reader.ts";

/** The letters "ReJSON-RL". */
export const JSON_MODULE = 0x45e25238df912c00n;
const VERSION = 3n;

export function readJson(input: ValueInput, visitor: ValueVisitor, version: bigint): void {
  if (version !== VERSION && version !== 2n) {
    throw new RdbValueError(`version ${version} of RedisJSON's format is not supported`);
  }
  const text = after(STRING_MARK, input).string();
  if (version === 2n && after(NUMBER_MARK, input).length() > 0) {
    after(STRING_MARK, input).string();
    after(STRING_MARK, input).string();
  }
  after(END_MARK, input);
  visitor.json(text);
}

export function writeJson(text: Uint8Array, output: ValueOutput): void {
  output.byte(MODULE_VALUE);
  output.length(JSON_MODULE | VERSION);
  output.length(STRING_MARK);
  output.string(text);
  output.length(END_MARK);
}

function after(mark: number, input: ValueInput): ValueInput {
  if (input.length() !== mark) throw new RdbValueError("a JSON document has an unexpected part");
  return input;
}
