/** A list of stream IDs, packed into one buffer. */
import { StreamId } from "@ferrite/storage";

const ID_BYTES = 16;
const INITIAL_CAPACITY = 8;

const shown = new StreamId();

export class IdList {
  count = 0;
  #buffer: Buffer = Buffer.allocUnsafe(INITIAL_CAPACITY * ID_BYTES);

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

  /** Returns a shared object, which the next call on any list overwrites. */
  at(place: number): StreamId {
    return shown.copy(this.#buffer, place * ID_BYTES);
  }
}
