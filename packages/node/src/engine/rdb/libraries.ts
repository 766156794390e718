/**
 * The payload of FUNCTION DUMP and FUNCTION RESTORE: an opcode and the source for each library, as in RDB files, and
 * then the footer.
 *
 *   | 0xf5 | string | 0xf5 | string | ... | version of the format u16 | CRC-64 of all before |
 */
import { RdbValueError } from "./errors.ts";
import { checkedContent, footerOf, REDIS_7_0 } from "./payload.ts";
import { ValueInput } from "./value-input.ts";
import { ValueOutput } from "./value-output.ts";

const LIBRARY = 0xf5;
/** The format of Redis 7.0's release candidates. */
const EARLY_LIBRARY = 0xf6;
const CODE_BYTES_MAX: number = 512 * 1024 * 1024;

/** `codes` are byte strings. */
export function dumpLibraries(codes: readonly string[]): Buffer {
  const output = new ValueOutput();
  for (const code of codes) {
    output.byte(LIBRARY);
    output.string(Buffer.from(code, "latin1"));
  }
  output.raw(footerOf(output.bytes, REDIS_7_0));
  return output.bytes;
}

/** Returns the source of each library, or Redis's error text. */
export function readLibraries(
  payload: Buffer,
  asRelease03: boolean,
  beforeUnpacking?: (length: number) => void,
): readonly string[] | string {
  const content = checkedContent(payload, asRelease03);
  if (content === null) return "ERR DUMP payload version or checksum are wrong";
  const input = new ValueInput(content, CODE_BYTES_MAX, beforeUnpacking);
  const codes: string[] = [];
  try {
    while (!input.isAtEnd) {
      const [type] = input.take(1);
      if (type === EARLY_LIBRARY) return "ERR Failed loading library name";
      if (type !== LIBRARY) return "ERR given type is not a function";
      codes.push(input.string().toString("latin1"));
    }
  } catch (error) {
    if (error instanceof RdbValueError) return "ERR Failed loading library payload";
    throw error;
  }
  return codes;
}
