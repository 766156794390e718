/**
 * The requests of those who wait, read. A waiter may be looked at for each of its keys, so one with many is read once and kept: reading it
 * for each would take the square of their number.
 */
import { NameMap } from "../commands/registry/name-map.ts";
import { Argv } from "../resp/argv.ts";
import { readCommandRecord } from "./command-record.ts";
import type { Waiter } from "./waiter.ts";

/** A request with no more keys is read anew each time. */
export const FEW_KEYS_MAX = 8;

interface ReadRequest {
  readonly argv: Argv;
  /** The argument that names a key first. */
  readonly indexes: NameMap<number>;
}

export class WaiterRequests {
  readonly #kept = new WeakMap<Waiter, ReadRequest>();
  readonly #shown: Argv = new Argv();

  /** Good until the next request is asked for. */
  argvOf(waiter: Waiter): Argv {
    if (waiter.place.count > FEW_KEYS_MAX) return this.#keptOf(waiter).argv;
    return read(waiter, this.#shown);
  }

  /** The argument that names one of its keys. */
  indexOf(waiter: Waiter, key: string): number {
    const { first, count } = waiter.place;
    if (count > FEW_KEYS_MAX) return this.#keptOf(waiter).indexes.get(key)!;
    return first + waiter.keys.indexOf(key);
  }

  #keptOf(waiter: Waiter): ReadRequest {
    let kept = this.#kept.get(waiter);
    if (kept === undefined) {
      const argv = read(waiter, new Argv());
      const { keys } = waiter;
      const indexes = new NameMap<number>();
      for (let at = keys.length - 1; at >= 0; at--) indexes.set(keys[at], waiter.place.first + at);
      kept = { argv, indexes };
      this.#kept.set(waiter, kept);
    }
    return kept;
  }
}

function read({ request }: Waiter, argv: Argv): Argv {
  readCommandRecord(request, 0, request.length, argv);
  return argv;
}
