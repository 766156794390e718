/**
 * Parses the requests of blocked clients. A waiter may be examined once per key, so a request with many keys is cached to avoid quadratic
 * time.
 */
import { NameMap } from "../commands/registry/name-map.ts";
import { Argv } from "../resp/argv.ts";
import { readCommandRecord } from "./command-record.ts";
import type { Waiter } from "./waiter.ts";

/** A request with at most this many keys is parsed again each time. */
export const FEW_KEYS_MAX = 8;

interface ReadRequest {
  readonly argv: Argv;
  /** The index of the first argument that names each key. */
  readonly indexes: NameMap<number>;
}

export class WaiterRequests {
  readonly #kept = new WeakMap<Waiter, ReadRequest>();
  readonly #shown: Argv = new Argv();

  /** The result is valid until the next call. */
  argvOf(waiter: Waiter): Argv {
    if (waiter.place.count > FEW_KEYS_MAX) return this.#keptOf(waiter).argv;
    return read(waiter, this.#shown);
  }

  /** The index of the argument that names `key`. */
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
