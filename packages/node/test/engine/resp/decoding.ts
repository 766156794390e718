/** Feeds bytes to a decoder as a socket would, and records the results. */
import { Argv } from "../../../src/engine/resp/argv.ts";
import { Decoder, NEED_MORE, PROTOCOL_ERROR } from "../../../src/engine/resp/decoder.ts";

export interface Outcome {
  /** Requests in order, arguments as latin1. Empty requests are left out. */
  readonly requests: readonly (readonly string[])[];
  /** The protocol error that ended the stream, or null. */
  readonly error: string | null;
  /** Number of bytes after the last complete request. */
  readonly rest: number;
}

export function decodeWhole(text: string | Buffer, decoder: Decoder = new Decoder()): Outcome {
  const bytes = typeof text === "string" ? Buffer.from(text, "latin1") : text;
  return decodePieces([bytes], decoder);
}

export function decodeByteByByte(text: string, decoder: Decoder = new Decoder()): Outcome {
  const bytes = Buffer.from(text, "latin1");
  return decodePieces(
    Array.from(bytes, (byte) => Buffer.from([byte])),
    decoder,
  );
}

/**
 * Before every call, the incomplete request moves to another offset in a new buffer, which the decoder's state must
 * survive.
 */
export function decodePieces(pieces: readonly Buffer[], decoder: Decoder): Outcome {
  const argv = new Argv();
  const requests: string[][] = [];
  let pending = Buffer.alloc(0);
  let shift = 0;
  for (const piece of pieces) {
    shift = (shift + 7) % 31;
    const buffer = Buffer.concat([Buffer.alloc(shift, 0x2a), pending, piece]);
    let from = shift;
    for (;;) {
      const end = decoder.decode(buffer, from, buffer.length, argv);
      if (end === PROTOCOL_ERROR) {
        return { requests, error: decoder.errorText, rest: buffer.length - from };
      }
      if (end === NEED_MORE) break;
      if (argv.count > 0) {
        requests.push(Array.from({ length: argv.count }, (_, index) => argv.latin1(index)));
      }
      from = end;
      // Resets the argument object, which connections share, to check that the decoder does not depend on its earlier contents.
      argv.reset(buffer);
    }
    pending = buffer.subarray(from);
  }
  return { requests, error: null, rest: pending.length };
}
