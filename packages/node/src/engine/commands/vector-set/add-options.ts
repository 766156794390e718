/** What may stand behind the element of VADD. */
import { Quantization } from "@ferrite/storage";
import type { Argv } from "../../resp/argv.ts";
import { parseSmallInteger } from "../arguments/integer.ts";
import { EXPLORED_MAX, LINKS_DEFAULT, LINKS_MAX, LINKS_MIN } from "./limits.ts";

export interface AddOptions {
  readonly quantization: Quantization;
  readonly links: number;
  /** The argument that is the attribute; 0: there is none. */
  readonly attribute: number;
}

/** Or an error text. CAS and EF are read and mean nothing: no graph is made while a client waits. */
export function readAddOptions(argv: Argv, first: number): AddOptions | string {
  let quantization: Quantization = Quantization.Byte;
  let links = LINKS_DEFAULT;
  let attribute = 0;
  for (let index = first; index < argv.count; index++) {
    const hasValue = index + 1 < argv.count;
    if (argv.isWord(index, "CAS")) continue;
    if (argv.isWord(index, "NOQUANT")) quantization = Quantization.None;
    else if (argv.isWord(index, "BIN")) quantization = Quantization.Bit;
    else if (argv.isWord(index, "Q8")) quantization = Quantization.Byte;
    else if (argv.isWord(index, "EF") && hasValue) {
      if (!isBetween(readCount(argv, ++index), 1, EXPLORED_MAX)) return "ERR invalid EF";
    } else if (argv.isWord(index, "M") && hasValue) {
      links = readCount(argv, ++index);
      if (!isBetween(links, LINKS_MIN, LINKS_MAX)) return "ERR invalid M";
    } else if (argv.isWord(index, "SETATTR") && hasValue) attribute = ++index;
    else return "ERR invalid option after element";
  }
  return { quantization, links, attribute };
}

/** NaN when it is none, or has more than 15 digits. */
function readCount(argv: Argv, index: number): number {
  return parseSmallInteger(argv.buffer, argv.starts[index], argv.ends[index]);
}

function isBetween(value: number, min: number, max: number): boolean {
  return value >= min && value <= max;
}
