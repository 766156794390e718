/**
 * Parses a body that is mostly an embedding. JSON.parse would take longer than the search, because it converts all 17
 * digits where a float32 needs 9. So the numbers are parsed here, and JSON.parse gets the text without them:
 *
 *     {"model_id":"m","embedding":[0.0123456789012345,...]}  ->  {"model_id":"m","embedding":1e-300}  and a Float32Array
 *
 * Anything unexpected goes to JSON.parse as a whole, which decides what is valid. WebAssembly reads the numbers, 16 digits at a time,
 * in this memory:
 *
 *   | 0: output position | 1024: the numbers | 65,536: the text, followed by zeros |
 */
import { PAGE_BYTES, webAssembly } from "../../../engine/vectors/web-assembly.ts";
import { NUMBER_LIST_MODULE } from "./number-list-module.ts";
import { DIMENSIONS_MAX } from "../../../search/semantic-cache/entry-record.ts";

const NAME = '"embedding"';
/** The placeholder for the numbers. If it does not turn up in the top-level field, the list belonged to something else. */
const PLACEHOLDER_TEXT = "1e-300";
const PLACE = 1e-300;

const LIST_BEGINS = /^[ \t\r\n]*:[ \t\r\n]*\[/;
/** A number in any notation, and the sign after it. */
const NUMBER = /^[ \t\r\n]*(-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?)[ \t\r\n]*[,\]]/;
/** The two patterns see this much text. */
const MATCHED_BYTES = 48;
/** With more numbers than this in notations that the module leaves to `NUMBER`, JSON.parse is faster. */
const UNUSUAL_NUMBERS_MAX = 64;

const PAGES = 4;
const NUMBERS_AT = 1024;
const FLOAT_BYTES = 4;
const NUMBERS_END = NUMBERS_AT + DIMENSIONS_MAX * FLOAT_BYTES;
const TEXT_AT = PAGE_BYTES;
/** The SIMD loads read up to this far past the text. */
const BEHIND_BYTES = 32;
const [COMMA, LIST_ENDS] = Buffer.from(",]");

const reader = compile();

/** @throws SyntaxError */
export function parseBody(bytes: Buffer): unknown {
  const nameEnd = bytes.indexOf(NAME) + NAME.length;
  const opening = nameEnd < NAME.length ? null : matchAt(LIST_BEGINS, bytes, nameEnd);
  const start = nameEnd + (opening?.[0].length ?? 0);
  const end = bytes.indexOf(LIST_ENDS, start) + 1;
  const embedding = opening && end > 0 ? readNumbers(bytes.subarray(start, end)) : null;
  if (embedding === null) return JSON.parse(bytes.toString());
  const before = bytes.toString("utf8", 0, start - 1);
  const body: unknown = JSON.parse(before + PLACEHOLDER_TEXT + bytes.toString("utf8", end));
  const fields = (typeof body === "object" ? body : null) as Record<string, unknown> | null;
  if (fields?.["embedding"] !== PLACE) return JSON.parse(bytes.toString());
  fields["embedding"] = embedding;
  return fields;
}

/** `list` runs from after the `[` through the `]`. Returns null if JSON.parse has to read it. */
function readNumbers(list: Buffer): Float32Array | null {
  if (reader === null || TEXT_AT + list.length + BEHIND_BYTES > PAGES * PAGE_BYTES) return null;
  const { memory, numbers, read } = reader;
  const end = TEXT_AT + list.copy(memory, TEXT_AT);
  memory.fill(0, end, end + BEHIND_BYTES);
  for (let at = TEXT_AT, count = 0, left = UNUSUAL_NUMBERS_MAX; left >= 0; left--) {
    // Negative: the complement of the position after the parsed numbers. Otherwise the position of an unusual number.
    const stop = read(at, NUMBERS_AT + count * FLOAT_BYTES, NUMBERS_END);
    count = (memory.readInt32LE(0) - NUMBERS_AT) / FLOAT_BYTES;
    if (stop < 0) at = ~stop + 1;
    else {
      const match = count < DIMENSIONS_MAX ? matchAt(NUMBER, memory, stop) : null;
      if (match === null) return null;
      numbers[count++] = Number(match[1]);
      at = stop + match[0].length;
    }
    if (at === end) return numbers.slice(0, count);
    if (memory[at - 1] !== COMMA) return null;
  }
  return null;
}

function matchAt(pattern: RegExp, bytes: Buffer, at: number): RegExpExecArray | null {
  return pattern.exec(bytes.toString("latin1", at, at + MATCHED_BYTES));
}

/** Returns null without SIMD support, or if no address space is left for another memory. */
function compile() {
  const bytes = Buffer.from(NUMBER_LIST_MODULE, "base64");
  if (webAssembly?.validate(bytes) !== true) return null;
  try {
    const memory = new webAssembly.Memory({ initial: PAGES, maximum: PAGES });
    const { exports } = new webAssembly.Instance(new webAssembly.Module(bytes), {
      list: { memory },
    });
    // See number-list.wat.
    const { read } = exports as { read: (at: number, to: number, end: number) => number };
    const numbers = new Float32Array(memory.buffer, NUMBERS_AT, DIMENSIONS_MAX);
    return { memory: Buffer.from(memory.buffer), numbers, read };
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}
