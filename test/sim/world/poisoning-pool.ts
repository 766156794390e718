/** The entry pool of a simulated node. A released buffer is overwritten at once, so that a holder that still reads it is noticed. */
import { EntryPool } from "@ferrite/node/simulation";

const POISON = 0xdb;

export class PoisoningPool extends EntryPool {
  /** How many buffers were released. */
  releases = 0;
  onReleased: () => void = () => {};

  protected override keepSpare(memory: Buffer): void {
    this.releases++;
    this.onReleased();
    super.keepSpare(memory.fill(POISON));
  }
}
