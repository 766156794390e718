/**
 * About how much the next script of a connection adds to the keys. Nothing tells that before it runs, so it is taken from those
 * before it: much at first, and less and less while they add less.
 */

/** On their way together before anything is known. With fewer, the first pipeline of a connection takes a dozen round trips. */
const FIRST_SCRIPTS = 8;
/** So much of what was expected is left after a script that adds less: a thousandth after fifty. */
const SHARE_KEPT = 7 / 8;

export class ScriptGrowth {
  expectedBytes: number;
  #dataBytesBefore = 0;

  constructor(writeBytesInFlightMax: number) {
    this.expectedBytes = Math.floor(writeBytesInFlightMax / FIRST_SCRIPTS);
  }

  began(dataBytes: number): void {
    this.#dataBytesBefore = dataBytes;
  }

  ended(dataBytes: number): void {
    const kept = Math.floor(this.expectedBytes * SHARE_KEPT);
    this.expectedBytes = Math.max(dataBytes - this.#dataBytesBefore, kept);
  }
}
