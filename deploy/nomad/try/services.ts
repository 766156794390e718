/** Where the nodes are now, as Nomad tells programs: asked once, and told of each change. */
import { setTimeout as pause } from "node:timers/promises";

export interface Place {
  readonly node: string;
  readonly port: number;
}

export class Services {
  readonly #address: string;
  readonly #name: string;
  readonly #stop = new AbortController();
  #places: readonly Place[] = [];

  /** `name` is that of one shard's service and group. */
  constructor(nomadAddress: string, name = "ferrite") {
    this.#name = name;
    this.#address = nomadAddress;
  }

  get places(): readonly Place[] {
    return this.#places;
  }

  has({ node, port }: Place): boolean {
    return this.#places.some((place) => place.node === node && place.port === port);
  }

  /** Resolves with the first answer, and goes on until `close`. */
  async follow(): Promise<void> {
    const index = await this.#ask("0");
    void this.#goOn(index);
  }

  close(): void {
    this.#stop.abort();
  }

  async #goOn(first: string): Promise<void> {
    for (let index = first; !this.#stop.signal.aborted;) {
      try {
        index = await this.#ask(index);
      } catch (error) {
        if (this.#stop.signal.aborted) return;
        console.log(`Nomad does not say where the nodes are: ${String(error)}`);
        await pause(1000);
      }
    }
  }

  /** Answered when there is something newer than `index`. */
  async #ask(index: string): Promise<string> {
    const url = `${this.#address}/v1/service/${this.#name}?index=${index}&wait=30s`;
    const answer = await fetch(url, { signal: this.#stop.signal });
    if (!answer.ok) throw new Error(`${url}: ${answer.status}`);
    const found = (await answer.json()) as readonly { Port: number; Tags: readonly string[] }[];
    this.#places = found
      .map(({ Port: port, Tags: [number] }) => ({ node: `${this.#name}-${number}`, port }))
      .toSorted((a, b) => a.node.localeCompare(b.node));
    return answer.headers.get("x-nomad-index") ?? "0";
  }
}
