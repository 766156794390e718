/** Creates the waits of requests, and knows which attempt is running. */
import type { ColdPlace, KeyspaceApi } from "@ferrite/storage";
import { requestPinnedBytesMax } from "../eviction/memory-shares.ts";
import { ColdWait, type ColdWaitPorts } from "./cold-wait.ts";
import { PageReadAhead } from "./page-read-ahead.ts";
import type { ValueLoader } from "./value-loader.ts";

export interface WaitsPorts {
  readonly loader: ValueLoader;
  keyspace(): KeyspaceApi;
  /** Infinity for a node without a limit. */
  readonly maxMemoryBytes: number;
}

export class Waits {
  /** The wait of the attempt that is running. Without one, a read blocks. */
  current: ColdWait | null = null;
  readonly #ports: WaitsPorts;
  readonly #readAhead = new PageReadAhead();

  constructor(ports: WaitsPorts) {
    this.#ports = ports;
  }

  create(load: ColdWaitPorts["load"], used?: ColdWaitPorts["used"]): ColdWait {
    const { loader } = this.#ports;
    return new ColdWait({
      attempts: this,
      load,
      bytesMax: () => requestPinnedBytesMax(this.#ports.maxMemoryBytes),
      used: (bytes) => {
        loader.countUse(bytes);
        used?.(bytes);
      },
      readOnward: (missed, neededBytes, expect) => {
        const bytesMax = Math.max(neededBytes, loader.prefetchBytesMax / 2);
        const further: ColdPlace[] = [];
        let bytes = 0;
        for (const place of this.#readAhead.after(this.#ports.keyspace(), missed, bytesMax)) {
          if ((bytes += place.lengthBytes) <= neededBytes) expect(place);
          else further.push(place);
        }
        if (further.length > 0) this.#readAhead.continuesAt(further[0], bytes);
        loader.prefetch(further);
      },
    });
  }

  /** See `ColdValues.expect`. */
  expect(place: ColdPlace): boolean {
    const wait = this.current;
    if (wait === null) return false;
    const bytes = this.#ports.loader.find(place);
    if (bytes === undefined) return wait.expect(place);
    wait.found(place, bytes);
    return false;
  }

  /** See `ColdKeys.blocking`. */
  suspend(run: () => void): void {
    const { current } = this;
    this.current = null;
    try {
      run();
    } finally {
      this.current = current;
    }
  }
}
