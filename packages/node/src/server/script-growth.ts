/**
 * About how much the next script of a connection adds to the keys. Nothing tells that before it runs, so it is taken from those
 * before it: very much at first, and less and less while they add less.
 */

/** So much of what was expected is left after a script that adds less: of 16 MiB, 16 bytes after a hundred. */
const SHARE_KEPT = 7 / 8;

export class ScriptGrowth {
  expectedBytes: number;
  #dataBytesBefore = 0;

  constructor(firstExpectedBytes: number) {
    this.expectedBytes = firstExpectedBytes;
  }

  began(dataBytes: number): void {
    this.#dataBytesBefore = dataBytes;
  }

  ended(dataBytes: number): void {
    const kept = Math.floor(this.expectedBytes * SHARE_KEPT);
    this.expectedBytes = Math.max(dataBytes - this.#dataBytesBefore, kept);
  }
}
