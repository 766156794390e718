/**
 * Estimates how much memory a connection's next script will add. That is unknown before it runs, so the estimate starts high and decays
 * while scripts add less.
 */

/** The number of scripts allowed in flight initially. With fewer, a connection's first pipeline takes a dozen round trips. */
const FIRST_SCRIPTS = 8;
/** The decay factor per script, which leaves a thousandth after fifty scripts. */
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
