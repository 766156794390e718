/**
 * How a client has written EXEC, as a number: a bit for each small letter. It is shown to monitors when the transaction has run, and of the
 * request there is nothing left then.
 */
import { Argv } from "../../../engine/resp/argv.ts";

const WORD = "EXEC";
const SMALL = 0x20;

export function execSpelling({ buffer, starts }: Argv): number {
  let spelling = 0;
  for (let at = 0; at < WORD.length; at++) {
    if ((buffer[starts[0] + at] & SMALL) !== 0) spelling |= 1 << at;
  }
  return spelling;
}

/** The request that was written so. */
export function execRequest(spelling: number): Argv {
  const argv = new Argv();
  const word = Buffer.from(WORD);
  for (let at = 0; at < WORD.length; at++) if ((spelling & (1 << at)) !== 0) word[at] |= SMALL;
  argv.reset(word);
  argv.push(0, WORD.length);
  return argv;
}
