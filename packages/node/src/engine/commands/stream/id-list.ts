/** Ids that a command has collected, before it answers: one behind the other in one buffer. */
import { StreamId } from "@ferrite/storage";

const ID_BYTES = 16;
const ROOM = 8;

const shown = new StreamId();

export class IdList {
  count = 0;
  #buffer: Buffer = Buffer.allocUnsafe(ROOM * ID_BYTES);

  add(id: StreamId): void {
    const at = this.count * ID_BYTES;
    if (at === this.#buffer.length) {
      const longer = Buffer.allocUnsafe(2 * at);
      this.#buffer.copy(longer);
      this.#buffer = longer;
    }
    id.writeTo(this.#buffer, at);
    this.count += 1;
  }

  /** One object for all lists, filled anew by each call. */
  at(place: number): StreamId {
    return shown.copy(this.#buffer, place * ID_BYTES);
  }
}
