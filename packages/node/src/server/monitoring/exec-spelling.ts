/**
 * Encodes the letter case of EXEC with one bit per letter. Monitors see the command after the transaction has run, when the request's bytes
 * are gone.
 */
import { Argv } from "../../engine/resp/argv.ts";

const WORD = "EXEC";
const SMALL = 0x20;

export function execSpelling({ buffer, starts }: Argv): number {
  let spelling = 0;
  for (let at = 0; at < WORD.length; at++) {
    if ((buffer[starts[0] + at] & SMALL) !== 0) spelling |= 1 << at;
  }
  return spelling;
}

/** Rebuilds the request from its spelling. */
export function execRequest(spelling: number): Argv {
  const argv = new Argv();
  const word = Buffer.from(WORD);
  for (let at = 0; at < WORD.length; at++) if ((spelling & (1 << at)) !== 0) word[at] |= SMALL;
  argv.reset(word);
  argv.push(0, WORD.length);
  return argv;
}
